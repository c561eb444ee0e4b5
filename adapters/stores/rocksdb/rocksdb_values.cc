#include "adapters/stores/rocksdb/rocksdb_values.h"

#include <rocksdb/utilities/optimistic_transaction_db.h>
#include <rocksdb/utilities/transaction.h>
#include <rocksdb/write_batch.h>

#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/kv/level_reads.h"
#include "adapters/stores/rocksdb/rocksdb_options.h"
#include "harness/key_value_transactions.h"

namespace causalcheck {
namespace {

using Database = rocksdb::OptimisticTransactionDB;

Result<std::optional<Entry>> entry_of(const rocksdb::Status& status, std::string value) {
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return level_read_error("rocksdb", status);
  return Entry{std::move(value)};
}

Result<Ack> acknowledged(const rocksdb::Status& status) {
  if (status.ok()) return Ack{};
  return Error(ErrorCode::kConnectionLost, "rocksdb: " + status.ToString());
}

class RocksDbValues final : public KeyValueStore,
                            public ComparesAndSets,
                            public GetsMany,
                            public TransactsKeys {
 public:
  RocksDbValues(std::unique_ptr<Database> db, RocksDbWrite write)
      : db_(std::move(db)), write_(write_options_of(write)) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    return acknowledged(db_->Put(write_, rocksdb_slice(key), rocksdb_slice(value)));
  }

  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    std::string value;
    const rocksdb::Status status = db_->Get({}, rocksdb_slice(key), &value);
    return entry_of(status, std::move(value));
  }

  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    return acknowledged(db_->Delete(write_, rocksdb_slice(key)));
  }

  // Optimistic transactions and deletes of ranges do not go together.
  Result<void> forget(std::string_view prefix) override {
    rocksdb::WriteBatch batch;
    rocksdb::ReadOptions ordered;
    ordered.total_order_seek = true;
    std::string end(prefix);
    ++end.back();
    const Result<void> listed =
        level_remove("rocksdb", *db_, ordered, rocksdb_slice(prefix), rocksdb_slice(end), batch);
    if (listed.has_error()) return listed;
    const Result<Ack> done = acknowledged(db_->Write(write_, &batch));
    if (done.has_error()) return done.error();
    return {};
  }

  Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                              const std::string_view* value, Runtime& runtime, Time) override {
    const std::unique_ptr<rocksdb::Transaction> change(db_->BeginTransaction(write_));
    std::string found;
    const rocksdb::Status read = change->GetForUpdate({}, rocksdb_slice(key), &found);
    if (!read.ok() && !read.IsNotFound()) return called_off(read);
    if (read.ok() != (expected != nullptr) || (read.ok() && found != expected->payload)) {
      return Error(ErrorCode::kRejected, "the key holds something else");
    }
    // Whoever changes the key now makes the commit fail.
    runtime.yield();
    const rocksdb::Status set = value == nullptr
                                    ? change->Delete(rocksdb_slice(key))
                                    : change->Put(rocksdb_slice(key), rocksdb_slice(*value));
    if (!set.ok()) return called_off(set);
    return commit(*change);
  }

  Result<std::vector<std::optional<Entry>>> get_all(const std::vector<std::string_view>& keys,
                                                    Runtime&, Time) override {
    std::vector<rocksdb::Slice> wanted;
    for (const std::string_view key : keys) wanted.push_back(rocksdb_slice(key));
    std::vector<std::string> values;
    const std::vector<rocksdb::Status> all = db_->MultiGet({}, wanted, &values);
    std::vector<std::optional<Entry>> found;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      Result<std::optional<Entry>> one = entry_of(all[i], std::move(values[i]));
      if (one.has_error()) return std::move(one).error();
      found.push_back(*std::move(one));
    }
    return found;
  }

  Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps, Runtime& runtime,
                                           Time) override {
    const bool writes = !only_reads(steps);
    rocksdb::OptimisticTransactionOptions options;
    options.set_snapshot = true;
    const std::unique_ptr<rocksdb::Transaction> change(db_->BeginTransaction(write_, options));
    rocksdb::ReadOptions now;
    now.snapshot = change->GetSnapshot();
    std::vector<StepAnswer> answers;
    for (const KeyStep& step : steps) {
      if (!answers.empty()) runtime.yield();
      StepAnswer& answer = answers.emplace_back();
      const rocksdb::Slice key = rocksdb_slice(step.key);
      if (step.does == KeyStep::Does::kGet) {
        std::string value;
        // Whoever changes what a writer has read makes its commit fail.
        const rocksdb::Status status =
            writes ? change->GetForUpdate(now, key, &value) : change->Get(now, key, &value);
        Result<std::optional<Entry>> found = entry_of(status, std::move(value));
        if (found.has_error()) return writes ? called_off(status) : std::move(found).error();
        answer.entry = *std::move(found);
        continue;
      }
      const rocksdb::Status set = step.does == KeyStep::Does::kPut
                                      ? change->PutUntracked(key, rocksdb_slice(step.value))
                                      : change->DeleteUntracked(key);
      if (!set.ok()) return called_off(set);
    }
    if (!writes) return answers;
    const Result<Ack> done = commit(*change);
    if (done.has_error()) return done.error();
    return answers;
  }

 private:
  /// Errors: kRejected when somebody changed what was read for it.
  static Result<Ack> commit(rocksdb::Transaction& change) {
    const rocksdb::Status done = change.Commit();
    return done.IsBusy() || done.IsTryAgain() ? called_off(done) : acknowledged(done);
  }

  static Error called_off(const rocksdb::Status& status) {
    return Error(ErrorCode::kRejected, "rocksdb: " + status.ToString());
  }

  const std::unique_ptr<Database> db_;
  const rocksdb::WriteOptions write_;
};

}  // namespace

Result<std::unique_ptr<KeyValueStore>> open_rocksdb_values(const std::string& folder,
                                                           std::size_t index) {
  const auto write = static_cast<RocksDbWrite>(index);
  const Result<rocksdb::Options> options = options_to_open(folder, write);
  if (options.has_error()) return options.error();
  rocksdb::OptimisticTransactionDBOptions transactions;
  // RocksDB makes a million of them, which takes longer than a run.
  transactions.occ_lock_buckets = 1024;
  Database* db = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  const rocksdb::Status status =
      Database::Open(*options, transactions, folder,
                     {{rocksdb::kDefaultColumnFamilyName, *options}}, &families, &db);
  if (!status.ok()) return cannot_open(folder, status);
  std::unique_ptr<Database> opened(db);
  // The database has a hold on it of its own.
  if (const rocksdb::Status let_go = db->DestroyColumnFamilyHandle(families.at(0)); !let_go.ok()) {
    return cannot_open(folder, let_go);
  }
  return std::unique_ptr<KeyValueStore>(std::make_unique<RocksDbValues>(std::move(opened), write));
}

}  // namespace causalcheck
