# Stores made from a folder. They run programs, which gain nothing from a sanitizer in the harness.
set(disk_test_files disk_model_test.cc ext4_test.cc file_idioms.cc file_idioms.h own_signals_test.cc watched_child.cc watched_child.h)
_causalcheck_name_files(real_stores.cc small_stores.cc small_stores.h threaded_stores.cc ${disk_test_files})
if(CAUSALCHECK_SANITIZE)
  return()
endif()

causalcheck_add_tests(NAME disk_tests SOURCES ${disk_test_files} DEPS causalcheck::disk causalcheck::servers)

# The tests that `new-adapter --kind keys` writes, unchanged, on the example engine.
add_custom_command(
  OUTPUT skeleton.stamp BYPRODUCTS bitcask_main.cc bitcask_test.cc
  COMMAND ${CMAKE_COMMAND} -E rm -rf skeleton
  COMMAND causalcheck new-adapter bitcask --kind keys --dir skeleton > skeleton.stamp
  COMMAND ${CMAKE_COMMAND} -E copy_if_different skeleton/bitcask_main.cc skeleton/bitcask_test.cc .
  DEPENDS causalcheck)
add_executable(skeleton_on_engine skeleton.stamp ${CMAKE_CURRENT_BINARY_DIR}/bitcask_test.cc)
target_include_directories(skeleton_on_engine PRIVATE ${PROJECT_SOURCE_DIR}/examples/engine)
target_link_libraries(skeleton_on_engine PRIVATE causalcheck::example_engine causalcheck::gtest GTest::gtest_main)
_causalcheck_test_options(skeleton_on_engine)
# The main that it writes, on the same engine.
add_executable(skeleton_main_on_engine ${CMAKE_CURRENT_BINARY_DIR}/bitcask_main.cc)
add_dependencies(skeleton_main_on_engine skeleton_on_engine)  # which has the file written
target_include_directories(skeleton_main_on_engine PRIVATE ${PROJECT_SOURCE_DIR}/examples/engine)
target_link_libraries(skeleton_main_on_engine PRIVATE causalcheck::example_engine)
_causalcheck_test_options(skeleton_main_on_engine)

add_executable(small_stores small_stores.cc)
target_link_libraries(small_stores PRIVATE causalcheck::folder causalcheck::gtest)
_causalcheck_test_options(small_stores)
causalcheck_reuse_headers(small_stores test_headers)
causalcheck_add_python_test(folder/cpp_stores_test.py)
causalcheck_tests_need(cpp_stores_test TARGETS small_stores)
set_property(TEST cpp_stores_test PROPERTY ENVIRONMENT "SMALL_STORES=$<TARGET_FILE:small_stores>"
             "COMPILER=${CMAKE_CXX_COMPILER}" "CHECKER_LIBRARY=$<TARGET_FILE:causalcheck::checker>")

causalcheck_add_python_test(folder/error_sites_test.py)
causalcheck_add_python_test(folder/segments_test.py)

set(tests disk_faults_test engine_test folder_test power_loss_test)
set(programs "EXAMPLE_ENGINE=$<TARGET_FILE:example_engine>" "SKELETON_ON_ENGINE=$<TARGET_FILE:skeleton_on_engine>"
             "SKELETON_MAIN_ON_ENGINE=$<TARGET_FILE:skeleton_main_on_engine>")
if(TARGET causalcheck::threads)
  causalcheck_add_program(NAME threaded_stores SOURCES threaded_stores.cc DEPS causalcheck::threads)
  list(APPEND tests turns_test)
  list(APPEND programs "THREADED_STORES=$<TARGET_FILE:threaded_stores>")
endif()
if(TARGET SQLite3::SQLite3 AND TARGET leveldb::leveldb AND TARGET LMDB::lmdb)
  causalcheck_add_program(NAME real_stores SOURCES real_stores.cc
                          DEPS causalcheck::folder $<TARGET_NAME_IF_EXISTS:causalcheck::threads>
                               SQLite3::SQLite3 leveldb::leveldb LMDB::lmdb)
  if(TARGET RocksDB::rocksdb-shared)
    target_link_libraries(real_stores PRIVATE RocksDB::rocksdb-shared)
    target_compile_definitions(real_stores PRIVATE CAUSALCHECK_HAS_ROCKSDB)
  endif()
  list(APPEND tests real_stores_test)
  list(APPEND programs "REAL_STORES=$<TARGET_FILE:real_stores>")
endif()
list(TRANSFORM programs REPLACE ".*:(.*)>" "\\1" OUTPUT_VARIABLE targets)
foreach(test IN LISTS tests)
  causalcheck_add_python_test(folder/${test}.py)
  set(needed ${targets})
  if(NOT test STREQUAL engine_test)
    list(FILTER needed EXCLUDE REGEX ^skeleton_)
  endif()
  causalcheck_tests_need(${test} TARGETS ${needed})
  if(TEST ${test})
    set_tests_properties(${test} PROPERTIES ENVIRONMENT "${programs}")
    set_property(TEST ${test} PROPERTY TIMEOUT)  # the preset has one, and scripts/nightly a longer one
  endif()
endforeach()
