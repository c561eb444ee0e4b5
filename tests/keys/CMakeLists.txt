# The judge by the letter, to which the fast one is held, and simulated stores that err in nothing.
causalcheck_add_library(NAME literal_judge FOR_TESTS
  SOURCES
    correct_stores.cc correct_stores.h
    draft_history.cc draft_history.h
    literal_end.cc literal_end.h
    literal_judge.cc literal_judge.h
    literal_levels.cc literal_levels.h
    literal_model.cc literal_model.h
    literal_search.cc literal_search.h
    literal_stale.cc literal_stale.h
    literal_world.cc literal_world.h
    random_keys.cc random_keys.h
  DEPS causalcheck::checker fmt::fmt rapidcheck)

causalcheck_add_tests(NAME keys_tests SANITIZED
  SOURCES corner_cases_test.cc correct_stores_test.cc history_builder_test.cc history_of.h judge_test.cc
    keys_agreement_test.cc levels_test.cc isolation_agreement_test.cc isolation_test.cc
    whole_lists_test.cc
  LONG isolation_agreement_test.cc keys_agreement_test.cc
  DEPS causalcheck::literal_judge)
