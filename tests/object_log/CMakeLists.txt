causalcheck_add_tests(NAME object_log_tests SANITIZED
  SOURCES object_log_test.cc same_bytes_test.cc
  THREADS object_log_threads_test.cc
  DEPS causalcheck::adapter_memory)
