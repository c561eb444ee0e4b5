causalcheck_add_tests(NAME foreign_tests SANITIZED
  SOURCES anomalies_test.cc export_agreement_test.cc export_test.cc foreign_history_test.cc jepsen_test.cc told.h
  LONG export_agreement_test.cc
  DEPS causalcheck::fixtures causalcheck::harness nlohmann_json::nlohmann_json)
