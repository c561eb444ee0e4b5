# A program as a user would write it: it has tests that fail on purpose, so ctest does not run it.
causalcheck_add_program(NAME sample_suite
  SOURCES sample_suite.cc
  DEPS causalcheck::adapter_memory causalcheck::rapidcheck GTest::gtest_main)
target_compile_options(sample_suite PRIVATE $<$<BOOL:${CAUSALCHECK_QUICK_BUILD}>:-Og>)
causalcheck_add_tests(NAME testing_tests
  SOURCES api_store_test.cc gtest_macro_test.cc
  DEPS causalcheck::testing pugixml::pugixml
  DEFINES CAUSALCHECK_SAMPLE="$<TARGET_FILE:sample_suite>"
  PROGRAMS sample_suite)

set(suite_files failing_stores.cc store_suite.cc ../runners/conformance/cpp/store_test.cc)
_causalcheck_name_files(${suite_files})
if(TARGET causalcheck::threads)
  add_executable(store_suite ${suite_files})
  target_link_libraries(store_suite PRIVATE causalcheck::store_scripts causalcheck::threads GTest::gtest_main)
  _causalcheck_test_options(store_suite)
  target_compile_options(store_suite PRIVATE -g1)  # for the lines of frames
  causalcheck_add_python_test(testing/store_failure_test.py)
  causalcheck_add_python_test(testing/store_macro_test.py)
  causalcheck_tests_need(store_failure_test store_macro_test TARGETS store_suite)
  set_property(TEST store_failure_test store_macro_test PROPERTY ENVIRONMENT "STORE_SUITE=$<TARGET_FILE:store_suite>")
endif()
