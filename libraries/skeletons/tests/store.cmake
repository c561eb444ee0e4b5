if(NOT TARGET causalcheck::store_test)  # FetchContent may have brought it
  find_package(CausalCheck REQUIRED COMPONENTS store_test)
endif()
if(NOT TARGET GTest::gtest_main)
  find_package(GTest REQUIRED)
endif()
enable_testing()
include(GoogleTest)

add_executable(@name@_causalcheck_test ${CMAKE_CURRENT_LIST_DIR}/@name@_causalcheck_test.cc)
# Add the library of your store here.
target_link_libraries(@name@_causalcheck_test PRIVATE causalcheck::store_test GTest::gtest_main)
gtest_discover_tests(@name@_causalcheck_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
