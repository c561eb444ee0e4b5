causalcheck_add_adapter(
  NAME     lmdb
  REQUIRES LMDB::lmdb
  PACKAGE  liblmdb-dev
  SOURCES
    lmdb_adapter.cc lmdb_adapter.h
    lmdb_api.cc lmdb_api.h
    lmdb_environment.cc lmdb_environment.h
    lmdb_values.cc lmdb_values.h
  DEPS     causalcheck::kv LMDB::lmdb fmt::fmt
  SPEC     lmdb "lmdb?reads=feed&sync=nosync" "lmdb?execution=threads&sync=mapasync"
           "lmdb?keeps=latest")
