#include "harness/campaign/table_pace.h"

#include <algorithm>
#include <span>

#include "checker/model/open_transactions.h"
#include "harness/campaign/evidence.h"
#include "harness/workload/plan/aim.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// Fewer calls say more about the start of a store than about its pace, and test too little.
constexpr std::size_t kPacedCallsLeast = 16;
constexpr std::chrono::nanoseconds kTimeOfAnyRun = std::chrono::seconds(2);
constexpr std::chrono::nanoseconds kTimeOfAnyTrials = std::chrono::seconds(3);

}  // namespace

std::chrono::nanoseconds TablePace::time_in_trials() const {
  return trial_began_ ? in_past_trials_ + (Clock::now() - *trial_began_) : in_past_trials_;
}

void TablePace::end_trial() {
  in_past_trials_ = time_in_trials();
  trial_began_.reset();
}

bool TablePace::are_trials_late() const {
  if (!options_.time) return false;
  return time_in_trials() >
         std::max(options_.max_time.value_or(*options_.time) / 2, kTimeOfAnyTrials);
}

void TablePace::note(const History& history, std::chrono::nanoseconds took) {
  const std::size_t calls = history.api_calls.size();
  // On a simulated network, each event of the nodes takes two positions.
  if (calls > 0 && is_on_network(history)) {
    ++runs_with_events_;
    events_ += history.api_calls.back().start / 2;
    in_events_ += took;
  }
  if (calls < kPacedCallsLeast) return;
  const auto each = std::max(took / static_cast<std::int64_t>(calls), std::chrono::nanoseconds(1));
  of_a_call_ = std::min(each, of_a_call_.value_or(each));
}

// The limit is part of the plan, so nodes that are fast get none: their seeds mean the same on
// every machine.
std::uint32_t TablePace::events_of_a_run() const {
  constexpr std::chrono::milliseconds kSlowRun{20};
  constexpr double kShares = 5;
  constexpr double kEventsLeast = 20'000;
  if (!may_skip_seeds() || in_events_ <= kSlowRun * static_cast<std::int64_t>(runs_with_events_))
    return 0;
  const double events = static_cast<double>(events_) / kShares *
                        (std::chrono::duration<double>(*options_.time) / in_events_);
  return static_cast<std::uint32_t>(std::clamp<double>(events, kEventsLeast, UINT32_MAX));
}

bool TablePace::postpones(std::chrono::nanoseconds elapsed, const Plan& plan) {
  constexpr std::ptrdiff_t kCallsOfAShortScript = 200;
  if (!may_skip_seeds() || plan.long_fault || aim_of(plan.seed) || !is_of_api(plan.script) ||
      !options_.plan.variety.value_or(Variety{}).events)
    return false;
  const bool is_early = elapsed < time_in_trials() + *options_.time / 5;
  if (++seeds_ > kRunsOfATableMin || (!is_early && elapsed < *options_.time)) return false;
  return std::ranges::count_if(std::span(plan.script).first(settle_in(plan.script)),
                               &ScriptEntry::is_call) > kCallsOfAShortScript;
}

bool TablePace::admits(KindOfRun kind, std::chrono::nanoseconds elapsed) {
  // Such runs differ little from each other, so the first finds most of what they can.
  constexpr int kShares = 40;
  if (!is_at_scale(kind) || !may_skip_seeds()) return true;
  if (kShares * at_scale_[kind] > elapsed) return false;
  admitted_ = {kind, Clock::now()};
  return true;
}

void TablePace::end_seed() {
  if (admitted_) at_scale_[admitted_->first] += Clock::now() - admitted_->second;
  admitted_.reset();
}

void TablePace::fit(std::chrono::nanoseconds elapsed, Plan& plan) const {
  if (!is_of_api(plan.script) || plan.long_fault || aim_of(plan.seed)) return;
  plan.network_events_max = events_of_a_run();
  if (!options_.time || !of_a_call_) return;
  if (plan.script.front().timing != NetworkTiming{}) return;  // most of its time is in its waits
  const std::chrono::nanoseconds time_left = *options_.time - elapsed;
  const std::size_t room = std::max(
      kPacedCallsLeast, static_cast<std::size_t>(std::max(time_left, kTimeOfAnyRun) / *of_a_call_));
  if (plan.script.size() <= room) return;
  const bool has_random_faults = faults_of(plan.faults) != faults_in(plan.script);
  const std::size_t settle = settle_in(plan.script);
  model::TransactionRule transaction(true);
  std::size_t end = 0;
  for (; end < settle && (end < room || plan.script[end].start != 0 || transaction.is_open());
       ++end) {
    if (plan.script[end].is_call())
      static_cast<void>(transaction.admits(plan.script[end].invocation));
  }
  plan.script.erase(plan.script.begin() + static_cast<std::ptrdiff_t>(end),
                    plan.script.begin() + static_cast<std::ptrdiff_t>(settle));
  plan.events = static_cast<std::uint32_t>(plan.script.size());
  if (!has_random_faults) plan.faults = names_of(faults_in(plan.script));
}

}  // namespace causalcheck
