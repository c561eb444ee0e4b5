cmake_minimum_required(VERSION 4.4)
project(outside LANGUAGES CXX)
find_package(causalcheck REQUIRED COMPONENTS gtest rapidcheck)
add_executable(outside main.cc)
target_link_libraries(outside PRIVATE causalcheck::checker causalcheck::harness causalcheck::adapters)

enable_testing()
include(GoogleTest)
add_executable(suite_test suite_test.cc)
target_link_libraries(suite_test PRIVATE causalcheck::adapters causalcheck::rapidcheck GTest::gtest_main)
gtest_discover_tests(suite_test)

# Every component is there, and every installed header compiles.
find_package(CausalCheck 0.4 REQUIRED COMPONENTS
  adapters checker folder gtest harness rapidcheck threads store_scripts store_test)
get_directory_property(targets IMPORTED_TARGETS)
list(FILTER targets INCLUDE REGEX "^causalcheck::")
file(STRINGS ${CMAKE_CURRENT_SOURCE_DIR}/../../../cmake/installed_headers.txt headers REGEX "^[^#]")
list(TRANSFORM headers REPLACE ".+" "#include \"\\0\"\n")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/every_header.cc ${headers} "int main() {}\n")
add_executable(every_header ${CMAKE_CURRENT_BINARY_DIR}/every_header.cc)
target_link_libraries(every_header PRIVATE PkgConfig::LIBPQ)  # a header of the PostgreSQL client needs it
foreach(target IN LISTS targets)
  get_target_property(type ${target} TYPE)
  if(type MATCHES "STATIC|INTERFACE")
    target_link_libraries(every_header PRIVATE ${target})
  endif()
endforeach()
