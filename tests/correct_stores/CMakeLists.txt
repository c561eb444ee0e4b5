# Only scripts/correct-stores builds and runs this program.
_causalcheck_name_files(stores.cc)
if(TARGET causalcheck::threads)
  add_executable(correct_stores EXCLUDE_FROM_ALL stores.cc)
  target_link_libraries(correct_stores PRIVATE causalcheck::store_test causalcheck::threads GTest::gtest_main)
  _causalcheck_test_options(correct_stores)
endif()
