#include "adapters/stores/lmdb/lmdb_values.h"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/lmdb/lmdb_environment.h"
#include "harness/key_value_transactions.h"

namespace causalcheck {
namespace {

class LmdbValues final : public KeyValueStore,
                         public ComparesAndSets,
                         public GetsMany,
                         public TransactsKeys {
 public:
  explicit LmdbValues(std::unique_ptr<LmdbEnvironment> lmdb) : lmdb_(std::move(lmdb)) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    LmdbTransaction txn(lmdb_->env(), 0);
    return change(txn, key, &value);
  }

  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time deadline) override {
    Result<std::vector<std::optional<Entry>>> found = get_all({key}, runtime, deadline);
    if (found.has_error()) return std::move(found).error();
    return std::move(found->front());
  }

  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    LmdbTransaction txn(lmdb_->env(), 0);
    return change(txn, key, nullptr);
  }

  Result<void> forget(std::string_view prefix) override {
    std::string end(prefix);
    ++end.back();  // it is a '/'
    return lmdb_->remove(prefix, end);
  }

  Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                              const std::string_view* value, Runtime&, Time) override {
    LmdbTransaction txn(lmdb_->env(), 0);
    if (txn.code() != MDB_SUCCESS) return lmdb_refused(txn.code());
    const Result<std::optional<std::string>> found = lmdb_->look_up(txn.get(), key);
    if (found.has_error()) return Error(ErrorCode::kRejected, found.error().text);
    if (found->has_value() != (expected != nullptr) || (*found && **found != expected->payload)) {
      return Error(ErrorCode::kRejected, "the key holds something else");
    }
    return change(txn, key, value);
  }

  Result<std::vector<std::optional<Entry>>> get_all(const std::vector<std::string_view>& keys,
                                                    Runtime&, Time) override {
    const LmdbTransaction txn(lmdb_->env(), MDB_RDONLY);
    if (txn.code() != MDB_SUCCESS) return lmdb_read_error(txn.code());
    std::vector<std::optional<Entry>> found;
    for (const std::string_view key : keys) {
      Result<std::optional<std::string>> value = lmdb_->look_up(txn.get(), key);
      if (value.has_error()) return std::move(value).error();
      std::optional<Entry>& entry = found.emplace_back();
      if (*value) entry.emplace(Entry{**std::move(value)});
    }
    return found;
  }

  Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps, Runtime& runtime,
                                           Time) override {
    const bool writes = !only_reads(steps);
    LmdbTransaction txn(lmdb_->env(), writes ? 0 : MDB_RDONLY);
    if (txn.code() != MDB_SUCCESS) return lmdb_refused(txn.code());
    std::vector<StepAnswer> answers;
    for (const KeyStep& step : steps) {
      // Who writes keeps all other writers waiting, and they may be fibers of this thread.
      if (!writes && !answers.empty()) runtime.yield();
      StepAnswer& answer = answers.emplace_back();
      if (step.does == KeyStep::Does::kGet) {
        Result<std::optional<std::string>> value = lmdb_->look_up(txn.get(), step.key);
        if (value.has_error()) {
          return writes ? Error(ErrorCode::kRejected, value.error().text) : value.error();
        }
        if (*value) answer.entry.emplace(Entry{**std::move(value)});
        continue;
      }
      const bool puts = step.does == KeyStep::Does::kPut;
      const Result<void> done = write(txn, step.key, puts ? &step.value : nullptr);
      if (done.has_error()) return done.error();
    }
    if (!writes) return answers;
    const Result<void> done = txn.commit();
    if (done.has_error()) return done.error();
    return answers;
  }

 private:
  /// Puts `value`, or removes what is there.
  [[nodiscard]] Result<void> write(LmdbTransaction& txn, std::string_view key,
                                   const std::string_view* value) {
    MDB_val at = lmdb_value(key);
    int code = MDB_SUCCESS;
    if (value == nullptr) {
      code = mdb_del(txn.get(), lmdb_->dbi(), &at, nullptr);
    } else {
      MDB_val bytes = lmdb_value(*value);
      code = mdb_put(txn.get(), lmdb_->dbi(), &at, &bytes, 0);
    }
    if (code != MDB_SUCCESS && code != MDB_NOTFOUND) return lmdb_refused(code);
    return {};
  }

  /// The same, and commits.
  [[nodiscard]] Result<Ack> change(LmdbTransaction& txn, std::string_view key,
                                   const std::string_view* value) {
    if (txn.code() != MDB_SUCCESS) return lmdb_refused(txn.code());
    if (const Result<void> set = write(txn, key, value); set.has_error()) return set.error();
    const Result<void> done = txn.commit();
    if (done.has_error()) return done.error();
    return Ack{};
  }

  const std::unique_ptr<LmdbEnvironment> lmdb_;
};

}  // namespace

Result<std::unique_ptr<KeyValueStore>> open_lmdb_values(const std::string& folder,
                                                        std::size_t index) {
  Result<std::unique_ptr<LmdbEnvironment>> lmdb = LmdbEnvironment::open(folder, index);
  if (lmdb.has_error()) return std::move(lmdb).error();
  return std::unique_ptr<KeyValueStore>(std::make_unique<LmdbValues>(*std::move(lmdb)));
}

}  // namespace causalcheck
