#include "harness/run/driver.h"

#include <span>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// One client that fills a store would take seconds in lock step, and race with nobody.
constexpr std::size_t kCallsOfAFill = 4000;

/// Whether `entry` needs nothing but its place in the order, so that the adapter can make it.
bool fits_in_stretch(const ScriptEntry& entry, const TableOffer& offer) {
  return (entry.start == 0 || offer.stretches_overlap) && entry.sent == 0 && !entry.reconnects &&
         !entry.is_unanswered && entry.delays == CallDelays{} && entry.is(Verb::kInvoke) &&
         !entry.client.contains('~') && entry.points.empty();
}

}  // namespace

// After a lost stretch the reads are made once and one by one, to find the call that was fatal.
bool settles_apart(const Plan& plan, const DriverFacts& facts) {
  return facts.offer.library.settles && !facts.has_lost_stretch &&
         settle_in(plan.script) < plan.script.size();
}

Driver driver_for(const Plan& plan, const DriverFacts& facts) {
  if (facts.offer.network) return Driver::kNetwork;
  if (plan.script.empty() && (facts.is_simulated || !facts.has_recording)) return Driver::kCascade;
  if (!is_of_api(plan.script) || !plan.faults.empty() || !facts.offer.takes_stretches)
    return Driver::kCallByCall;
  // Call by call, a burst would be none.
  if (facts.has_lost_stretch && calls_in_bursts(plan.script) == 0) return Driver::kCallByCall;
  std::size_t calls = 0;
  const std::size_t end = settles_apart(plan, facts) ? settle_in(plan.script) : plan.script.size();
  for (const ScriptEntry& entry : std::span(plan.script).first(end)) {
    if (entry.invocation.verb == ApiVerb::kSettle) continue;
    if (!fits_in_stretch(entry, facts.offer)) return Driver::kCallByCall;
    ++calls;
  }
  const bool is_fill = plan.clients == 1 && calls > kCallsOfAFill;
  return facts.is_simulated && !is_fill ? Driver::kCallByCall : Driver::kStretches;
}

}  // namespace causalcheck
