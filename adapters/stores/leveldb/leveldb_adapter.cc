#include "adapters/stores/leveldb/leveldb_adapter.h"

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "adapters/hosts/child/api_child.h"
#include "adapters/stores/kv/kv_adapter.h"
#include "adapters/stores/kv/level_reads.h"
#include "adapters/stores/leveldb/leveldb_api.h"
#include "adapters/stores/leveldb/leveldb_database.h"
#include "adapters/stores/leveldb/leveldb_values.h"
#include "harness/store/key_value/transaction_steps.h"

namespace causalcheck {
namespace {

constexpr std::string_view kName = "leveldb";

/// Batches are atomic, and nothing in them reads: changes are made one at a time.
class LevelDbStore final : public KvStore {
 public:
  LevelDbStore(std::unique_ptr<leveldb::DB> db, bool sync) : db_(std::move(db)) {
    write_.sync = sync;
    read_.verify_checksums = true;
  }

  Result<std::optional<std::string>> get(std::string_view key) override {
    return level_get(kName, *db_, read_, leveldb_slice(key));
  }

  Result<void> update(const Change& change) override {
    const std::lock_guard one(mutex_);
    const Result<std::vector<KvPair>> puts = change(*this);
    if (puts.has_error()) return Error(ErrorCode::kRejected, puts.error().text);
    leveldb::WriteBatch batch;
    for (const KvPair& put : *puts) batch.Put(put.key, put.value);
    return write(batch);
  }

  Result<std::vector<KvPair>> scan(std::string_view first, std::string_view last,
                                   std::size_t limit) override {
    return level_scan(kName, *db_, read_, leveldb_slice(first), leveldb_slice(last), limit);
  }

  Result<void> remove(std::string_view first, std::string_view last) override {
    const std::lock_guard one(mutex_);
    leveldb::WriteBatch batch;
    const Result<void> listed =
        level_remove(kName, *db_, read_, leveldb_slice(first), leveldb_slice(last), batch);
    return listed.has_error() ? listed : write(batch);
  }

 private:
  Result<void> write(leveldb::WriteBatch& batch) {
    const leveldb::Status status = db_->Write(write_, &batch);
    if (status.ok()) return {};
    return Error(ErrorCode::kConnectionLost, "leveldb: " + status.ToString());
  }

  const std::unique_ptr<leveldb::DB> db_;
  leveldb::WriteOptions write_{};
  leveldb::ReadOptions read_{};
  std::mutex mutex_{};
};

Result<std::unique_ptr<KvStore>> open_store(const std::string& folder, std::size_t index) {
  Result<std::unique_ptr<leveldb::DB>> db = open_leveldb(folder);
  if (db.has_error()) return std::move(db).error();
  return std::unique_ptr<KvStore>(std::make_unique<LevelDbStore>(*std::move(db), index == 1));
}

}  // namespace

const AdapterKind& leveldb_adapter() {
  static const AdapterKind kKind = {"leveldb",
                                    "a log or plain keys in a LevelDB database",
                                    "leveldb[:FOLDER]",
                                    {kReadsSetting,
                                     kKeepsSetting,
                                     kTransactionsSetting,
                                     kExecutionSetting,
                                     kProcessSetting,
                                     kDiskSetting,
                                     kApiSetting,
                                     {"sync", "no|yes", "whether a write waits for the disk"}},
                                    &make_leveldb_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_leveldb_backend(const BackendUrl& url) {
  // LevelDB's doc/index.md, "Synchronous Writes": an asynchronous write returns when it is with the
  // system, which a crash of the process does not take.
  const KvKind kind{"leveldb",
                    "sync",
                    {{"no", KvSurvives::kProcessKill}, {"yes", KvSurvives::kPowerLoss}},
                    &open_store,
                    nullptr,
                    &leveldb_adapter(),
                    &open_leveldb_values,
                    &leveldb_api};
  return make_kv_backend(kind, url);
}

}  // namespace causalcheck
