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
