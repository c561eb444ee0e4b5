causalcheck_add_tests(NAME schedule_tests SANITIZED
  SOURCES rare_paths_test.cc
  THREADS
    event_loop_test.cc
    fiber_test.cc
    id_set_test.cc
    scheduler_failure_test.cc
    scheduler_test.cc
    scheduler_time_test.cc
    threads_scheduler_test.cc
    turn_queue_test.cc
    watchdog_test.cc
  DEPS causalcheck::harness)
