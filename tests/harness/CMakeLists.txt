causalcheck_add_tests(NAME harness_tests SANITIZED
  SOURCES
    backend_url_test.cc
    files_test.cc
    late_listing_test.cc
    machine_limits_test.cc
    path_escape_test.cc
    removal_test.cc
    result_test.cc
    secrets_test.cc
    settings_test.cc
    temporary_folder_test.cc
    text_input_test.cc
  DEPS causalcheck::harness ZLIB::ZLIB zstd)
