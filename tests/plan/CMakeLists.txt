causalcheck_add_tests(NAME plan_tests SANITIZED SOURCES cluster_draws_test.cc plan_file_test.cc plan_test.cc DEPS causalcheck::harness)
