// The faults of a store that lives in a folder of the harness.
#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "harness/faults/disk_faults.h"
#include "harness/faults/fault_injector.h"
#include "harness/store/owns_folder.h"
#include "harness/workload/plan/script_rules.h"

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
  return powers_.folder != nullptr && fault.kind && kFaultsOfFolder.contains(*fault.kind);
}

// Skipping a cut that meets another would make the cuts of a replay depend on its timing.
bool FaultInjector::await_turn_to_cut(FaultedClient& client) {
  for (int polls = 0; cutting_ && polls < kCutPollsMax; ++polls) {
    sleep_for(client, kCutPollInterval);
  }
  return !cutting_;
}

std::optional<FaultInjector::Cut> FaultInjector::aim_cut(FaultedClient& client) {
  if (!cuts_folder(client.strike)) return std::nullopt;
  const FaultKind kind = std::exchange(client.strike, {}).kind.value_or(FaultKind::kCrash);
  if (stopped_ || !await_turn_to_cut(client) || stopped_) return std::nullopt;
  if (kind == FaultKind::kUpgrade && !disk_->runs_old_version()) return std::nullopt;
  cutting_ = true;
  const Cut cut = begin_cut(kind, *client.raw);
  if (kind == FaultKind::kUpgrade || kind == FaultKind::kCorruption) return cut;
  const BackendScope there(scheduler_);
  powers_.folder->aim_cut(*cut.runtime);
  return cut;
}

void FaultInjector::make_cut(const Cut& cut) {
  Runtime& runtime = *cut.runtime;
  restart_store(to_string(cut.kind), cut.window, [&] {
    switch (cut.kind) {
      case FaultKind::kCorruption:
        return disk_->corrupt(runtime);
      case FaultKind::kUpgrade:
        return disk_->upgrade(runtime);
      case FaultKind::kCrash:
        return powers_.crash->crash_and_restart(nodes_.front(), runtime);
      default:
        return powers_.power->lose_power(nodes_.front(), runtime);
    }
  });
  cut.runtime->note_in(noted_);
}

void FaultInjector::restart_store(std::string_view why, std::size_t window,
                                  const std::function<Result<void>()>& restart) {
  const Time began_at = scheduler_.now();
  const Result<void> done = [&] {
    const OperationScope there(
        scheduler_, {CallKind::kOther, "restarting", nodes_.front().c_str(), began_at + kCutLimit});
    return restart();
  }();
  checked_.excuse(scheduler_.now() - began_at);
  if (done.has_error() && !problem_) {
    problem_ = fmt::format("{} failed: {}", why, done.error().text);
  }
  describe_last_error();
  recorder_.describe_fault(window, powers_.folder->last_cut());
  // The new process may have met an error too, while it opened the store.
  if (disk_ != nullptr && !disk_->is_suspect()) {
    for (const std::size_t open : std::exchange(error_windows_, {})) ended(open);
  }
  ended(window);
  cutting_ = false;
}

void FaultInjector::aim_error(FaultedClient& client) {
  if (disk_ == nullptr || !await_turn_to_cut(client) || stopped_) return;
  describe_last_error();
  CutRuntime runtime(*client.raw, fiber_call());
  const std::optional<ErrorAim> aim =
      fiber_call().faults ? take_error_aim(fiber_call().draws, runtime) : std::nullopt;
  aimed_error_ = began(FaultKind::kIoError, nodes_.front());
  disk_->aim_error(runtime, aim);
  runtime.note_in(noted_);
  if (aim && aim->phase != FilePhase::kCall) reopen_store();
}

void FaultInjector::slow_disk(std::uint32_t how) {
  constexpr std::uint32_t kSlowCalls = 6;
  if (disk_ == nullptr) return;
  const std::chrono::milliseconds delay(16U >> how % 3);
  const std::size_t window = began(FaultKind::kSlowDisk, nodes_.front());
  disk_->slow_down(delay, kSlowCalls);
  recorder_.describe_fault(window, fmt::format("the next {} writes and syncs wait for {} ms each",
                                               kSlowCalls, delay.count()));
  ended(window);
}

void FaultInjector::describe_last_error() {
  if (!aimed_error_) return;
  const std::size_t window = *std::exchange(aimed_error_, std::nullopt);
  std::string failed = disk_->take_failed_calls();
  if (failed.empty()) return recorder_.take_back_fault(window);
  recorder_.describe_fault(window, std::move(failed));
  error_windows_.push_back(window);
}

void FaultInjector::reopen_store() {
  cutting_ = true;
  restart_store("reopening", recorder_.begin_fault("restart", nodes_.front()),
                [this] { return disk_->reopen(); });
}

void FaultInjector::begin_disk_call(FaultedClient& client) {
  if (disk_->begin_call() && await_turn_to_cut(client)) reopen_store();
}

void FaultInjector::end_disk_call(FaultedClient& client, bool has_failed) {
  if (disk_ == nullptr || !disk_->end_call(has_failed)) return;
  if (await_turn_to_cut(client) && disk_->is_suspect()) reopen_store();
}

void FaultInjector::cut_before_final_read() {
  if (powers_.folder == nullptr) return;
  const std::optional<FaultKind> kind = is_scripted_ ? std::nullopt : final_fault_of(armed_);
  if (kind) {
    fiber_call() = {.start = kNever};
    make_cut(begin_cut(*kind, scheduler_.runtime_of(no_client_, Time::zero())));
  }
  if (disk_ == nullptr) return;
  describe_last_error();
  // The first reopening may meet an error of its own.
  for (int tries = 0; tries < 2 && disk_->is_suspect(); ++tries) reopen_store();
}

}  // namespace causalcheck
