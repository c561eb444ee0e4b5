# What users of the released version have and keep: fixtures/release/README.md. The sanitizers see in other
# tests what these commands do.
_causalcheck_name_files(exec_store.cc named_store.cc nodes_store.cc points_store.cc released_commands_test.cc released_files_test.cc
                        table_store.cc threads_store.cc)
if(NOT CAUSALCHECK_SANITIZE)
  causalcheck_add_program(NAME released_store SOURCES exec_store.cc)
  causalcheck_add_program(NAME released_threads SOURCES threads_store.cc DEPS causalcheck::threads)
  causalcheck_add_program(NAME released_table SOURCES table_store.cc DEPS causalcheck::folder)
  configure_file(${PROJECT_SOURCE_DIR}/fixtures/release/89bfd5b0/runs/cpp-option/regression_test.cc.txt regression_test.cc COPYONLY)
  add_executable(released_regression ${CMAKE_CURRENT_BINARY_DIR}/regression_test.cc table_store.cc)
  target_link_libraries(released_regression PRIVATE causalcheck::checker GTest::gtest)
  _causalcheck_test_options(released_regression)
  causalcheck_add_tests(NAME release_tests
    SOURCES released_commands_test.cc released_files_test.cc
    DEPS causalcheck::documents causalcheck::harness nlohmann_json::nlohmann_json
    DEFINES CAUSALCHECK_CPP_STORE="$<TARGET_FILE:released_store>"
            CAUSALCHECK_THREADS_STORE="$<TARGET_FILE:released_threads>"
    PROGRAMS causalcheck released_regression released_store released_table released_threads)
  set_tests_properties(released_commands_test released_files_test PROPERTIES LABELS release)
  causalcheck_add_program(NAME released_named SOURCES named_store.cc nodes_store.cc points_store.cc
                          DEPS causalcheck::store_test GTest::gtest_main)
  target_compile_options(released_named PRIVATE -O0)
  set_target_properties(released_named PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # they were optimised
  causalcheck_add_python_test(release/released_runners_test.py LABELS release)
  causalcheck_tests_need(released_runners_test TARGETS released_named)
  set_property(TEST released_runners_test APPEND PROPERTY ENVIRONMENT NAMED_STORE=$<TARGET_FILE:released_named>)
endif()
