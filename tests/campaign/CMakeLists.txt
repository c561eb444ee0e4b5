causalcheck_add_tests(NAME campaign_tests SANITIZED
  SOURCES artifacts_test.cc budget_test.cc campaign_summary_test.cc corpus_test.cc guesses_test.cc
    long_scripts_test.cc planner_test.cc regression_test.cc repeated_failures_test.cc saved_run_test.cc
    site_ledger_test.cc
  THREADS again_test.cc campaign_shrink_test.cc campaign_test.cc gate_test.cc known_failures_test.cc
    shrink_test.cc steady_test.cc
  LONG again_test.cc shrink_test.cc steady_test.cc
  DEPS causalcheck::adapter_memory causalcheck::fixtures causalcheck::harness)
