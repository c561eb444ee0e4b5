// Crashes and power losses of a store that lives in a folder of the harness.
#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "harness/faults/fault_injector.h"
#include "harness/owns_folder.h"

namespace causalcheck {
namespace {

// A store may have to start several times, on a busy machine.
constexpr Time kCutLimit = std::chrono::minutes(3);
constexpr Time kCutPollInterval = std::chrono::milliseconds(1);
constexpr int kCutPollsMax = 4000;

}  // namespace

/// Notes what one cut draws, or repeats what it drew, whichever other calls the run has.
class FaultInjector::CutRuntime final : public Runtime {
 public:
  CutRuntime(Runtime& inner, const FiberCall& call) : inner_(inner), call_(call.start) {
    if (call.faults) planned_.emplace(call.draws);
  }

  Time now() override { return inner_.now(); }
  Time wall_now() override { return inner_.wall_now(); }
  void sleep_until(Time time) override { inner_.sleep_until(time); }
  void yield() override { inner_.yield(); }
  std::uint32_t choose(std::uint32_t n) override {
    return n <= 1 ? 0 : drawn_.emplace_back(planned_ ? planned_->next(n) : inner_.choose(n));
  }

  void note_in(std::map<Position, PlannedCall>& noted) const { noted[call_].draws = drawn_; }

 private:
  Runtime& inner_;
  const Position call_;
  std::optional<Choices> planned_{};
  std::vector<std::uint32_t> drawn_{};
};

FaultInjector::Cut FaultInjector::begin_cut(FaultKind kind, Runtime& runtime) {
  return {kind, began(kind, nodes_.front()), std::make_shared<CutRuntime>(runtime, fiber_call())};
}

bool FaultInjector::cuts_folder(const DrawnFault& fault) const {
  return powers_.folder != nullptr &&
         (fault.kind == FaultKind::kCrash || fault.kind == FaultKind::kPowerLoss);
}

std::optional<FaultInjector::Cut> FaultInjector::aim_cut(FaultedClient& client) {
  if (!cuts_folder(client.strike)) return std::nullopt;
  const FaultKind kind = *std::exchange(client.strike, {}).kind;
  // Skipping a cut that meets another would make the cuts of a replay depend on its timing.
  for (int polls = 0; cutting_ && !stopped_ && polls < kCutPollsMax; ++polls) {
    sleep_for(client, kCutPollInterval);
  }
  if (stopped_ || cutting_) return std::nullopt;
  cutting_ = true;
  const Cut cut = begin_cut(kind, *client.raw);
  const BackendScope there(scheduler_);
  powers_.folder->aim_cut(*cut.runtime);
  return cut;
}

void FaultInjector::make_cut(const Cut& cut) {
  Runtime& runtime = *cut.runtime;
  const std::string& node = nodes_.front();
  const Time began_at = scheduler_.now();
  const Result<void> done = [&] {
    const OperationScope there(
        scheduler_, {CallKind::kOther, "restarting", node.c_str(), began_at + kCutLimit});
    return cut.kind == FaultKind::kCrash ? powers_.crash->crash_and_restart(node, runtime)
                                         : powers_.power->lose_power(node, runtime);
  }();
  checked_.excuse(scheduler_.now() - began_at);
  if (done.has_error() && !problem_) {
    problem_ = fmt::format("{} failed: {}", to_string(cut.kind), done.error().text);
  }
  recorder_.describe_fault(cut.window, powers_.folder->last_cut());
  cut.runtime->note_in(noted_);
  ended(cut.window);
  cutting_ = false;
}

void FaultInjector::cut_before_final_read() {
  const FaultKind kind = arms(FaultKind::kPowerLoss) ? FaultKind::kPowerLoss : FaultKind::kCrash;
  if (powers_.folder == nullptr || !arms(kind) || is_scripted_) return;
  fiber_call() = {.start = kNever};
  make_cut(begin_cut(kind, scheduler_.runtime_of(no_client_, Time::zero())));
}

}  // namespace causalcheck
