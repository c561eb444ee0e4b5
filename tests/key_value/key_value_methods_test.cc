#include "harness/key_value_methods.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/run/run.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/variety.h"

namespace causalcheck {
namespace {

/// Offers `method` alone, and with `has_bug` gets it wrong.
class OneMethodStore final : public KeyValueStore,
                             public ListsKeys,
                             public SubscribesToKeys,
                             public ExpiresKeys,
                             public Maintains,
                             public Reopens,
                             public LimitsMethods {
 public:
  OneMethodStore(Method method, bool has_bug) : method_(method), has_bug_(has_bug) {}

  [[nodiscard]] bool allows(Method method) const override { return method == method_; }

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    const std::string name(key);
    values_[name] = value;
    first_.try_emplace(name, value);
    if (!has_bug_) ends_.erase(name);
    for (const Handler& handler : handlers_[name]) handler(Entry{std::string(value)});
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time) override {
    const std::string name(key);
    const bool has_expired = ends_.contains(name) && ends_[name] <= runtime.now();
    if (has_expired || !values_.contains(name)) return std::optional<Entry>();
    return std::optional(Entry{values_[name]});
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    values_.erase(std::string(key));
    for (const Handler& handler : handlers_[std::string(key)]) {
      if (!has_bug_) handler(std::nullopt);
    }
    return Ack{};
  }
  Result<void> forget(std::string_view) override {
    values_ = first_ = {};
    ends_.clear();
    handlers_.clear();
    return {};
  }

  Result<std::vector<ListedKey>> list(std::string_view, Runtime&, Time) override {
    std::vector<ListedKey> keys;
    for (const auto& [key, value] : has_bug_ ? first_ : values_) {
      keys.push_back({key, keys.size() % 2 == 0 ? std::optional(Entry{value}) : std::nullopt});
    }
    return keys;
  }
  Result<void> subscribe(std::string_view key, Handler handler, Runtime&, Time) override {
    handlers_[std::string(key)].push_back(std::move(handler));
    return {};
  }
  Result<Ack> put_expiring(std::string_view key, std::string_view value,
                           std::chrono::milliseconds ttl, Runtime& runtime,
                           Time deadline) override {
    Result<Ack> answer = put(key, value, runtime, deadline);
    ends_[std::string(key)] = runtime.now() + ttl;
    return answer;
  }
  Result<void> maintain(Runtime& runtime, Time) override {
    const std::map<std::string, std::string> copy = values_;
    runtime.yield();
    if (has_bug_) values_ = copy;
    return {};
  }
  // Whoever called meanwhile would find nothing.
  Result<void> reopen(Runtime& runtime, Time) override {
    const std::map<std::string, std::string> saved = std::exchange(values_, {});
    runtime.sleep_until(runtime.now() + std::chrono::milliseconds(1));
    values_ = has_bug_ ? first_ : saved;
    return {};
  }

 private:
  const Method method_;
  const bool has_bug_;
  std::map<std::string, std::string> values_{};
  std::map<std::string, std::string> first_{};
  std::map<std::string, Time> ends_{};
  std::map<std::string, std::vector<Handler>> handlers_{};
};

class OptionalMethod : public testing::TestWithParam<Method> {
 protected:
  static Plan plan_of(std::uint64_t seed) {
    PlanOptions options;
    options.events = 60;
    options.topics = 3;
    options.variety = Variety{.converges = true};
    return draw_plan(options, seed);
  }
};

TEST_P(OptionalMethod, ACorrectStoreHolds) {
  KeyValueBackend backend(std::make_unique<OneMethodStore>(GetParam(), false));
  Runner runner(backend);
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const RunResult result = runner.run(plan_of(seed));
    ASSERT_FALSE(result.failure) << result.failure->text;
    ASSERT_NE(result.report.verdict, Verdict::kBreaks) << "seed " << seed;
  }
}

TEST_P(OptionalMethod, ItsBugIsFoundAndTheSavedPlanRepeatsIt) {
  KeyValueBackend backend(std::make_unique<OneMethodStore>(GetParam(), true));
  Runner runner(backend);
  std::uint64_t seed = 1;
  while (runner.run(plan_of(seed)).report.verdict != Verdict::kBreaks) ASSERT_LT(++seed, 300U);
  const History recorded = runner.history();
  const Attempt<LoadedPlan> saved = parse_plan(plan_to_json(runner.explicit_plan(plan_of(seed))));
  ASSERT_TRUE(saved) << saved.error().text;
  EXPECT_EQ(runner.run(saved->plan).report.verdict, Verdict::kBreaks);
  EXPECT_EQ(runner.history(), recorded);
}

INSTANTIATE_TEST_SUITE_P(Each, OptionalMethod,
                         testing::Values(Method::kList, Method::kSubscribe, Method::kExpiry,
                                         Method::kMaintain, Method::kReopen));

/// A get that meets an expired value starts to remove it, and that ends just after the next call.
/// With `has_bug` it removes whatever the key has by then.
class RemovesInTheBackground final : public KeyValueStore, public ExpiresKeys {
 public:
  explicit RemovesInTheBackground(bool has_bug) : has_bug_(has_bug) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                  Time deadline) override {
    return put_expiring(key, value, std::chrono::hours(24), runtime, deadline);
  }
  Result<Ack> put_expiring(std::string_view key, std::string_view value,
                           std::chrono::milliseconds ttl, Runtime& runtime, Time) override {
    rows_[std::string(key)] = {std::string(value), runtime.now() + ttl};
    finish_removal(runtime.now());
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time) override {
    finish_removal(runtime.now());
    const auto row = rows_.find(std::string(key));
    if (row == rows_.end()) return std::optional<Entry>();
    if (runtime.now() < row->second.end) return std::optional(Entry{row->second.value});
    removing_ = row->first;
    return std::optional<Entry>();
  }
  Result<Ack> remove(std::string_view key, Runtime& runtime, Time) override {
    rows_.erase(std::string(key));
    finish_removal(runtime.now());
    return Ack{};
  }
  Result<void> forget(std::string_view) override {
    rows_.clear();
    removing_.clear();
    return {};
  }

 private:
  struct Row {
    std::string value;
    Time end;
  };

  void finish_removal(Time now) {
    const auto row = rows_.find(std::exchange(removing_, {}));
    if (row != rows_.end() && (has_bug_ || row->second.end <= now)) rows_.erase(row);
  }

  const bool has_bug_;
  std::map<std::string, Row> rows_{};
  std::string removing_{};
};

TEST(Expiry, VariedRunsOftenPutAKeyRightAfterItExpired) {
  PlanOptions options;
  options.variety = parse_variety("keys,bursts").value();
  const auto broken_runs = [&](bool has_bug) {
    KeyValueBackend backend(std::make_unique<RemovesInTheBackground>(has_bug));
    Runner runner(backend);
    int broken = 0;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
      const RunResult result = runner.run(draw_plan(options, seed));
      EXPECT_FALSE(result.failure) << result.failure->text;
      if (result.report.verdict == Verdict::kBreaks) ++broken;
    }
    return broken;
  };
  EXPECT_GE(broken_runs(true), 10) << "one run in 50 at least";
  EXPECT_EQ(broken_runs(false), 0);
}

}  // namespace
}  // namespace causalcheck
