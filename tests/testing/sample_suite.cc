// A suite as a user would write it, of backends right and wrong; gtest_macro_test runs it.
#include <cstdlib>
#include <map>
#include <string>

#include "harness/testing/gtest.h"
#include "harness/testing/rapidcheck.h"
#include "tests/scripted_store.h"
#include "tests/toy_backend.h"

namespace causalcheck {
namespace {

std::unique_ptr<Backend> make_right() { return std::make_unique<ToyBackend>(); }

std::unique_ptr<Backend> make_lagging() {
  auto toy = std::make_unique<ToyBackend>();
  toy->lag = [](std::uint64_t read) { return read > 8 && read % 2 == 0 ? 1U : 0U; };
  return toy;
}

/// Takes its process with it in the third run.
std::unique_ptr<Backend> make_deadly() {
  auto toy = std::make_unique<ToyBackend>();
  toy->refuse_commit = [b = toy.get()](std::uint64_t) -> std::optional<Error> {
    if (b->resets.size() > 3) std::_Exit(42);
    return std::nullopt;
  };
  return toy;
}

/// Lags as make_lagging does, unless SAMPLE_REPAIRED is set. If that says "unsteady", no two runs
/// in a row are the same.
std::unique_ptr<Backend> make_repairable() {
  const char* const repaired = std::getenv("SAMPLE_REPAIRED");
  if (repaired == nullptr) return make_lagging();
  auto toy = std::make_unique<ToyBackend>();
  if (std::string_view(repaired) != "unsteady") return toy;
  toy->refuse_commit = [b = toy.get()](std::uint64_t number) -> std::optional<Error> {
    if (number != 1 || b->resets.size() % 2 == 0) return std::nullopt;
    return Error(ErrorCode::kDeadline, "busy");
  };
  return toy;
}

Result<std::unique_ptr<Backend>> make_none() {
  return Error(ErrorCode::kUnavailable, "nobody listens there");
}

std::unique_ptr<ObjectStore> make_store() { return std::make_unique<ScriptedStore>(); }

/// Acknowledges and stores nothing.
std::unique_ptr<ObjectStore> make_forgetful() {
  auto store = std::make_unique<ScriptedStore>();
  store->on_create = [](std::string_view, std::string_view) -> std::optional<Result<Created>> {
    return Result<Created>(Created::kCreated);
  };
  return store;
}

/// Keeps `keys_max` keys and `bytes_max` bytes of each value, and says nothing of the rest.
class SmallStore final : public KeyValueStore {
 public:
  SmallStore(std::size_t keys_max, std::size_t bytes_max)
      : keys_max_(keys_max), bytes_max_(bytes_max) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    values_[std::string(key)] = value.substr(0, bytes_max_);
    if (values_.size() > keys_max_) values_.erase(values_.begin());
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    const auto found = values_.find(std::string(key));
    return found == values_.end() ? std::optional<Entry>() : Entry{found->second};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    values_.erase(std::string(key));
    return Ack{};
  }
  Result<void> forget(std::string_view) override {
    values_.clear();
    return {};
  }

 private:
  std::size_t keys_max_;
  std::size_t bytes_max_;
  std::map<std::string, std::string> values_{};
};

std::unique_ptr<KeyValueStore> make_roomy() { return std::make_unique<SmallStore>(64, 1 << 20); }
std::unique_ptr<KeyValueStore> make_truncating() { return std::make_unique<SmallStore>(64, 65535); }
std::unique_ptr<KeyValueStore> make_evicting() { return std::make_unique<SmallStore>(8, 1 << 20); }

CAUSALCHECK_TEST(SampleKeys, RoomyHolds, make_roomy, {});
CAUSALCHECK_TEST(SampleKeys, TruncatingBreaks, make_truncating, {.shrink_time = {}});
CAUSALCHECK_TEST(SampleKeys, TruncatingHoldsWithoutSizes, make_truncating, {.vary = "keys,values"});
CAUSALCHECK_TEST(SampleKeys, EvictingBreaks, make_evicting, {.shrink_time = {}});
CAUSALCHECK_TEST(SampleKeys, EvictingHoldsOnOneKey, make_evicting, {.topics = 1});
CAUSALCHECK_TEST(SampleKeys, EvictingHoldsAsACache, make_evicting,
                 {.settings = {.keeps = Keeps::kCache}});

CAUSALCHECK_CONFORMANCE(SampleConformance, StoreConforms, make_store);
CAUSALCHECK_CONFORMANCE(SampleConformance, ForgetfulFails, make_forgetful);
CAUSALCHECK_TEST(Sample, RightHolds, make_right, {});
CAUSALCHECK_TEST(Sample, LaggingBreaks, make_lagging, {.events = 40, .runs = 20});
CAUSALCHECK_TEST(Sample, StoreHolds, [] { return std::make_unique<ScriptedStore>(); },
                 {.clients = 2, .runs = 20});
CAUSALCHECK_TEST(Sample, StoreHoldsUnderLightFaults, make_store, {.runs = 30, .faults = "light"});
CAUSALCHECK_TEST(Sample, DeadlyDies, make_deadly, {.seed = 5, .runs = 50});
CAUSALCHECK_TEST(Sample, TooShortIsUnknown, make_right, {.events = 1, .runs = 1});
CAUSALCHECK_TEST(Sample, Repairable, make_repairable, {.events = 40, .shrink_time = {}});
CAUSALCHECK_TEST(Sample, ClaimIsNotChecked, make_right,
                 {.runs = 5, .settings = {.claims = GuaranteeSet{Guarantee::kNoLostUpdates}}});
CAUSALCHECK_TEST(Sample, NoneIsNoVerdict, make_none, {});

CAUSALCHECK_PROPERTY(SampleProperty, RightNeverBreaks, (const Plan& plan)) {
  RC_ASSERT(run_plan(make_right, plan).report.verdict != Verdict::kBreaks);
}

CAUSALCHECK_PROPERTY(SampleProperty, LaggingBreaks, (const Plan& plan)) {
  const PlanRun run = run_plan(make_lagging, plan);
  RC_LOG() << run.text;
  RC_ASSERT(!run.breaks(Guarantee::kReadYourWrites));
}

}  // namespace
}  // namespace causalcheck
