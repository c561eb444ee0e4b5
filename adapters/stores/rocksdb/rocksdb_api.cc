#include "adapters/stores/rocksdb/rocksdb_api.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <string>
#include <vector>

#include "adapters/stores/kv/ordered_api.h"
#include "adapters/stores/rocksdb/rocksdb_open.h"

namespace causalcheck {
namespace {

Datum rocksdb_get_many(rocksdb::DB& db, const std::vector<Datum>& keys) {
  std::vector<rocksdb::Slice> slices;
  slices.reserve(keys.size());
  for (const Datum& key : keys) slices.emplace_back(key.text());
  std::vector<std::string> values;
  std::vector<Datum> found;
  for (const rocksdb::Status& status : db.MultiGet(rocksdb::ReadOptions(), slices, &values)) {
    if (!status.IsNotFound()) level_checked(status);
    found.push_back(status.ok() ? Datum(values[found.size()]) : Datum());
  }
  return Datum::of_list(std::move(found));
}

/// RocksDB deletes from a key up to another one. The key after `k` is `k` and a zero byte.
Datum rocksdb_delete_range(rocksdb::DB& db, const Datum& range) {
  const std::string from = range["gt"].is_text() ? range["gt"].text() + '\0' : range["gte"].text();
  const std::string to = range["lte"].is_text()  ? range["lte"].text() + '\0'
                         : range["lt"].is_text() ? range["lt"].text()
                                                 : "\xFF";
  if (to < from) throw ApiRejected("the range ends before it begins");
  rocksdb::WriteOptions write;
  write.sync = true;
  return level_checked(db.DeleteRange(write, db.DefaultColumnFamily(), from, to));
}

}  // namespace

ApiTable rocksdb_api(ApiEnvironment& environment) {
  using Arguments = ApiTable::Arguments;
  rocksdb::Options options;
  options.create_if_missing = true;
  options.allow_fallocate = false;
  options.max_file_opening_threads = 1;
  options.write_buffer_size =
      environment.draw_number("write_buffer_size", {64U << 20U, 64U << 10U});
  options.level0_file_num_compaction_trigger =
      environment.draw_number("level0_file_num_compaction_trigger", {4, 2});
  if (environment.draw("compaction_style", {"level", "universal"}) == "universal") {
    options.compaction_style = rocksdb::kCompactionStyleUniversal;
  }
  std::unique_ptr<rocksdb::DB> opened;
  level_checked(open_rocksdb_into(opened, options, environment.folder()));
  const std::shared_ptr<rocksdb::DB> db = std::move(opened);
  ApiTable table = level_verbs<rocksdb::WriteBatch, rocksdb::ReadOptions, rocksdb::WriteOptions>(
      db, draw_durability(environment));
  table.verbs["sync"] = [db](const Arguments&) { return level_checked(db->SyncWAL()); };
  table.verbs["getMany"] = [db](const Arguments& a) { return rocksdb_get_many(*db, a[0].items()); };
  table.verbs["deleteRange"] = [db](const Arguments& a) { return rocksdb_delete_range(*db, a[0]); };
  table.verbs["maintain.flush"] = [db](const Arguments&) {
    return level_checked(db->Flush(rocksdb::FlushOptions()));
  };
  table.verbs["maintain.compact"] = [db](const Arguments&) {
    return level_checked(db->CompactRange(rocksdb::CompactRangeOptions(), nullptr, nullptr));
  };
  return table;
}

}  // namespace causalcheck
