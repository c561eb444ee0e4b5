// What keeps a campaign from `holds` although nothing broke: stores that fail, each with a control.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "harness/campaign/campaign.h"
#include "harness/faults/fault_powers.h"
#include "harness/report/summary/summary_text.h"
#include "harness/store/key_value/key_value_backend.h"
#include "tests/toy_backend.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

/// What a FailingStore knows when it is asked whether a call fails.
struct Moment {
  CallType type = CallType::kRead;
  std::uint64_t number = 0;  // among the calls of this type, over all runs, from 1
  bool crashed = false;      // in this run
  Time since_crash{};
  std::uint64_t calls_since_crash = 0;
  bool written_since_crash = false;
};
using Failing = std::function<std::optional<Error>(const Moment&)>;

/// A correct map whose calls fail, without any effect, when `failing` says so.
class FailingStore final : public KeyValueStore, public ComparesAndSets {
 public:
  explicit FailingStore(Failing failing, bool yields)
      : failing_(std::move(failing)), yields_(yields) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime, Time) override {
    return write(CallType::kWrite, key, &value, runtime);
  }
  Result<Ack> remove(std::string_view key, Runtime& runtime, Time) override {
    return write(CallType::kDelete, key, nullptr, runtime);
  }
  Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                              const std::string_view* value, Runtime& runtime, Time) override {
    return write(CallType::kCompareAndSet, key, value, runtime, expected);
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time deadline) override {
    if (yields_) runtime.yield();
    const std::lock_guard lock(mutex_);
    const bool is_final_read = deadline == Time::max();
    if (auto error = is_final_read ? std::nullopt : ask(CallType::kRead, runtime)) return *error;
    const auto found = values_.find(key);
    return found == values_.end() ? std::optional<Entry>() : Entry{found->second};
  }
  Result<void> forget(std::string_view) override {
    values_.clear();
    moment_ = {};
    return {};
  }
  void crash(Time now) {
    const std::lock_guard lock(mutex_);
    moment_ = {.crashed = true};
    crashed_at_ = now;
  }

 private:
  std::optional<Error> ask(CallType type, Runtime& runtime) {
    moment_.type = type;
    moment_.number = ++calls_[type];
    moment_.since_crash = runtime.now() - crashed_at_;
    ++moment_.calls_since_crash;
    return failing_(moment_);
  }

  Result<Ack> write(CallType type, std::string_view key, const std::string_view* value,
                    Runtime& runtime, const Entry* expected = nullptr) {
    const std::lock_guard lock(mutex_);
    if (auto error = ask(type, runtime)) return *error;
    const auto found = values_.find(key);
    const bool is_expected = found == values_.end()
                                 ? expected == nullptr
                                 : expected != nullptr && expected->payload == found->second;
    if (type == CallType::kCompareAndSet && !is_expected) {
      return Error(ErrorCode::kRejected, "another value is there");
    }
    if (found != values_.end()) values_.erase(found);
    if (value != nullptr) values_.emplace(key, *value);
    moment_.written_since_crash = true;
    return Ack{};
  }

  const Failing failing_;
  const bool yields_;
  std::mutex mutex_{};
  std::map<std::string, std::string, std::less<>> values_{};
  std::map<CallType, std::uint64_t> calls_{};
  Moment moment_{};
  Time crashed_at_{};
};

class CrashingKeys final : public KeyValueBackend, public Crashable {
 public:
  using KeyValueBackend::KeyValueBackend;
  Result<void> crash_and_restart(std::string_view, Runtime& runtime) override {
    static_cast<FailingStore&>(store()).crash(runtime.now());
    return {};
  }
};

/// Fails with "disk full" where `when` says so.
Failing fails(std::function<bool(const Moment&)> when, ErrorCode code = ErrorCode::kUnavailable) {
  return [when = std::move(when), code](const Moment& now) {
    return when(now) ? std::optional(Error(code, "disk full")) : std::nullopt;
  };
}

Failing never_fails() {
  return fails([](const Moment&) { return false; });
}

CampaignOptions campaign_on(const Failing& failing, Execution execution = Execution::kDeterministic,
                            bool yields = false) {
  CampaignOptions options;
  options.plan.backend = "failing";
  options.runs = 40;
  options.make_backend = [=]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<CrashingKeys>(
        std::make_unique<FailingStore>(failing, yields), KeyValueOptions{.execution = execution}));
  };
  return options;
}

/// "holds", or "unknown: " and the reason.
std::string gate_says(const CampaignOptions& options) {
  const CampaignResult result = run_campaign(options);
  if (result.failure) return "failure: " + result.failure->text;
  EXPECT_EQ(judge_campaign(result.summary), result.verdict);
  return std::string(to_string(result.verdict.verdict)) +
         (result.verdict.why.empty() ? "" : ": " + result.verdict.why);
}

/// On threads, because a store that counts its calls over all runs does not repeat a run.
CampaignOptions counting_campaign(const Failing& failing) {
  CampaignOptions options = campaign_on(failing, Execution::kThreads);
  options.runs = 15;
  return options;
}

