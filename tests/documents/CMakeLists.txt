# Sync engines: the judge and its slow mirror, runs, files, and the program from outside.
causalcheck_add_tests(NAME documents_tests
  SOURCES
    document_agreement_test.cc
    document_judge_test.cc
    document_runs_test.cc
    literal_judge.cc literal_judge.h
  DEPS causalcheck::sync_bugs)
causalcheck_add_tests(NAME sync_cli_tests SOURCES sync_cli_test.cc DEPS causalcheck::harness PROGRAMS causalcheck)

if(NOT CAUSALCHECK_SANITIZE)
  add_test(NAME manual_docs_sync_engines COMMAND manual_test ${PROJECT_SOURCE_DIR}/docs/sync-engines.md)
  # That page installs Yjs, so it needs a network: it is skipped unless CAUSALCHECK_CI is set.
  add_test(NAME manual_docs_manual_test_a_sync_engine
    COMMAND sh -c "[ -n \"$CAUSALCHECK_CI\" ] || { echo \"NOT RUN: $2\"; exit 77; }; exec \"$0\" \"$1\""
            $<TARGET_FILE:manual_test> ${PROJECT_SOURCE_DIR}/docs/manual/test-a-sync-engine.md
            "it installs a package from the network. CAUSALCHECK_CI=1 runs it.")
  causalcheck_tests_need(manual_docs_sync_engines manual_docs_manual_test_a_sync_engine TARGETS manual_test causalcheck)
  set_tests_properties(manual_docs_sync_engines manual_docs_manual_test_a_sync_engine PROPERTIES
    TIMEOUT 900 SKIP_RETURN_CODE 77
    ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:$<TARGET_FILE_DIR:causalcheck>")
endif()
