#include "adapters/stores/rocksdb/rocksdb_adapter.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/child/api_child.h"
#include "adapters/stores/kv/kv_adapter.h"
#include "adapters/stores/kv/level_reads.h"
#include "adapters/stores/rocksdb/rocksdb_api.h"
#include "adapters/stores/rocksdb/rocksdb_open.h"
#include "adapters/stores/rocksdb/rocksdb_options.h"
#include "adapters/stores/rocksdb/rocksdb_values.h"
#include "harness/store/key_value/transaction_steps.h"

namespace causalcheck {
namespace {

constexpr std::string_view kName = "rocksdb";

/// Batches are atomic, and nothing in them reads: changes are made one at a time.
class RocksDbStore final : public KvStore {
 public:
  RocksDbStore(std::unique_ptr<rocksdb::DB> db, RocksDbWrite write)
      : db_(std::move(db)), write_(write_options_of(write)) {
    // With a prefix extractor a scan sees no further than its prefix otherwise.
    read_.total_order_seek = true;
  }

  Result<std::optional<std::string>> get(std::string_view key) override {
    return level_get(kName, *db_, read_, rocksdb_slice(key));
  }

  Result<void> update(const Change& change) override {
    const std::lock_guard one(mutex_);
    const Result<std::vector<KvPair>> puts = change(*this);
    if (puts.has_error()) return Error(ErrorCode::kRejected, puts.error().text);
    rocksdb::WriteBatch batch;
    for (const KvPair& put : *puts) {
      if (const rocksdb::Status status = batch.Put(put.key, put.value); !status.ok()) {
        return Error(ErrorCode::kRejected, "rocksdb: " + status.ToString());
      }
    }
    return written(db_->Write(write_, &batch));
  }

  Result<std::vector<KvPair>> scan(std::string_view first, std::string_view last,
                                   std::size_t limit) override {
    return level_scan(kName, *db_, read_, rocksdb_slice(first), rocksdb_slice(last), limit);
  }

  Result<void> remove(std::string_view first, std::string_view last) override {
    const std::lock_guard one(mutex_);
    return written(db_->DeleteRange(write_, db_->DefaultColumnFamily(), rocksdb_slice(first),
                                    rocksdb_slice(last)));
  }

 private:
  static Result<void> written(const rocksdb::Status& status) {
    if (status.ok()) return {};
    return Error(ErrorCode::kConnectionLost, "rocksdb: " + status.ToString());
  }

  const std::unique_ptr<rocksdb::DB> db_;
  const rocksdb::WriteOptions write_;
  rocksdb::ReadOptions read_{};
  std::mutex mutex_{};
};

Result<std::unique_ptr<KvStore>> open_store(const std::string& folder, std::size_t index) {
  const auto write = static_cast<RocksDbWrite>(index);
  const Result<rocksdb::Options> options = options_to_open(folder, write);
  if (options.has_error()) return options.error();
  std::unique_ptr<rocksdb::DB> db;
  const rocksdb::Status status = open_rocksdb_into(db, *options, folder);
  if (!status.ok()) return cannot_open(folder, status);
  return std::unique_ptr<KvStore>(std::make_unique<RocksDbStore>(std::move(db), write));
}

}  // namespace

const AdapterKind& rocksdb_adapter() {
  static const AdapterKind kKind = {"rocksdb",
                                    "a log or plain keys in a RocksDB database",
                                    "rocksdb[:FOLDER]",
                                    {kReadsSetting,
                                     kKeepsSetting,
                                     kTransactionsSetting,
                                     kExecutionSetting,
                                     kProcessSetting,
                                     kDiskSetting,
                                     kApiSetting,
                                     {"write", "wal|sync|no-wal|manual-flush",
                                      "the write-ahead log: written to the operating system, "
                                      "synced to disk, disabled, or buffered in the process"}},
                                    &make_rocksdb_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_rocksdb_backend(const BackendUrl& url) {
  // RocksDB's wiki, "Write Ahead Log" and "WAL Performance": what is in the log but not synced is
  // with the system; a log that is flushed by hand stays in the process until then, as does all of
  // a write that takes no log.
  const KvKind kind{"rocksdb",
                    "write",
                    {{"wal", KvSurvives::kProcessKill},
                     {"sync", KvSurvives::kPowerLoss},
                     {"no-wal", KvSurvives::kNeither},
                     {"manual-flush", KvSurvives::kNeither}},
                    &open_store,
                    &make_rocksdb_like,
                    &rocksdb_adapter(),
                    &open_rocksdb_values,
                    &rocksdb_api};
  return make_kv_backend(kind, url);
}

}  // namespace causalcheck
