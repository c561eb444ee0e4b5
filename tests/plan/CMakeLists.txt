causalcheck_add_tests(NAME plan_tests SANITIZED SOURCES plan_file_test.cc plan_test.cc DEPS causalcheck::harness)
