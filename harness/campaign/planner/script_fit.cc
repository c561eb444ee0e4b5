#include "harness/campaign/planner/script_fit.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "checker/model/open_transactions.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// Fewer calls say more about the start of a store than about its pace, and test too little.
constexpr std::size_t kPacedCallsLeast = 16;

}  // namespace

void ScriptFit::note(const History& history, Time took) {
  const std::size_t calls = history.api_calls.size();
  // On a simulated network, each event of the nodes takes two positions.
  if (calls > 0 && is_on_network(history)) {
    ++runs_with_events_;
    events_ += history.api_calls.back().start / 2;
    in_events_ += took;
  }
  if (calls < kPacedCallsLeast) return;
  const Time each = std::max(took / static_cast<std::int64_t>(calls), Time(1));
  of_a_call_ = std::min(each, of_a_call_.value_or(each));
}

std::uint32_t ScriptFit::events_of_a_run(Time budget) const {
  constexpr std::chrono::milliseconds kSlowRun{20};
  constexpr double kShares = 5;
  constexpr double kEventsLeast = 20'000;
  if (in_events_ <= kSlowRun * static_cast<std::int64_t>(runs_with_events_)) return 0;
  const double events =
      static_cast<double>(events_) / kShares * (std::chrono::duration<double>(budget) / in_events_);
  return static_cast<std::uint32_t>(std::clamp<double>(events, kEventsLeast, UINT32_MAX));
}

bool ScriptFit::fit(Time time, Plan& plan) const {
  // On a network, most of the time is in the waits.
  if (!of_a_call_ || plan.script.front().timing != NetworkTiming{}) return false;
  const std::size_t room = std::max(kPacedCallsLeast, static_cast<std::size_t>(time / *of_a_call_));
  if (plan.script.size() <= room) return false;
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
  return end < settle;
}

bool is_long_script(const Plan& plan) {
  constexpr std::ptrdiff_t kCallsOfAShortScript = 200;
  return std::ranges::count_if(std::span(plan.script).first(settle_in(plan.script)),
                               &ScriptEntry::is_call) > kCallsOfAShortScript;
}

}  // namespace causalcheck
