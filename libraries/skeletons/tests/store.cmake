if(DEFINED BUILD_TESTING AND NOT BUILD_TESTING)
  return()
endif()
if(TARGET causalcheck::store_test)
  # FetchContent has brought it.
elseif(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  find_package(CausalCheck REQUIRED COMPONENTS store_test)
else()  # A project that includes this one does not need CausalCheck.
  find_package(CausalCheck QUIET COMPONENTS store_test)
  if(NOT CausalCheck_FOUND)
    message(STATUS "@name@_causalcheck_test is left out, because CausalCheck was not found")
    return()
  endif()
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
