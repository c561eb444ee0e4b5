# Not an adapter: the program causalcheck-s3, which serves S3 to the clients of a table and puts their requests in lock step.
set(sources
  bucket/buckets.cc bucket/buckets.h
  bucket/digests.cc bucket/digests.h
  bucket/listings.cc bucket/listings.h
  bucket/message.cc bucket/message.h
  bucket/operation.cc bucket/operation.h
  bucket/text_pieces.h
  client_environment.cc client_environment.h
  client_process.cc client_process.h
  clock/client_clock.cc clock/client_clock.h
  clock/clock_page.h
  endpoint.cc endpoint.h
  gates.cc gates.h
  greeting.cc greeting.h
  http_port.cc http_port.h
  json.h
  launcher.cc launcher.h
  main.cc
  network_guard.cc network_guard.h
  stable_names.cc stable_names.h
  system_call.h
  thread_watch.cc thread_watch.h)
set(preload_sources kernel_timers.cc polls.cc readings.cc socket_timeouts.cc system_calls.cc virtual_clock.cc virtual_clock.h waits.cc)
list(TRANSFORM preload_sources PREPEND clock/preload/)
_causalcheck_name_files(${sources} ${preload_sources})
find_package(OpenSSL QUIET)
find_package(pugixml QUIET)
if(NOT TARGET OpenSSL::Crypto OR NOT TARGET pugixml::pugixml)
  message(STATUS "The option s3 is left out: no OpenSSL or pugixml; install libssl-dev and libpugixml-dev")
  return()
endif()

# It is loaded into the user's programs, so it has no sanitizer and needs only the C library.
add_library(causalcheck_preload MODULE ${preload_sources})
target_include_directories(causalcheck_preload PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(causalcheck_preload PRIVATE ${CAUSALCHECK_WARNINGS} -U_FORTIFY_SOURCE -fno-exceptions -fno-sanitize=all -fvisibility-inlines-hidden)
target_link_options(causalcheck_preload PRIVATE -fno-sanitize=all LINKER:--as-needed)
target_link_libraries(causalcheck_preload PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(causalcheck_preload PROPERTIES UNITY_BUILD OFF LIBRARY_OUTPUT_DIRECTORY $<1:${CMAKE_CURRENT_BINARY_DIR}>)
set(preload ${CMAKE_CURRENT_BINARY_DIR}/libcausalcheck_preload.so)

causalcheck_add_program(NAME causalcheck-s3 SOURCES ${sources}
  DEPS Boost::headers fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto pugixml::pugixml Threads::Threads)
add_dependencies(causalcheck-s3 causalcheck_preload)
set_source_files_properties(clock/client_clock.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON OBJECT_DEPENDS ${preload} COMPILE_DEFINITIONS CAUSALCHECK_PRELOAD_FILE="${preload}")
set_property(TARGET causalcheck-s3 APPEND PROPERTY INSTALL_RPATH $ORIGIN)
causalcheck_install(causalcheck-s3 RUNTIME DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/causalcheck)
