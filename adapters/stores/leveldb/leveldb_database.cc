#include "adapters/stores/leveldb/leveldb_database.h"

#include <fmt/format.h>

namespace causalcheck {

Result<std::unique_ptr<leveldb::DB>> open_leveldb(const std::string& folder) {
  leveldb::Options options;
  options.create_if_missing = true;
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(options, folder, &db);
  if (status.ok()) return std::unique_ptr<leveldb::DB>(db);
  return Error(ErrorCode::kUnavailable,
               fmt::format("leveldb: cannot open {}: {}", folder, status.ToString()));
}

}  // namespace causalcheck