TEST(Gate, PassesAStoreThatWorksAndRefusesSomeConditions) {
  const CampaignResult result = run_campaign(campaign_on(never_fails()));
  EXPECT_EQ(result.verdict.verdict, Verdict::kHolds) << result.verdict.why;
  const CallOutcomes& cas =
      result.summary.calls[static_cast<std::size_t>(CallType::kCompareAndSet)];
  EXPECT_GT(cas.refused.calls, 0U);
  EXPECT_EQ(cas.calls, cas.succeeded + cas.refused.calls);
}

TEST(Gate, StopsATypeOfCallThatNeverSucceeds) {
  for (const CallType type : {CallType::kDelete, CallType::kCompareAndSet, CallType::kRead}) {
    for (const ErrorCode code : {ErrorCode::kRejected, ErrorCode::kConnectionLost}) {
      EXPECT_THAT(
          gate_says(campaign_on(fails([=](const Moment& m) { return m.type == type; }, code))),
          AllOf(HasSubstr("unknown: " + std::string(to_string(type)) + " never succeeded"),
                HasSubstr("disk full")));
    }
  }
}

TEST(Gate, StopsErrorsAboveTheAllowedShare) {
  CampaignOptions options = counting_campaign(
      fails([](const Moment& m) { return m.type == CallType::kRead && m.number % 20 == 0; }));
  EXPECT_THAT(gate_says(options),
              AllOf(HasSubstr("--max-error-rate 1% allows"), HasSubstr("first error: disk full")));
  options.limits.max_error_ppm = 100'000;
  EXPECT_EQ(gate_says(options), "holds");
  EXPECT_THAT(seeds_command(options, {1, 1}), HasSubstr(" --max-error-rate 10%"));
  options.limits.call_timeout = 90s;
  EXPECT_EQ(again_command(options, "out"), "causalcheck replay out --call-timeout 90s");
}

TEST(Gate, PassesOneErrorUnlessNoneIsAllowed) {
  CampaignOptions options = counting_campaign(
      fails([](const Moment& m) { return m.type == CallType::kRead && m.number == 5; }));
  EXPECT_EQ(gate_says(options), "holds");
  options.limits.max_error_ppm = 0;
  EXPECT_THAT(gate_says(options), HasSubstr("--max-error-rate 0% allows"));
}

TEST(Gate, StopsErrorsThatLastToTheEndOfARunHoweverSmallTheirShare) {
  CampaignSummary summary = run_campaign(campaign_on(never_fails())).summary;
  RunResult last;
  last.report.verdict = Verdict::kHolds;
  last.calls[0] = {.calls = 100'000, .succeeded = 99'970, .unexplained = {30, "disk full"}};
  CampaignSummary passing = summary;
  passing.add(last);
  EXPECT_EQ(judge_campaign(passing).verdict, Verdict::kHolds);
  last.calls[0].final_series = last.calls[0].unexplained;
  CampaignSummary shard;
  shard.add(last);
  summary.merge(shard);
  EXPECT_THAT(judge_campaign(summary).why, HasSubstr("the last 30 write calls of a run failed"));
}

TEST(Gate, TellsInjectedErrorsFromThoseOfTheStore) {
  CampaignOptions options = campaign_on(never_fails());
  options.plan.faults = {"drop-answer", "refuse", "partition"};
  options.limits.max_error_ppm = 0;
  EXPECT_EQ(gate_says(options), "holds");
  options = counting_campaign(
      fails([](const Moment& m) { return m.type == CallType::kWrite && m.number > 60; }));
  options.plan.faults = {"drop-answer"};
  options.limits.call_timeout = 400ms;
  EXPECT_THAT(gate_says(options), AllOf(HasSubstr("unknown: "), HasSubstr("disk full")));
}

std::string gate_after_crashes(const Failing& failing, Execution execution, Time recovery) {
  CampaignOptions options = campaign_on(failing, execution);
  options.plan.faults = {"crash"};
  if (execution == Execution::kThreads) {
    options.runs = 8;
    options.limits.call_timeout = recovery;
    options.limits.stall_timeout = 60s;
  }
  return gate_says(options);
}

TEST(Gate, PassesAStoreThatNeedsAMomentAfterACrash) {
  const Failing for_a_while =
      fails([](const Moment& m) { return m.crashed && m.since_crash < 20ms; });
  EXPECT_EQ(gate_after_crashes(for_a_while, Execution::kThreads, 10s), "holds");
  const Failing for_some_calls =
      fails([](const Moment& m) { return m.crashed && m.calls_since_crash < 9; });
  EXPECT_EQ(gate_after_crashes(for_some_calls, Execution::kDeterministic, {}), "holds");
}

