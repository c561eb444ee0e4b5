#include "harness/store/table/plain_store.h"

#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/store_upkeep.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

class PlainTableStore : public KeyValueStore {
 public:
  PlainTableStore(OpenApiStore& store, bool removes_keys)
      : store_(store), removes_keys_(removes_keys) {}
  ~PlainTableStore() override {
    for (const std::string& key : written_) static_cast<void>(call(ApiVerb::kDelete, {key}));
  }
  PlainTableStore(const PlainTableStore&) = delete;
  PlainTableStore& operator=(const PlainTableStore&) = delete;

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    if (!is_utf8(value)) return Error(ErrorCode::kRejected, "the values of a table are text");
    if (removes_keys_) {
      const std::lock_guard lock(mutex_);
      written_.emplace(key);
    }
    return acknowledged(call(ApiVerb::kPut, {std::string(key), std::string(value)}));
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    const Result<Datum> found = call(ApiVerb::kGet, {std::string(key)});
    if (found.has_error()) return found.error();
    if (found->is_null()) return std::nullopt;
    return Entry{found->is_text() ? found->text() : found->json()};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    return acknowledged(call(ApiVerb::kDelete, {std::string(key)}));
  }
  // Each run has a new store.
  Result<void> forget(std::string_view) override { return {}; }

 protected:
  Result<Datum> call(ApiVerb verb, std::vector<Datum> arguments) {
    ApiReply reply = store_.call({verb, {}, Datum::of_list(std::move(arguments))});
    if (reply.is_ok()) return std::move(reply.result);
    Error error(reply.is_unknown() ? ErrorCode::kConnectionLost : ErrorCode::kRejected,
                scrub_secrets(reply.result.text()));
    error.facts = reply.facts;
    return error;
  }

 private:
  static Result<Ack> acknowledged(const Result<Datum>& done) {
    return done.has_error() ? Result<Ack>(done.error()) : Ack{};
  }

  OpenApiStore& store_;
  const bool removes_keys_;
  std::mutex mutex_{};  // guards `written_`
  std::set<std::string> written_{};
};

class MaintainedTableStore final : public PlainTableStore, public Maintains {
 public:
  using PlainTableStore::PlainTableStore;
  Result<void> maintain(Runtime&, Time) override {
    const Result<Datum> done = call(ApiVerb::kMaintain, {});
    return done.has_error() ? Result<void>(done.error()) : Result<void>();
  }
};

}  // namespace

bool takes_cascade(const ApiTable& table) {
  const ContractTerms contract(table.contract);
  const auto has = [&table](ApiVerb verb) { return function_for(table.verbs, {verb}) != nullptr; };
  return has(ApiVerb::kPut) && has(ApiVerb::kGet) && has(ApiVerb::kDelete) &&
         !contract.has_number_keys && contract.values != ValueType::kNumber &&
         contract.values != ValueType::kBytes && !contract.stores_null && contract.ttl_ms == 0 &&
         !contract.capacity && !contract.says_it_evicts.value_or(false) && !contract.needs_sync;
}

std::unique_ptr<KeyValueStore> plain_store_of(OpenApiStore& store, bool removes_keys) {
  if (function_for(store.table().verbs, {ApiVerb::kMaintain}) == nullptr) {
    return std::make_unique<PlainTableStore>(store, removes_keys);
  }
  return std::make_unique<MaintainedTableStore>(store, removes_keys);
}

}  // namespace causalcheck
