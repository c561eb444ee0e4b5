# The slow reference checker, and the random histories; a library, for several tests are held to them.
causalcheck_add_library(NAME random_histories FOR_TESTS
  SOURCES
    chance.h
    history_tools.cc
    random_backend.cc random_backend.h
    random_history.cc random_history.h
    random_mutation.cc random_mutation.h
  DEPS causalcheck::checker fmt::fmt rapidcheck)
causalcheck_add_library(NAME reference_checker FOR_TESTS
  SOURCES
    reference_checker.cc reference_checker.h
    reference_model.cc reference_model.h
    reference_order.cc reference_order.h
    reference_register.cc reference_register.h
    reference_rows.cc reference_rows.h
    reference_views.cc reference_views.h
  DEPS causalcheck::checker)
causalcheck_add_library(NAME reference_tables FOR_TESTS
  SOURCES
    random_table.cc random_table.h
    table_case.cc table_case.h
    table_shorthand.cc table_shorthand.h
    table_judge.h table_judge_map.cc table_judge_queue.cc table_judge_replicas.cc table_judge_watch.cc
  DEPS causalcheck::checker rapidcheck)

causalcheck_add_tests(NAME reference_tests
  SOURCES agreement_test.cc reference_test.cc
  DEPS causalcheck::random_histories causalcheck::reference_checker)
causalcheck_add_tests(NAME model_tests
  SOURCES quick_map_test.cc table_agreement_test.cc table_laws_test.cc table_rules_test.cc
  DEPS causalcheck::reference_tables)
