causalcheck_add_tests(NAME plan_tests SANITIZED SOURCES cluster_draws_test.cc meetings_test.cc plan_file_test.cc plan_test.cc
  LONG meetings_test.cc
  DEPS causalcheck::harness)
