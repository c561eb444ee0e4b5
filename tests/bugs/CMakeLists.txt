causalcheck_add_tests(NAME bugs_tests
  SOURCES isolation_bugs_test.cc replica_bugs_test.cc
  THREADS selftest_test.cc
  DEPS causalcheck::fixtures causalcheck::harness)
