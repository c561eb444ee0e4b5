#include "harness/shrink/scripts/network_scripts.h"

#include <algorithm>
#include <bit>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/guesses.h"
#include "harness/shrink/scripts/long_scripts.h"
#include "harness/shrink/scripts/periods.h"
#include "harness/shrink/scripts/point_scripts.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/variations.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kEntriesTriedInPairs = 24;

/// `script` without some entries, whose waits go to the next one.
CallScript without_keeping_time(const CallScript& script, std::size_t first, std::size_t count) {
  const auto is_only_a_limit = [](const ScriptEntry& entry) {
    return entry.timing.trigger == NetworkTiming::Trigger::kOwnCall;
  };
  NetworkTiming waited;
  for (std::size_t i = first; i <= first + count && i < script.size(); ++i) {
    if (!is_only_a_limit(script[i])) add_wait(script[i].timing, waited);
  }
  CallScript rest = without(script, first, count);
  if (first >= rest.size()) return rest;
  for (std::size_t i = first + count; i-- > first && first <= settle_in(rest);) {
    rest[first].points.insert(rest[first].points.begin(), script[i].points.begin(),
                              script[i].points.end());
  }
  if (waited.after_ms == 0) return rest;
  if (is_only_a_limit(rest[first])) rest[first].timing.trigger = NetworkTiming::Trigger::kNone;
  rest[first].timing.after_ms = 0;  // `waited` includes it
  add_wait(waited, rest[first].timing);
  return rest;
}

/// 0, 1, a half, seven eighths, and the number with only its first digit.
std::vector<std::uint32_t> shorter_times(std::uint32_t ms) {
  std::uint32_t unit = 1;
  while (unit <= ms / 10) unit *= 10;
  std::vector<std::uint32_t> times{0, 1, ms / 2, ms - ms % unit, ms < 100 ? ms : ms - unit};
  std::erase_if(times, [ms](std::uint32_t other) { return other >= ms; });
  return times;
}

std::vector<ScriptEntry> plainer_network_entries(const ScriptEntry& entry, std::uint32_t nodes,
                                                 FaultSet of_script) {
  std::vector<ScriptEntry> all = with_plainer_points(entry);
  const auto add = [&]() -> ScriptEntry& { return all.emplace_back(entry); };
  if (entry.timing.trigger != NetworkTiming::Trigger::kNone) {
    add().timing = {.wait_ms = entry.timing.wait_ms};
    add().timing = {.after_ms = entry.timing.after_ms, .wait_ms = entry.timing.wait_ms};
    if (entry.timing.counts_messages()) add().timing.count = 1;
  }
  for (const std::uint32_t ms : shorter_times(entry.timing.after_ms)) add().timing.after_ms = ms;
  // That of ApiVerb::kSettle says how long a correct store may need.
  if (entry.is(Verb::kInvoke) && entry.invocation.verb != ApiVerb::kSettle &&
      entry.invocation.verb != ApiVerb::kDrain) {
    add().timing.wait_ms.reset();
    add().timing.tries_once = false;
  }
  const NetworkChange& change = entry.change;
  const bool is_of_network = change.target == NetworkChange::Target::kNetwork;
  if (is_of_network && !change.fault) add().change = {};
  if (!change.fault) {
    std::erase(all, entry);
    return all;
  }
  // Only its wait may matter, and one reordering may do the work of two faults.
  add().change = {.from = change.from, .to = change.to};
  if (is_of_network && change.fault == FaultKind::kDelay && of_script.contains(FaultKind::kReorder))
    add().change.fault = FaultKind::kReorder;
  add().change.stays_down = false;
  add().change.keeps_unsynced = false;
  add().change.varies = false;
  add().change.both_ways = false;
  if (change.both_ways) {
    NetworkChange& reverse = add().change;
    reverse.both_ways = false;
    std::swap(reverse.from, reverse.to);
  }
  if (change.count > 1 || change.fault == FaultKind::kReorder) add().change.count = 1;
  if (is_of_network && change.ms > 0 && change.fault != FaultKind::kSkew && !change.varies)
    add().change.ms = kUntilHealedMs;
  const bool has_links = is_of_network && change.fault != FaultKind::kCrash &&
                         change.fault != FaultKind::kPause && change.fault != FaultKind::kSkew;
  for (NodeMask NetworkChange::*const side : {&NetworkChange::from, &NetworkChange::to}) {
    const std::uint32_t mask = change.*side & ((1U << nodes) - 1);
    for (std::uint32_t node = 0;
         node < nodes && std::popcount(mask) > 1 && (has_links || side == &NetworkChange::to);
         ++node) {
      if ((mask >> node & 1U) != 0)
        add().change.*side = static_cast<NodeMask>(mask & ~(1U << node));
    }
  }
  std::erase(all, entry);
  return all;
}

