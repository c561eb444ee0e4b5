causalcheck_add_tests(NAME checker_tests SANITIZED
  SOURCES
    checker_test.cc
    clock_run.h
    clocks_test.cc
    cuts_test.cc
    explain_test.cc
    fractured_reads_test.cc
    history_clocks_test.cc
    key_guarantees_test.cc
    key_store_test.cc
    lost_updates_test.cc
    map_model_test.cc
    number_rows_test.cc
    races_test.cc
    session_order_test.cc
    replica_rules_test.cc
    failure_slice_test.cc
    shorthand_test.cc
    snapshot_group.h
    datum_test.cc
    error_class_test.cc
    unsynced_test.cc
  DEPS causalcheck::checker causalcheck::random_histories rapidcheck)
