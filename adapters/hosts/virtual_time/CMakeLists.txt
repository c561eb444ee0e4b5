# Not an adapter: runs unmodified programs in virtual time. simulator.h is the place to start.
set(sources_of_x86
  calls/call_table.cc calls/call_table.h
  calls/control_calls.cc
  calls/file_calls.cc
  calls/file_time_calls.cc calls/file_time_calls.h
  calls/futex_calls.cc calls/futex_calls.h
  calls/lock_calls.cc
  calls/machine_calls.cc calls/machine_calls.h
  calls/other_calls.cc
  calls/poll_calls.cc
  calls/process_calls.cc
  calls/request_calls.cc
  calls/signal_calls.cc
  calls/socket_calls.cc calls/socket_calls.h
  calls/socket_option_calls.cc
  calls/time_calls.cc
  calls/timer_calls.cc calls/timer_calls.h
  calls/transfer_calls.cc
  calls/waiting.cc calls/waiting.h
  calls/watcher_calls.cc calls/watcher_calls.h
  chance.h
  clock.h
  errors.h
  file_statuses.cc file_statuses.h
  instructions.cc instructions.h
  isolation.cc isolation.h
  loopback.cc loopback.h
  merged_log.h
  network.cc network.h
  ports.cc ports.h
  processes.cc processes.h
  running_thread.cc running_thread.h
  scheduler.cc scheduler.h
  shared_page.cc shared_page.h
  signals.cc signals.h
  simulation.h
  simulator.cc
  socket.h
  tracee.cc tracee.h
  unix_name.h)
_causalcheck_name_files(${sources_of_x86} other_processors.cc)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 AND CMAKE_SIZEOF_VOID_P EQUAL 8)
  set(simulator_sources ${sources_of_x86})
else()
  set(simulator_sources other_processors.cc)
endif()

causalcheck_add_library(
  NAME virtual_time
  SOURCES
    kept_inputs.cc kept_inputs.h
    requests.h
    simulator.h
    ${simulator_sources}
  PRIVATE_DEPS fmt::fmt)