// The first client of each node is at the same node in a store with more nodes, too.
void use_first_clients(ScriptTrials& trials, std::uint32_t nodes) {
  std::set<std::string> clients;
  for (const ScriptEntry& entry : trials.script()) {
    if (entry.is(Verb::kInvoke)) clients.insert(entry.client);
  }
  for (const std::string& client : clients) {
    const std::string first = client_label(client_index(client).value_or(0) % nodes);
    if (first == client) continue;
    CallScript renamed = trials.script();
    for (ScriptEntry& entry : renamed) {
      if (entry.client == client) entry.client = first;
    }
    trials.attempt(renamed);
  }
}

// Random delays need calls that only use up the harmless ones, and any change of the store deals
// them anew. So this tries to hold back a single message in their place, of each later call in
// turn.
void make_delay_exact(ScriptTrials& trials, std::uint32_t nodes) {
  constexpr std::uint32_t kOtherTimings = 4;
  const CallScript script = trials.script();
  const auto random =
      std::ranges::find_if(script, [](const ScriptEntry& one) { return one.change.varies; });
  if (random == script.end()) return;
  ScriptEntry exact = *random;
  exact.change.varies = false;
  exact.change.count = 1;
  const auto place = static_cast<std::size_t>(random - script.begin());
  const CallScript calm = without_keeping_time(script, place, 1);
  for (std::size_t call = place; call < settle_in(calm); ++call) {
    if (!calm[call].writes()) continue;
    Plan plan = trials.base();
    plan.script = calm;
    NetworkTiming& timing = plan.script[call].timing;
    exact.timing = {.after_ms = std::exchange(timing.after_ms, 0)};
    plan.script.insert(plan.script.begin() + static_cast<std::ptrdiff_t>(call), exact);
    plan.script = as_they_stand(std::move(plan.script));
    if (trials.attempt(plan.script)) return;
    for (std::uint32_t round = 0; round < kOtherTimings; ++round) {
      if (trials.attempt(varied_on_network(plan, nodes, round).script)) return;
    }
  }
}

}  // namespace

void reduce_network_script(ScriptTrials& trials, std::uint32_t nodes) {
  const auto size = [&] { return trials.is_spent() ? 0 : trials.script().size(); };
  const auto make_plainer = [&](std::size_t place) {
    return std::ranges::any_of(
        plainer_network_entries(trials.script()[place], nodes, faults_in(trials.script())),
        [&](const ScriptEntry& entry) {
          CallScript script = trials.script();
          script[place] = entry;
          return trials.attempt(script);
        });
  };
  for (CallScript before; size() > 0 && is_worth_another_pass(before, trials.script());) {
    before = trials.script();
    trials.attempt(up_to_failure(before));
    drop_stretches(
        size,
        [&](std::size_t first, std::size_t count) {
          if (!trials.attempt(without_keeping_time(trials.script(), first, count)))
            trials.attempt(without(trials.script(), first, count));
        },
        true);
    if (is_worth_another_pass(before, trials.script())) continue;
    drop_periods(trials.script(), [&](CallScript one) { return trials.attempt(std::move(one)); });
    if (before != trials.script() || size() > kLongList) continue;
    if (size() <= kEntriesTriedInPairs) {
      drop_a_pair(size, [&](std::size_t first, std::size_t second) {
        return trials.attempt(
            without_keeping_time(without_keeping_time(trials.script(), second, 1), first, 1));
      });
    }
    if (before != trials.script()) continue;
    use_first_clients(trials, nodes);
    for (std::size_t place = size(); place-- > 0;) {
      while (size() > 0 && make_plainer(place)) {
      }
    }
    if (before == trials.script() && size() <= kEntriesTriedInPairs)
      make_delay_exact(trials, nodes);
  }
}

bool shrink_with_short_endings(ScriptTrials& trials, const std::function<bool()>& shrink) {
  using enum ScriptEntry::Await;
  const auto with_ending = [](CallScript script, ScriptEntry::Await from, ScriptEntry::Await to) {
    const std::size_t settle = settle_in(script);
    if (settle < script.size() && script[settle].awaits == from) script[settle].awaits = to;
    return script;
  };
  CallScript hasty = with_ending(trials.script(), kLag, kLink);
  if (hasty == trials.script()) return shrink();
  trials.keep_steps();
  trials.begin_with(std::move(hasty));
  const bool is_finished = shrink();
  std::vector<Plan> steps = trials.take_steps();
  for (Plan& step : steps) step.script = with_ending(step.script, kLink, kLag);
  if (trials.has_failed() && (with_ending(trials.script(), kLink, kLag) == trials.script() ||
                              trials.confirm(steps.back())))
    return is_finished;
  // The smaller scripts only make the store slow. A run that passes ends early, so going back step
  // by step costs little.
  if (trials.has_failed()) steps.pop_back();
  trials.drop_best();
  return std::any_of(steps.rbegin(), steps.rend(),
                     [&](const Plan& step) { return trials.confirm(step); }) &&
         shrink();
}

}  // namespace causalcheck
