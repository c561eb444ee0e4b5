#include "adapters/stores/leveldb/leveldb_api.h"

#include <leveldb/db.h>
#include <leveldb/filter_policy.h>
#include <leveldb/write_batch.h>

#include "adapters/stores/kv/ordered_api.h"

namespace causalcheck {

ApiTable leveldb_api(ApiEnvironment& environment) {
  static const leveldb::FilterPolicy* const kBloomFilter = leveldb::NewBloomFilterPolicy(10);
  leveldb::Options options;
  options.create_if_missing = true;
  options.block_size = environment.draw_number("block_size", {4096U, 1024U});
  options.block_restart_interval = environment.draw_number("block_restart_interval", {16, 1});
  options.write_buffer_size = environment.draw_number("write_buffer_size", {4U << 20U, 64U << 10U});
  if (environment.draw("filter_policy", {"none", "bloom"}) == "bloom") {
    options.filter_policy = kBloomFilter;
  }
  leveldb::DB* opened = nullptr;
  level_checked(leveldb::DB::Open(options, environment.folder(), &opened));
  const std::shared_ptr<leveldb::DB> db(opened);
  ApiTable table =
      level_verbs<leveldb::WriteBatch, leveldb::ReadOptions, leveldb::WriteOptions>(db);
  table.verbs["maintain"] = [db](const ApiTable::Arguments&) {
    db->CompactRange(nullptr, nullptr);
    return Datum();
  };
  return table;
}

}  // namespace causalcheck
