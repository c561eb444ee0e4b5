causalcheck_add_program(NAME sample_server SOURCES sample_server.cc)
causalcheck_add_tests(NAME adapters_tests SANITIZED
  SOURCES
    adapters_test.cc
    by_spec.h
    byte_server.h
    campaign_on.h
    embedded_test.cc
    far_deadline.h
    fs_power_test.cc
    fs_test.cc
    killed_writer.h
    loop_disk_here.h
    loop_disk_test.cc
    needs_program.h
    plain_keys_test.cc
    replicated_test.cc
    runs_on_backends_test.cc
    server_processes_test.cc
    transacting.h
    troubled_store.h
    watching.h
  OPTIONAL
    etcd_test.cc causalcheck::adapter_etcd
    http_test.cc causalcheck::http
    postgres_test.cc causalcheck::adapter_postgres
    redis_test.cc causalcheck::adapter_redis
    s3_test.cc causalcheck::adapter_s3
    server_values_test.cc causalcheck::adapter_etcd+causalcheck::adapter_postgres+causalcheck::adapter_redis+causalcheck::adapter_s3
    sqlite_test.cc causalcheck::adapter_sqlite
    user_stores_test.cc leveldb::leveldb+LMDB::lmdb+RocksDB::rocksdb-shared+SQLite3::SQLite3
  LONG etcd_test.cc fs_power_test.cc loop_disk_test.cc postgres_test.cc replicated_test.cc runs_on_backends_test.cc
       s3_test.cc server_values_test.cc
  DEPS causalcheck::adapter_fs causalcheck::adapter_memory causalcheck::adapters causalcheck::servers fmt::fmt
       $<TARGET_NAME_IF_EXISTS:PkgConfig::LIBPQ> $<TARGET_NAME_IF_EXISTS:SQLite3::SQLite3>
  DEFINES CAUSALCHECK_SAMPLE_SERVER="$<TARGET_FILE:sample_server>"
  PROGRAMS causalcheck sample_server)

# Its ctest entries are <adapter>_conformance; causalcheck_add_adapter makes them.
causalcheck_add_program(NAME conformance_test
  SOURCES conformance_test.cc erring_front.h
  DEPS causalcheck::adapters causalcheck::doctor GTest::gtest)
set_property(TARGET conformance_test PROPERTY CAUSALCHECK_RUN_CODE_FIRST ON)
target_compile_options(conformance_test PRIVATE $<$<BOOL:${CAUSALCHECK_QUICK_BUILD}>:-Og>)
add_dependencies(conformance_test causalcheck example_store)  # which is what runs in a child
if(CAUSALCHECK_SANITIZE MATCHES address)
  add_dependencies(sanitized_tests conformance_test)
endif()
