causalcheck_add_tests(NAME history_tests SANITIZED
  SOURCES
    doubts_test.cc
    histories_test.cc
    history_file_test.cc
    history_refusal_test.cc
    log_fixture.h
    shiviz_test.cc
    shiviz_writer_test.cc
  DEPS causalcheck::harness causalcheck::random_histories fmt::fmt nlohmann_json::nlohmann_json)
