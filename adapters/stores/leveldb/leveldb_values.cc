#include "adapters/stores/leveldb/leveldb_values.h"

#include <leveldb/write_batch.h>

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/kv/level_reads.h"
#include "adapters/stores/leveldb/leveldb_database.h"
#include "harness/key_value_transactions.h"

namespace causalcheck {
namespace {

Result<Ack> acknowledged(const leveldb::Status& status) {
  if (status.ok()) return Ack{};
  return Error(ErrorCode::kConnectionLost, "leveldb: " + status.ToString());
}

/// What all reads with it see: one moment of the database.
class Snapshot {
 public:
  explicit Snapshot(leveldb::DB& db) : db_(db), at_(db.GetSnapshot()) {}
  ~Snapshot() { db_.ReleaseSnapshot(at_); }
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  [[nodiscard]] leveldb::ReadOptions of(leveldb::ReadOptions read) const {
    read.snapshot = at_;
    return read;
  }

 private:
  leveldb::DB& db_;
  const leveldb::Snapshot* const at_;
};

class LevelDbValues final : public KeyValueStore, public GetsMany, public TransactsKeys {
 public:
  LevelDbValues(std::unique_ptr<leveldb::DB> db, bool sync) : db_(std::move(db)) {
    write_.sync = sync;
    read_.verify_checksums = true;
  }

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    return acknowledged(db_->Put(write_, leveldb_slice(key), leveldb_slice(value)));
  }

  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    return read(key, read_);
  }

  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    return acknowledged(db_->Delete(write_, leveldb_slice(key)));
  }

  Result<void> forget(std::string_view prefix) override {
    leveldb::WriteBatch batch;
    std::string end(prefix);
    ++end.back();
    const Result<void> listed =
        level_remove("leveldb", *db_, read_, leveldb_slice(prefix), leveldb_slice(end), batch);
    if (listed.has_error()) return listed;
    const Result<Ack> done = acknowledged(db_->Write(write_, &batch));
    if (done.has_error()) return done.error();
    return {};
  }

  Result<std::vector<std::optional<Entry>>> get_all(const std::vector<std::string_view>& keys,
                                                    Runtime&, Time) override {
    const Snapshot now(*db_);
    std::vector<std::optional<Entry>> found;
    for (const std::string_view key : keys) {
      Result<std::optional<Entry>> one = read(key, now.of(read_));
      if (one.has_error()) return std::move(one).error();
      found.push_back(*std::move(one));
    }
    return found;
  }

  // A batch cannot read, and nothing tells whether what was read before it still holds.
  [[nodiscard]] TransactionKinds kinds() const override { return {true, true, false}; }

  Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps, Runtime& runtime,
                                           Time) override {
    return only_reads(steps) ? read_all(steps, runtime) : write_all(steps);
  }

 private:
  Result<std::vector<StepAnswer>> read_all(const std::vector<KeyStep>& steps, Runtime& runtime) {
    const Snapshot now(*db_);
    std::vector<StepAnswer> answers;
    for (const KeyStep& step : steps) {
      if (!answers.empty()) runtime.yield();
      Result<std::optional<Entry>> found = read(step.key, now.of(read_));
      if (found.has_error()) return std::move(found).error();
      answers.push_back({*std::move(found), {}});
    }
    return answers;
  }

  Result<std::vector<StepAnswer>> write_all(const std::vector<KeyStep>& steps) {
    leveldb::WriteBatch batch;
    for (const KeyStep& step : steps) {
      const leveldb::Slice key = leveldb_slice(step.key);
      if (step.does == KeyStep::Does::kGet) {
        return Error(ErrorCode::kRejected, "leveldb: no transaction of it reads and writes");
      }
      if (step.does == KeyStep::Does::kPut) batch.Put(key, leveldb_slice(step.value));
      if (step.does == KeyStep::Does::kRemove) batch.Delete(key);
    }
    const Result<Ack> done = acknowledged(db_->Write(write_, &batch));
    if (done.has_error()) return done.error();
    return std::vector<StepAnswer>(steps.size());
  }

  Result<std::optional<Entry>> read(std::string_view key, const leveldb::ReadOptions& options) {
    Result<std::optional<std::string>> value =
        level_get("leveldb", *db_, options, leveldb_slice(key));
    if (value.has_error()) return std::move(value).error();
    if (!value->has_value()) return std::nullopt;
    return Entry{**std::move(value)};
  }

  const std::unique_ptr<leveldb::DB> db_;
  leveldb::WriteOptions write_{};
  leveldb::ReadOptions read_{};
};

}  // namespace

Result<std::unique_ptr<KeyValueStore>> open_leveldb_values(const std::string& folder,
                                                           std::size_t index) {
  Result<std::unique_ptr<leveldb::DB>> db = open_leveldb(folder);
  if (db.has_error()) return std::move(db).error();
  return std::unique_ptr<KeyValueStore>(
      std::make_unique<LevelDbValues>(*std::move(db), index == 1));
}

}  // namespace causalcheck
