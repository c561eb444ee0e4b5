#pragma once

#include <rocksdb/db.h>

#include <memory>

namespace causalcheck {

/// rocksdb::DB::Open(arguments..., &db). LevelDB and old versions of RocksDB take only a plain
/// pointer there, and new ones only a unique_ptr.
template <class Db, class... Arguments>
[[nodiscard]] auto open_rocksdb_into(std::unique_ptr<Db>& db, const Arguments&... arguments) {
  if constexpr (requires { Db::Open(arguments..., &db); }) {
    return Db::Open(arguments..., &db);
  } else {
    Db* opened = nullptr;
    auto status = Db::Open(arguments..., &opened);
    db.reset(opened);
    return status;
  }
}

}  // namespace causalcheck
