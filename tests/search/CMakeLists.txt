causalcheck_add_tests(NAME search_tests
  SOURCES deep_bugs_test.cc explorer_test.cc
  THREADS search_test.cc
  DEPS causalcheck::adapters causalcheck::fixtures causalcheck::search causalcheck::testing)
