#pragma once

#include <rocksdb/db.h>

#include <memory>

namespace causalcheck {

/// rocksdb::DB::Open(arguments..., &db). Old versions of RocksDB take only a plain pointer there,
/// and new ones only a unique_ptr.
template <class Db, class... Arguments>
[[nodiscard]] rocksdb::Status open_rocksdb_into(std::unique_ptr<Db>& db,
                                                const Arguments&... arguments) {
  if constexpr (requires { Db::Open(arguments..., &db); }) {
    return Db::Open(arguments..., &db);
  } else {
    Db* opened = nullptr;
    rocksdb::Status status = Db::Open(arguments..., &opened);
    db.reset(opened);
    return status;
  }
}

}  // namespace causalcheck
