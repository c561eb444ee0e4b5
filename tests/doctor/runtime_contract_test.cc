// What harness/store/runtime.h promises a backend, wherever the product calls one: in the
// conformance kit, while it fuzzes, shrinks and replays.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "adapters/stores/memory/memory_store.h"
#include "harness/campaign/campaign.h"
#include "harness/doctor/doctor.h"
#include "harness/run/run.h"
#include "harness/store/object_log/object_log.h"
#include "harness/store/runtime.h"

namespace causalcheck {
namespace {

/// What a store saw of the clock, run by run.
class ClockNotes {
 public:
  void look(std::string_view key, Runtime& runtime) {
    const std::lock_guard lock(mutex_);
    const Time now = runtime.now();
    const std::string run(key.substr(0, key.find('/')));
    const auto [last, is_first] = last_.try_emplace(run, now);
    if (is_first) latest_start_ = std::max(latest_start_, now);
    if (now < last->second) ++steps_back_;
    last->second = now;
  }
  [[nodiscard]] std::size_t runs() const { return last_.size(); }
  [[nodiscard]] std::uint64_t steps_back() const { return steps_back_; }
  [[nodiscard]] Time latest_start() const { return latest_start_; }

 private:
  std::mutex mutex_{};
  std::map<std::string, Time> last_{};
  std::uint64_t steps_back_ = 0;
  Time latest_start_{};
};

/// An object store that shows an object from the moment of its creation on, by the clock it is
/// given: right as long as that does not step back. One that `races` looks before it creates.
class ClockedStore final : public ObjectStore {
 public:
  ClockedStore(std::shared_ptr<ClockNotes> notes, Execution execution, bool races)
      : notes_(std::move(notes)), races_(races), store_(execution) {}

  Result<Created> create_if_absent(std::string_view key, std::string_view content, Runtime& runtime,
                                   Time deadline) override {
    notes_->look(key, runtime);
    if (races_ && !store_.get(key, runtime, deadline)->has_value()) {
      runtime.yield();
      static_cast<void>(store_.create_if_absent(key, content, runtime, deadline).value());
      return Created::kCreated;
    }
    const Result<Created> created = store_.create_if_absent(key, content, runtime, deadline);
    const std::lock_guard lock(mutex_);
    if (*created == Created::kCreated) created_.emplace(key, runtime.now());
    return created;
  }
  Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                         Time deadline) override {
    notes_->look(key, runtime);
    const std::lock_guard lock(mutex_);
    const auto found = created_.find(key);
    if (found != created_.end() && runtime.now() < found->second) {
      return std::optional<std::string>();
    }
    return store_.get(key, runtime, deadline);
  }
  Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                        Time deadline) override {
    notes_->look(prefix, runtime);
    return store_.list(prefix, runtime, deadline);
  }
  Result<void> forget(std::string_view prefix) override { return store_.forget(prefix); }

 private:
  const std::shared_ptr<ClockNotes> notes_;
  const bool races_;
  MemoryStore store_;
  std::mutex mutex_{};
  std::map<std::string, Time, std::less<>> created_{};
};

MakeBackend clocked(const std::shared_ptr<ClockNotes>& notes, Execution execution, bool races) {
  return [=]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(
        std::make_unique<ObjectLog>(std::make_unique<ClockedStore>(notes, execution, races),
                                    ObjectLogOptions{Reads::kLatest, execution}));
  };
}

class RuntimeContract : public testing::TestWithParam<Execution> {
 protected:
  void expect_kept(std::size_t runs) {
    EXPECT_GE(notes_->runs(), runs);
    EXPECT_EQ(notes_->steps_back(), 0U);
    if (GetParam() == Execution::kThreads) return;
    EXPECT_LT(notes_->latest_start(), std::chrono::milliseconds(10)) << "a run begins at 0";
  }
  std::shared_ptr<ClockNotes> notes_ = std::make_shared<ClockNotes>();
};

TEST_P(RuntimeContract, HoldsInTheConformanceKit) {
  for (const DoctorCheck& check : doctor_checks()) {
    const CheckResult result = run_check(check, clocked(notes_, GetParam(), false));
    EXPECT_NE(result.outcome, CheckOutcome::kFailed) << check.name << ": " << result.came;
  }
  expect_kept(doctor_checks().size());
}

TEST_P(RuntimeContract, HoldsInFuzzShrinkAndReplay) {
  CampaignOptions options;
  options.plan.backend = "clocked";
  options.plan.events = 40;
  options.make_backend = clocked(notes_, GetParam(), true);
  options.runs = 200;
  options.shrink = ShrinkOptions{};
  options.shrink->time = std::chrono::seconds(1);
  const CampaignResult result = run_campaign(options);
  ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
  // Threads may not meet where fibers are made to.
  if (GetParam() == Execution::kDeterministic) {
    ASSERT_FALSE(result.found.empty());
  }
  if (!result.found.empty()) {
    const FoundViolation& found = result.found.front();
    Runner runner(*clocked(notes_, GetParam(), true)(), {});
    const RunResult again = found.plan_run ? runner.replay(found.plan, found.plan_run->history)
                                           : runner.run(found.plan);
    EXPECT_FALSE(again.failure.has_value());
  }
  expect_kept(1);
}

INSTANTIATE_TEST_SUITE_P(Executions, RuntimeContract,
                         testing::Values(Execution::kDeterministic, Execution::kThreads),
                         [](const testing::TestParamInfo<Execution>& test) {
                           return test.param == Execution::kThreads ? "Threads" : "Fibers";
                         });

}  // namespace
}  // namespace causalcheck
