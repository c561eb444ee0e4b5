# Small stores in three languages behind `exec:`. The Python and Node.js ones need no build.
causalcheck_add_program(NAME example_store SOURCES exec/store.cc)

# A storage engine with six bugs as switches, behind `exec:`.
if(TARGET causalcheck::folder)
  causalcheck_add_library(NAME example_engine FOR_TESTS
    SOURCES engine/bitcask.cc engine/bitcask.h engine/engine.cc engine/engine.h
    DEPS causalcheck::folder $<TARGET_NAME_IF_EXISTS:causalcheck::threads>)
  causalcheck_add_program(NAME example_engine SOURCES engine/main.cc DEPS causalcheck::example_engine)
endif()

# Replicas on the simulated network. The README shows the first.
if(TARGET causalcheck::store_test)
  causalcheck_add_program(NAME replicas_test SOURCES network/replicas/replicas_test.cc
                          DEPS causalcheck::store_test GTest::gtest_main)
  target_include_directories(replicas_test PRIVATE ${PROJECT_BINARY_DIR}/header_aliases)
  find_library(LIBRAFT raft)
  if(LIBRAFT AND NOT CAUSALCHECK_SANITIZE)
    causalcheck_add_program(NAME libraft_test SOURCES network/libraft/raft_io.cc network/libraft/raft_io.h network/libraft/raft_test.cc
                                                      network/libraft/workarounds.h
                            DEPS causalcheck::store_test GTest::gtest_main ${LIBRAFT})
  endif()
endif()

# A write-ahead log in segments.
if(TARGET causalcheck::store_test)
  causalcheck_add_program(NAME wal_test SOURCES wal/wal.h wal/wal_test.cc DEPS causalcheck::store_test GTest::gtest_main)
  target_include_directories(wal_test PRIVATE ${PROJECT_BINARY_DIR}/header_aliases)
endif()

# Apache Arrow over the S3 endpoint. Debian has no Arrow, so scripts/s3-libraries names the folder of one.
set(CAUSALCHECK_ARROW "" CACHE PATH "Where Apache Arrow with S3 is installed, for examples/s3/arrow_test.cc")
_causalcheck_name_files(s3/arrow_test.cc)
if(TARGET causalcheck::store_test AND EXISTS "${CAUSALCHECK_ARROW}/lib/libarrow.so")
  causalcheck_add_program(NAME arrow_test SOURCES s3/arrow_test.cc
                          DEPS causalcheck::store_test GTest::gtest_main ${CAUSALCHECK_ARROW}/lib/libarrow.so)
  target_include_directories(arrow_test PRIVATE ${PROJECT_BINARY_DIR}/header_aliases)
  # Its other headers and libraries must not take the place of the system's.
  target_compile_options(arrow_test PRIVATE -idirafter ${CAUSALCHECK_ARROW}/include)
  target_link_options(arrow_test PRIVATE LINKER:--allow-shlib-undefined)
  set_target_properties(arrow_test PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
