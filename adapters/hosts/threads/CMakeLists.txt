# Not an adapter: lets the threads of a C++ store take turns (docs/reference/simulation.md#threads-in-turns). It replaces functions of the C library
# in the program that links it, so the program causalcheck never does.
set(sources file_times.cc file_times.h hooks.cc outside_wakers.cc outside_wakers.h turn_server.cc turns.cc turns.h)
_causalcheck_name_files(${sources})
if(CAUSALCHECK_SANITIZE OR NOT CMAKE_SYSTEM_NAME STREQUAL Linux OR NOT TARGET causalcheck::folder)
  return()
endif()
causalcheck_add_library(
  NAME threads
  SOURCES ${sources}
  DEPS causalcheck::folder
  PRIVATE_DEPS causalcheck::adapter_exec fmt::fmt nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
# No other file may see the declarations of the hooks.
set_source_files_properties(hooks.cc turns.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
# A program that links the hooks alone must not get the server, and with it the libraries of the exec adapter.
set_source_files_properties(turn_server.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# causalcheck::folder refers to the library only weakly, which would not link it.
target_link_options(causalcheck_threads INTERFACE LINKER:--undefined=causalcheck_thread_library)
