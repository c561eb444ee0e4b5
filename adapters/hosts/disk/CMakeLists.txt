# Not an adapter: power loss without root, for any program that keeps its files in one folder.
causalcheck_add_library(
  NAME disk
  SOURCES
    block_map.cc block_map.h
    boot_state.cc boot_state.h
    call_modes.cc call_modes.h
    disk_model.cc disk_model.h
    disk_log.cc
    disk_node.h
    disk_scan.cc
    file_call.cc file_call.h
    file_call_listener.cc file_call_listener.h
    file_damage.cc file_damage.h
    file_image.cc file_image.h
    file_write.h
    folder_archive.cc folder_archive.h
    folder_image.cc folder_image.h
    io_errors.cc io_errors.h
    outside_files.cc outside_files.h
    power_cut.cc power_cut.h
    site_log.cc site_log.h
    store_processes.cc store_processes.h
    traced_thread.cc traced_thread.h
    unsynced_writes.cc unsynced_writes.h
    watched_calls.cc watched_calls.h
    watched_folder.cc watched_folder.h
    writable_files.cc writable_files.h
    write_back_errors.cc write_back_errors.h
  DEPS causalcheck::harness
  PRIVATE_DEPS fmt::fmt)

find_path(SECCOMP_INCLUDE_DIR seccomp.h)
find_library(SECCOMP_LIBRARY seccomp)
if(SECCOMP_INCLUDE_DIR AND SECCOMP_LIBRARY)
  target_compile_definitions(causalcheck_disk PRIVATE CAUSALCHECK_HAS_LIBSECCOMP)
  target_include_directories(causalcheck_disk SYSTEM PRIVATE ${SECCOMP_INCLUDE_DIR})
  target_link_libraries(causalcheck_disk PRIVATE ${SECCOMP_LIBRARY})
else()
  message(STATUS "Power loss without root is left out: no libseccomp; install libseccomp-dev")
endif()
