#include "adapters/stores/lmdb/lmdb_adapter.h"

#include <string>
#include <utility>

#include "adapters/hosts/child/api_child.h"
#include "adapters/stores/kv/kv_adapter.h"
#include "adapters/stores/lmdb/lmdb_api.h"
#include "adapters/stores/lmdb/lmdb_environment.h"
#include "adapters/stores/lmdb/lmdb_values.h"
#include "harness/store/key_value/transaction_steps.h"

namespace causalcheck {
namespace {

class TransactionReader final : public KvReader {
 public:
  TransactionReader(const LmdbEnvironment& lmdb, MDB_txn* txn) : lmdb_(lmdb), txn_(txn) {}
  Result<std::optional<std::string>> get(std::string_view key) override {
    return lmdb_.look_up(txn_, key);
  }

 private:
  const LmdbEnvironment& lmdb_;
  MDB_txn* txn_;
};

class LmdbStore final : public KvStore {
 public:
  explicit LmdbStore(std::unique_ptr<LmdbEnvironment> lmdb) : lmdb_(std::move(lmdb)) {}

  Result<std::optional<std::string>> get(std::string_view key) override {
    const LmdbTransaction txn(lmdb_->env(), MDB_RDONLY);
    if (txn.code() != MDB_SUCCESS) return lmdb_read_error(txn.code());
    return lmdb_->look_up(txn.get(), key);
  }

  Result<void> update(const Change& change) override {
    LmdbTransaction txn(lmdb_->env(), 0);
    if (txn.code() != MDB_SUCCESS) return lmdb_refused(txn.code());
    TransactionReader before(*lmdb_, txn.get());
    const Result<std::vector<KvPair>> puts = change(before);
    if (puts.has_error()) return Error(ErrorCode::kRejected, puts.error().text);
    for (const KvPair& put : *puts) {
      MDB_val key = lmdb_value(put.key);
      MDB_val value = lmdb_value(put.value);
      const int code = mdb_put(txn.get(), lmdb_->dbi(), &key, &value, 0);
      if (code != MDB_SUCCESS) return lmdb_refused(code);
    }
    return txn.commit();
  }

  Result<std::vector<KvPair>> scan(std::string_view first, std::string_view last,
                                   std::size_t limit) override {
    const LmdbTransaction txn(lmdb_->env(), MDB_RDONLY);
    if (txn.code() != MDB_SUCCESS) return lmdb_read_error(txn.code());
    LmdbCursor cursor(txn.get(), lmdb_->dbi());
    if (cursor.code() != MDB_SUCCESS) return lmdb_read_error(cursor.code());
    std::vector<KvPair> pairs;
    MDB_val key = lmdb_value(first);
    MDB_val value{};
    int code = limit > 0 ? cursor.move(MDB_SET_RANGE, key, value) : MDB_NOTFOUND;
    while (code == MDB_SUCCESS && lmdb_bytes(key) < last) {
      pairs.push_back({std::string(lmdb_bytes(key)), std::string(lmdb_bytes(value))});
      if (pairs.size() == limit) return pairs;
      code = cursor.move(MDB_NEXT, key, value);
    }
    if (code != MDB_SUCCESS && code != MDB_NOTFOUND) return lmdb_read_error(code);
    return pairs;
  }

  Result<void> remove(std::string_view first, std::string_view last) override {
    return lmdb_->remove(first, last);
  }

 private:
  const std::unique_ptr<LmdbEnvironment> lmdb_;
};

Result<std::unique_ptr<KvStore>> open_store(const std::string& folder, std::size_t index) {
  Result<std::unique_ptr<LmdbEnvironment>> lmdb = LmdbEnvironment::open(folder, index);
  if (lmdb.has_error()) return std::move(lmdb).error();
  return std::unique_ptr<KvStore>(std::make_unique<LmdbStore>(*std::move(lmdb)));
}

}  // namespace

const AdapterKind& lmdb_adapter() {
  static const AdapterKind kKind = {"lmdb",
                                    "a log or plain keys in an LMDB environment",
                                    "lmdb[:FOLDER]",
                                    {kReadsSetting,
                                     kKeepsSetting,
                                     kTransactionsSetting,
                                     kExecutionSetting,
                                     kProcessSetting,
                                     kDiskSetting,
                                     kApiSetting,
                                     {"sync", "full|nometasync|nosync|mapasync",
                                      "what a commit syncs: everything, all but the meta page, "
                                      "nothing, or nothing with a writable memory map"}},
                                    &make_lmdb_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_lmdb_backend(const BackendUrl& url) {
  // lmdb.h, mdb_env_open: NOMETASYNC may undo the last transaction, NOSYNC keeps the database whole
  // only where the file system keeps the order of writes, MAPASYNC not even there.
  const KvKind kind{"lmdb",
                    "sync",
                    {{"full", KvSurvives::kPowerLoss},
                     {"nometasync", KvSurvives::kProcessKill},
                     {"nosync", KvSurvives::kProcessKill, true},
                     {"mapasync", KvSurvives::kProcessKill, true}},
                    &open_store,
                    nullptr,
                    &lmdb_adapter(),
                    &open_lmdb_values,
                    &lmdb_api};
  return make_kv_backend(kind, url);
}

}  // namespace causalcheck
