# The macros of Google Benchmark use __COUNTER__, of which clang 22 warns.
list(APPEND CAUSALCHECK_WARNINGS $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)

causalcheck_add_program(NAME broadcast_bench
  SOURCES broadcast_bench.cc
  DEPS causalcheck::adapters causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME clocks_bench
  SOURCES clocks_bench.cc
  DEPS causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME backend_bench
  SOURCES backend_bench.cc
  DEPS causalcheck::adapters benchmark::benchmark_main)
causalcheck_add_program(NAME exec_bench
  SOURCES exec_bench.cc
  DEPS causalcheck::adapters causalcheck::harness benchmark::benchmark_main)
target_compile_definitions(exec_bench PRIVATE CAUSALCHECK_EXAMPLE="$<TARGET_FILE:example_store>"
                                              CAUSALCHECK_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
add_dependencies(exec_bench example_store)
causalcheck_add_program(NAME proxy_bench
  SOURCES proxy_bench.cc
  DEPS causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME scheduler_bench
  SOURCES scheduler_bench.cc
  DEPS causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME run_bench
  SOURCES run_bench.cc
  DEPS causalcheck::adapters causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME checker_bench
  SOURCES checker_bench.cc
  DEPS causalcheck::checker fmt::fmt)
causalcheck_add_program(NAME check_file_bench
  SOURCES check_file_bench.cc
  DEPS causalcheck::harness fmt::fmt)
causalcheck_add_program(NAME power_bench
  SOURCES power_bench.cc
  DEPS causalcheck::adapter_memory causalcheck::fixtures causalcheck::search)
causalcheck_add_program(NAME shrink_bench
  SOURCES shrink_bench.cc
  DEPS causalcheck::fixtures causalcheck::harness benchmark::benchmark_main)
causalcheck_add_program(NAME keys_bench
  SOURCES keys_bench.cc
  DEPS causalcheck::harness fmt::fmt)
# An entrant of its own for each protocol; a new one goes into protocols/contender.h and compare().
causalcheck_add_program(NAME protocols_bench
  SOURCES
    protocols/broadcast_contender.cc
    protocols/contender.h
    protocols/protocols_bench.cc
    protocols/replicated_contender.cc
    protocols/site_contender.cc
    protocols/vsync_contender.cc
  DEPS causalcheck::adapter_bolt_on causalcheck::adapter_broadcast causalcheck::adapter_cops
       causalcheck::adapter_replicated causalcheck::adapter_vsync causalcheck::harness causalcheck::sites fmt::fmt)
if(TARGET causalcheck::adapter_redis)
  causalcheck_add_program(NAME redis_bench SOURCES redis_bench.cc DEPS causalcheck::adapter_redis causalcheck::servers)
else()
  _causalcheck_name_files(redis_bench.cc)
endif()

# For scripts/mutant-benchmark, which preloads each mutant in place of the shared library.
if(TARGET causalcheck::folder AND TARGET rapidcheck)
  add_library(shared_engine SHARED ${PROJECT_SOURCE_DIR}/examples/engine/engine.cc)
  target_include_directories(shared_engine PUBLIC ${PROJECT_SOURCE_DIR})
  target_compile_features(shared_engine PUBLIC cxx_std_23)
  causalcheck_add_program(NAME engine_table SOURCES mutants/engine_table.cc DEPS causalcheck::folder shared_engine)
  causalcheck_add_program(NAME engine_rapidcheck SOURCES mutants/engine_rapidcheck.cc DEPS rapidcheck shared_engine)
  add_custom_target(mutant_programs DEPENDS engine_table engine_rapidcheck)
else()
  _causalcheck_name_files(mutants/engine_rapidcheck.cc mutants/engine_table.cc)
endif()

# For scripts/network-benchmark.
set(plain_sources network/plain/cluster.cc network/plain/cluster.h network/plain/simulator.cc)
if(TARGET causalcheck::store_test)
  causalcheck_add_program(NAME network_store SOURCES network/store.cc DEPS causalcheck::store_test GTest::gtest_main)
  set(stores ${PROJECT_SOURCE_DIR}/tests/network/stores)
  causalcheck_add_program(NAME plain_simulator
    SOURCES ${plain_sources} ${stores}/causal.cc ${stores}/quorum.cc ${stores}/raft.cc
    DEPS causalcheck::checker fmt::fmt GTest::gtest_main)
else()
  _causalcheck_name_files(network/store.cc ${plain_sources})
endif()

# For scripts/engine-benchmark.
set(engine_sources
  engines/btree.cc engines/counted.cc engines/counters.h engines/engine.cc engines/engine.h engines/lmdb.cc engines/lsm.cc
  engines/lsm_files.h engines/map.cc engines/rocksdb.cc engines/striped.cc)
set(loop_sources engines/loops.h engines/loops_main.cc engines/model_loop.cc engines/stress_loop.cc)
if(TARGET causalcheck::store_test AND TARGET RocksDB::rocksdb-shared AND TARGET LMDB::lmdb)
  add_library(bench_engines STATIC ${engine_sources})
  target_link_libraries(bench_engines PRIVATE RocksDB::rocksdb-shared LMDB::lmdb)
  _causalcheck_common(bench_engines)
  _causalcheck_name_files(${engine_sources})
  causalcheck_add_program(NAME engine_loops SOURCES ${loop_sources} DEPS bench_engines Threads::Threads)
  causalcheck_add_program(NAME engine_tables
    SOURCES engines/tables.cc
    DEPS bench_engines causalcheck::store_test GTest::gtest_main)
  add_custom_target(engine_programs DEPENDS engine_loops engine_tables)
else()
  _causalcheck_name_files(${engine_sources} ${loop_sources} engines/tables.cc)
endif()

get_directory_property(programs BUILDSYSTEM_TARGETS)
add_custom_target(benchmarks DEPENDS ${programs})
