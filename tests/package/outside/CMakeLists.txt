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

# What was written against the released version, as it stands, and the targets that it had.
foreach(target IN ITEMS
    adapter_broadcast adapter_etcd adapter_exec adapter_fs adapter_leveldb adapter_lmdb adapter_memory
    adapter_postgres adapter_redis adapter_replicated adapter_rocksdb adapter_s3 adapter_sqlite adapters
    checker child doctor fixtures gtest harness http kv live rapidcheck servers testing)
  if(NOT TARGET causalcheck::${target})
    message(FATAL_ERROR "the package has no target causalcheck::${target}")
  endif()
endforeach()
add_executable(released_program released_overloads.cc released_program.cc)
target_link_libraries(released_program PRIVATE causalcheck::adapters causalcheck::child causalcheck::doctor
                      causalcheck::harness causalcheck::servers causalcheck::rapidcheck)
add_test(NAME released_program COMMAND released_program)
add_executable(released_suite_test released_suite_test.cc)
target_link_libraries(released_suite_test PRIVATE causalcheck::adapters causalcheck::rapidcheck GTest::gtest_main)
gtest_discover_tests(released_suite_test)

# Every released component and target is there, and every released header compiles under the path that it had.
set(releases ${CMAKE_CURRENT_SOURCE_DIR}/../../../fixtures/release)
foreach(kind IN ITEMS components targets headers)
  file(GLOB lists ${releases}/*/${kind}.txt)
  foreach(list IN LISTS lists)
    file(STRINGS ${list} lines REGEX "^[^#]")
    list(APPEND ${kind} ${lines})
  endforeach()
endforeach()
find_package(CausalCheck 0.1 REQUIRED COMPONENTS ${components})
find_package(causalcheck 0.2 REQUIRED COMPONENTS ${components})
list(TRANSFORM targets PREPEND causalcheck::)
list(TRANSFORM headers REPLACE ".+" "#include \"\\0\"\n")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/every_header.cc ${headers} "int main() {}\n")
add_executable(every_header ${CMAKE_CURRENT_BINARY_DIR}/every_header.cc)
target_link_libraries(every_header PRIVATE ${targets} PkgConfig::LIBPQ)  # a header of the PostgreSQL client needs it
