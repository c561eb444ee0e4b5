causalcheck_add_tests(NAME run_tests SANITIZED
  SOURCES backend_calls_test.cc cascade_test.cc checked_backend_test.cc ending_limits_test.cc latency_test.cc payload_test.cc powers_test.cc raft_rules_test.cc run_test.cc transaction_runs_test.cc
  THREADS recorder_test.cc threads_run_test.cc
  DEPS causalcheck::adapters causalcheck::harness)
