causalcheck_add_tests(NAME key_value_tests SANITIZED
  SOURCES key_value_methods_test.cc key_value_test.cc
  THREADS key_value_threads_test.cc
  DEPS causalcheck::adapter_fs causalcheck::adapter_memory causalcheck::doctor)
