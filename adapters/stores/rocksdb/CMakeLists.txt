causalcheck_add_adapter(
  NAME     rocksdb
  REQUIRES RocksDB::rocksdb-shared
  PACKAGE  librocksdb-dev
  SOURCES
    rocksdb_adapter.cc rocksdb_adapter.h
    rocksdb_api.cc rocksdb_api.h
    rocksdb_open.h
    rocksdb_options.cc rocksdb_options.h
    rocksdb_values.cc rocksdb_values.h
  DEPS     causalcheck::kv RocksDB::rocksdb-shared fmt::fmt
  SPEC     rocksdb "rocksdb?reads=feed&execution=threads" "rocksdb?keeps=latest")
