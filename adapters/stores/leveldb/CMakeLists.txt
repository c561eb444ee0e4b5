causalcheck_add_adapter(
  NAME     leveldb
  REQUIRES leveldb::leveldb
  PACKAGE  libleveldb-dev
  SOURCES
    leveldb_adapter.cc leveldb_adapter.h
    leveldb_api.cc leveldb_api.h
    leveldb_database.cc leveldb_database.h
    leveldb_values.cc leveldb_values.h
  DEPS     causalcheck::kv leveldb::leveldb fmt::fmt
  SPEC     leveldb "leveldb?reads=feed" "leveldb?process=child" "leveldb?keeps=latest")
