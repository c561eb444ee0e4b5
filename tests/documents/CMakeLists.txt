# Sync engines: the judge and its slow mirror, runs, files, and the program from outside.
causalcheck_add_tests(NAME documents_tests
  SOURCES
    document_agreement_test.cc
    document_judge_test.cc
    document_runs_test.cc
    document_shapes_test.cc
    literal_judge.cc literal_judge.h
  DEPS causalcheck::sync_bugs)
causalcheck_add_tests(NAME sync_cli_tests SOURCES sync_cli_test.cc DEPS causalcheck::harness PROGRAMS causalcheck)
causalcheck_add_python_test(documents/sync_races_test.py)