TEST(Gate, StopsAStoreThatACrashLeavesBroken) {
  const Failing writes =
      fails([](const Moment& m) { return m.crashed && m.type != CallType::kRead; });
  for (const Execution execution : {Execution::kThreads, Execution::kDeterministic}) {
    EXPECT_THAT(gate_after_crashes(writes, execution, 300ms),
                AllOf(HasSubstr("unknown: "), HasSubstr("disk full")));
  }
  const Failing reads = fails([](const Moment& m) {
    return m.crashed && m.type == CallType::kRead && !m.written_since_crash;
  });
  EXPECT_THAT(gate_after_crashes(reads, Execution::kThreads, 300ms),
              AllOf(HasSubstr("unknown: "), HasSubstr("disk full")));
}

CampaignOptions toy_campaign(const std::function<void(ToyBackend&)>& prepare) {
  CampaignOptions options;
  options.runs = 5;
  options.make_backend = [prepare]() -> Result<std::unique_ptr<Backend>> {
    auto toy = std::make_unique<ToyBackend>();
    prepare(*toy);
    return std::unique_ptr<Backend>(std::move(toy));
  };
  return options;
}

TEST(Gate, StopsARunInWhichOneNodeCannotBeListed) {
  const auto failing_until = [](std::uint64_t last) {
    return toy_campaign([last](ToyBackend& toy) {
      toy.node_names = {"n1", "n2"};
      toy.refuse_drain = [last](std::uint64_t number) -> std::optional<Error> {
        if (number < 2 || number > last) return std::nullopt;
        return Error(ErrorCode::kUnavailable, "connection refused");
      };
    });
  };
  EXPECT_THAT(gate_says(failing_until(1000)), HasSubstr("node n2: connection refused"));
  EXPECT_EQ(gate_says(failing_until(3)), "holds") << "a passing error is tried again";
}

TEST(Gate, TakesAReceiveThatOutlastsItsWaitForNoError) {
  const auto every_fourth_fails = [](ErrorCode code) {
    return toy_campaign([code](ToyBackend& toy) {
      toy.declared.promises.reads = Reads::kFeed;
      toy.refuse_read = [code](std::uint64_t number) {
        return number % 4 == 0 ? std::optional(Error(code, "no answer")) : std::nullopt;
      };
    });
  };
  EXPECT_EQ(gate_says(every_fourth_fails(ErrorCode::kDeadline)), "holds");
  EXPECT_THAT(gate_says(every_fourth_fails(ErrorCode::kConnectionLost)),
              HasSubstr("receive calls"));
}

TEST(Gate, ChecksAGuaranteeThatWasNamedOrSaysWhyNot) {
  CampaignOptions options = toy_campaign([](ToyBackend&) {});
  options.settings = with_claims({}, "no-lost-updates").value();
  EXPECT_EQ(
      gate_says(options),
      "unknown: claimed and never checked: no-lost-updates (there are no conditional writes)");
  options.settings = with_claims({}, "all").value();
  EXPECT_EQ(gate_says(options), "holds") << "all asks for whatever applies";
  options = campaign_on(never_fails());
  options.settings = with_claims({}, "no-lost-updates").value();
  EXPECT_EQ(gate_says(options), "holds");
}

std::string untested_by(const CampaignOptions& options) {
  return not_tested_lines(run_campaign(options).summary);
}

TEST(NotTested, AreRacesInsideAStoreThatNeverYields) {
  EXPECT_THAT(untested_by(campaign_on(never_fails())), HasSubstr("no two calls overlapped"));
  EXPECT_EQ(untested_by(campaign_on(never_fails(), Execution::kDeterministic, true)),
            "  not tested           more than 1 key: no run had more with a value at once\n");
}

TEST(NotTested, AreFaultsThatDoNotReachTheStore) {
  CampaignOptions options = campaign_on(never_fails());
  options.plan.faults = {"crash"};
  EXPECT_THAT(untested_by(options), AllOf(Not(HasSubstr("power-loss")),
                                          Not(HasSubstr("partitions")), Not(HasSubstr("retries"))));
  options.plan.faults = choose_faults("heavy", **options.make_backend()).value();
  EXPECT_THAT(
      untested_by(options),
      AllOf(HasSubstr("duplicate, power-loss, skew, io-error: this backend does not support"),
            HasSubstr("only clients were cut off"), HasSubstr("retries in the adapter")));
}

TEST(NotTested, AreNoFaultsOfNetworksForAnEmbeddedStore) {
  CampaignOptions options = campaign_on(never_fails());
  options.plan.faults = choose_faults("heavy", **options.make_backend()).value();
  CampaignSummary summary = run_campaign(options).summary;
  for (FaultTally& tally : summary.faults) tally.fired = tally.hit = 7;
  EXPECT_THAT(checked_text(summary), AllOf(HasSubstr("drop-answer"), Not(HasSubstr("7 crash"))));
  summary.reach.owns_folder = true;
  summary.faults[static_cast<std::size_t>(FaultKind::kCrash)].asked = true;
  EXPECT_THAT(checked_text(summary),
              AllOf(HasSubstr("outside the store"), HasSubstr("7 crash"), HasSubstr("power-loss"),
                    Not(HasSubstr("drop-answer")), Not(HasSubstr("partitions")),
                    Not(HasSubstr("retries")), Not(HasSubstr("skew"))));
}

}  // namespace
}  // namespace causalcheck
