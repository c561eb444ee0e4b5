#include "harness/workload/plan/script_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "harness/formats/json/json_text.h"

namespace causalcheck {
namespace {

constexpr std::size_t kKeyBytesMax = 64;
constexpr std::uint32_t kHowMax = 255;
constexpr std::uint32_t kRequestsMax = 100'000;
constexpr Position kSpanMax = Position{1} << 60U;

bool is_plain_key(std::string_view key) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  };
  return !key.empty() && key.size() <= kKeyBytesMax && std::ranges::all_of(key, is_plain);
}

/// Numbers the starts and ends of `run`, whose entries all have them, from `next` on.
void renumber(std::span<ScriptEntry> run, Position& next) {
  std::vector<std::tuple<Position, std::size_t, Position*>> places;
  places.reserve(2 * run.size());
  for (ScriptEntry& entry : run) {
    places.emplace_back(entry.start, places.size(), &entry.start);
    places.emplace_back(std::max(entry.start, entry.end), places.size(), &entry.end);
  }
  if (!std::ranges::is_sorted(places)) std::ranges::sort(places);
  for (ScriptEntry& entry : run) {
    if (entry.sent == 0) continue;
    const auto after = std::ranges::upper_bound(
        places, entry.sent, {}, [](const auto& place) { return std::get<0>(place); });
    entry.sent = next + static_cast<Position>(after - places.begin()) - 1;
  }
  for (const auto& place : places) *std::get<2>(place) = next++;
  for (ScriptEntry& entry : run) {
    if (entry.sent <= entry.start || entry.sent >= entry.end) entry.sent = 0;
  }
  if (!std::ranges::is_sorted(run, {}, &ScriptEntry::start))
    std::ranges::sort(run, {}, &ScriptEntry::start);
}

std::string problem_with_steps(const ScriptEntry& entry) {
  const VerbTakes takes = entry.kind == ScriptEntry::Kind::kFinalRead ? VerbTakes::kKey
                          : entry.kind == ScriptEntry::Kind::kCall    ? row_of(entry.verb).takes
                                                                      : VerbTakes::kNone;
  if (entry.steps.empty() != (takes == VerbTakes::kNone)) {
    return entry.steps.empty() ? "needs a key" : "takes no key";
  }
  if (takes == VerbTakes::kKey && entry.steps.size() > 1) return "takes one key";
  std::set<std::string_view> named;
  for (const ScriptStep& step : entry.steps) {
    if (!is_plain_key(step.key)) {
      return fmt::format("has the key {}; a key has up to {} letters, digits, _ and -",
                         causalcheck::quoted(step.key), kKeyBytesMax);
    }
    if (step.shape.bytes > kPlanFillerBytesMax ||
        step.value.value_or("").size() > kPlanFillerBytesMax) {
      return fmt::format("has a value of more than {} bytes", kPlanFillerBytesMax);
    }
    if (takes != VerbTakes::kSteps && !named.insert(step.key).second) {
      return fmt::format("uses {} twice; only a transaction may", step.key);
    }
  }
  return {};
}

bool can_be_repeated(const ScriptEntry& entry) {
  const Invocation& call = entry.invocation;
  const ApiVerbRow& row = row_of(call.verb);
  const bool may_follow_reads = row.is_listed || row.group == ApiGroup::kMove ||
                                row.group == ApiGroup::kTransaction ||
                                call.verb == ApiVerb::kClose || call.verb == ApiVerb::kGetAt;
  if (!entry.is(Verb::kInvoke) || !entry.faults.empty() || !may_follow_reads) return false;
  const auto reads = [](const Datum& step) { return step["op"] == "get" || step["op"] == "scan"; };
  return call.verb == ApiVerb::kTransact ? std::ranges::all_of(call.arguments.at(0).items(), reads)
                                         : !entry.writes();
}

std::string problem_with_network(const ScriptEntry& entry) {
  const NetworkTiming& timing = entry.timing;
  if (std::max(timing.after_ms, timing.wait_ms.value_or(0)) > kNetworkWaitMsMax) {
    return fmt::format("waits for more than {} ms", kNetworkWaitMsMax);
  }
  if (timing.events_max != 0 && timing.trigger != NetworkTiming::Trigger::kNone) {
    return R"(has "or_after_events", and so can have no other "or_after_...")";
  }
  if (timing.counts_messages() && (timing.count == 0 || timing.node >= kRealTimeNodesMax)) {
    return R"(needs a "node", and a number of its messages from 1 on)";
  }
  const NetworkChange& change = entry.change;
  if (change.fault && !kFaultsOfNetworks.contains(*change.fault)) {
    return "has a fault that is not among those of a network: " + to_string(kFaultsOfNetworks);
  }
  using enum NetworkChange::Target;
  if (change.target == kEnding && !(change.fault && kToleratedFaults.contains(*change.fault))) {
    return "needs one of these faults for its ending: " + to_string(kToleratedFaults);
  }
  if (change.fault && (change.target == kInvariants || change.target == kLag ||
                       (change.target == kDisks && change.fault != FaultKind::kDelay))) {
    return R"(has a fault that does not fit its "target")";
  }
  if (change.varies &&
      (change.target != kNetwork || change.ms >= kUntilHealedMs ||
       (change.fault != FaultKind::kDelay && change.fault != FaultKind::kReorder))) {
    return R"(has "varies", which needs a delay or a reordering of up to some "ms")";
  }
  if (change.from == 0 || change.to == 0) return "needs a node in each of its lists";
  if (std::abs(std::int64_t{change.ms}) > kUntilHealedMs ||
      (change.ms < 0 && change.fault != FaultKind::kSkew)) {
    return fmt::format(R"(needs an "ms" from 0 to {})", kUntilHealedMs);
  }
  return {};
}

/// The calls that meet a damaged file are made once, so they may write.
bool follows_damage(const CallScript& script, std::size_t settle) {
  const auto damages = [](const ScriptFault& one) { return one.kind == FaultKind::kCorruption; };
  return settle > 0 && std::ranges::any_of(script[settle - 1].faults, damages);
}

bool is_plain_write(const ScriptEntry& entry) {
  return entry.is(Verb::kInvoke) && entry.faults.empty() &&
         row_of(entry.invocation.verb).names_keys();
}

/// The adapter runs a script with a burst by itself, so no entry may need the harness.
std::string problem_beside_burst(const ScriptEntry& entry, const Plan& plan) {
  const bool is_plain = entry.is(Verb::kInvoke) && plan.faults.empty() && entry.start == 0 &&
                        entry.sent == 0 && !entry.reconnects && !entry.is_unanswered &&
                        entry.delays == CallDelays{} && entry.awaits == ScriptEntry::Await::kNo &&
                        !entry.client.contains('~') && entry.points.empty();
  if (!is_plain) {
    return "is in a script with a burst, which can have only a table's calls, without faults, "
           "spans, waits or delays";
  }
  if (entry.burst == 0 || can_be_in_burst(entry.invocation)) return {};
  return "cannot be in a burst, since it needs a handle, a namespace, the clock or a model";
}

std::string problem_with_entry(const ScriptEntry& entry, const Plan& plan) {
  if (client_index(entry.client).value_or(plan.clients) >= plan.clients) {
    return fmt::format("has the client {}; clients are A, B, ... and after a restart A~2, A~3, ...",
                       causalcheck::quoted(entry.client));
  }
  if (std::string problem = problem_with_network(entry); !problem.empty()) return problem;
  for (const ArmedPoint& point : entry.points) {
    if (!is_name_of_point(point.name))
      return fmt::format("needs a name of 1 to {} bytes for each point", kPointNameBytesMax);
    if (!entry.is(Verb::kInvoke) && entry.kind != ScriptEntry::Kind::kNetwork)
      return R"(has "buggify", which only a call of a table or a change of a network can have)";
  }
  if (entry.is(Verb::kNotified)) return "cannot be scripted: subscriptions are checked at the end";
  if (entry.end < entry.start || entry.end > kSpanMax || (entry.start == 0) != (entry.end == 0)) {
    return "needs a span of two ascending numbers from 1 on";
  }
  if (entry.kind == ScriptEntry::Kind::kFault &&
      (entry.faults.size() != 1 || !stands_alone(entry.faults[0].kind))) {
    return R"(is a fault of a request, which belongs into the "faults" of a call)";
  }
  if (entry.hold && !entry.faults.empty() && entry.faults.back().request != 0) {
    return R"(has a "hold", and so can have only one fault, without a "request")";
  }
  std::uint32_t requests = 0;
  for (const ScriptFault& fault : entry.faults) {
    if (entry.is_call() && kFaultsOfEveryRun.contains(fault.kind))
      return fmt::format("has the fault {}, which no single call can have", to_string(fault.kind));
    if (fault.how > kHowMax) return fmt::format(R"(needs a "how" of at most {})", kHowMax);
    if (fault.request < requests || fault.request > kRequestsMax) {
      return R"(needs an ascending "request" for each of its faults)";
    }
    requests = fault.request + 1;
  }
  const CallDelays& d = entry.delays;
  if (std::max({d.pause_us, d.hold_us, d.slow_us, d.lag_us}) > kCallDelayMaxUs) {
    return fmt::format("has a delay of more than {} microseconds", kCallDelayMaxUs);
  }
  if (entry.due_ms > kLongFaultMaxMs) return fmt::format("is due after {} ms", kLongFaultMaxMs);
  if (entry.is_call() && entry.is(Verb::kInvoke) != is_of_api(plan.script)) {
    return R"(is not like the first call; either all calls have "invoke", or none has)";
  }
  return entry.is(Verb::kInvoke) ? problem_with(entry.invocation) : problem_with_steps(entry);
}

}  // namespace

bool is_of_api(const CallScript& script) {
  const auto call = std::ranges::find_if(script, &ScriptEntry::is_call);
  if (call == script.end())
    return !script.empty() && script.front().kind == ScriptEntry::Kind::kNetwork;
  return call->is(Verb::kInvoke);
}

bool ScriptEntry::writes() const {
  if (is(Verb::kInvoke)) return row_of(invocation.verb).writes;
  return std::ranges::any_of(
      steps, [](const ScriptStep& step) { return step.action != StepAction::kGet; });
}

bool can_be_in_burst(const Invocation& call) {
  const ApiVerbRow& row = row_of(call.verb);
  if (!call.on.is_null() || call.handle != 0 || row.group == ApiGroup::kExpiry) return false;
  return row.is_on_map() || call.closes_while_busy() || call.verb == ApiVerb::kMaintain ||
         call.verb == ApiVerb::kSync || call.verb == ApiVerb::kEnqueue ||
         call.verb == ApiVerb::kDequeue || call.verb == ApiVerb::kLength;
}

std::uint64_t calls_in_bursts(const CallScript& script) {
  std::uint64_t calls = 0;
  for (const ScriptEntry& entry : script) calls += entry.burst;
  return calls;
}

ScriptSize size_of(const CallScript& script) {
  ScriptSize size;
  for (const ScriptEntry& entry : script) {
    size.calls += entry.is_call() ? 1U : 0U;
    size.faults += entry.faults.size() + entry.points.size() + (entry.change.fault ? 1 : 0);
  }
  return size;
}

std::vector<std::string> keys_of(const CallScript& script) {
  std::set<std::pair<std::size_t, std::string_view>> sorted;
  for (const ScriptEntry& entry : script) {
    for (const ScriptStep& step : entry.steps) sorted.emplace(step.key.size(), step.key);
  }
  std::vector<std::string> keys;
  keys.reserve(sorted.size());
  for (const auto& [length, key] : sorted) keys.emplace_back(key);
  if (keys.empty()) keys.emplace_back("t0");
  return keys;
}

FaultSet faults_in(const CallScript& script) {
  FaultSet kinds;
  for (const ScriptEntry& entry : script) {
    for (const ScriptFault& fault : entry.faults) kinds.insert(fault.kind);
    if (entry.change.fault) kinds.insert(*entry.change.fault);
  }
  return kinds;
}

bool has_hold(const CallScript& script) {
  return std::ranges::any_of(script, [](const ScriptEntry& one) { return one.hold.has_value(); });
}

bool has_points(const CallScript& script) {
  return std::ranges::any_of(script, [](const ScriptEntry& one) { return !one.points.empty(); });
}

std::size_t settle_in(const CallScript& script) {
  const auto found = std::ranges::find_if(script, [](const ScriptEntry& entry) {
    return entry.is(Verb::kInvoke) && entry.invocation.verb == ApiVerb::kSettle;
  });
  return static_cast<std::size_t>(found - script.begin());
}

std::optional<ClientId> client_index(std::string_view label) {
  constexpr ClientId kLetters = 26;
  const Incarnation who = incarnation_of(label);
  if (who.base.empty() || who.base.size() > 2) return std::nullopt;
  ClientId number = 0;
  for (const char letter : who.base) {
    if (letter < 'A' || letter > 'Z') return std::nullopt;
    number = number * kLetters + static_cast<ClientId>(letter - 'A') + 1;
  }
  const bool is_canonical =
      label == who.base || (who.number > 1 && label == fmt::format("{}~{}", who.base, who.number));
  return is_canonical && number <= kPlanClientsMax ? std::optional(number - 1) : std::nullopt;
}

std::optional<FaultKind> final_fault_of(FaultSet armed) {
  for (const FaultKind kind : {FaultKind::kCorruption, FaultKind::kPowerLoss, FaultKind::kCrash}) {
    if (armed.contains(kind)) return kind;
  }
  return std::nullopt;
}

bool stands_alone(FaultKind kind) {
  constexpr FaultSet kAlone =
      kFaultsOfFolder | FaultSet{FaultKind::kPause,         FaultKind::kPartition,
                                 FaultKind::kFlip,          FaultKind::kSkew,
                                 FaultKind::kRestartClient, FaultKind::kSlowDisk};
  return kAlone.contains(kind);
}

// Each request takes one choice, which is 0 or one more than the kind. A fault takes a second one.
PlannedCall planned_call_of(const ScriptEntry& entry) {
  PlannedCall planned{.draws = entry.draws,
                      .delays = entry.delays,
                      .due_ms = entry.due_ms,
                      .due_fault = entry.due_fault};
  std::uint32_t requests = 0;
  for (const ScriptFault& fault : entry.faults) {
    planned.faults.insert(planned.faults.end(), fault.request - requests, 0);
    planned.faults.insert(planned.faults.end(),
                          {static_cast<std::uint32_t>(fault.kind) + 1, fault.how});
    requests = fault.request + 1;
  }
  return planned;
}

std::vector<ScriptFault> faults_chosen_by(const std::vector<std::uint32_t>& choices) {
  std::vector<ScriptFault> faults;
  for (std::uint32_t at = 0, request = 0; at < choices.size(); ++request) {
    const auto number = static_cast<std::uint32_t>(choices[at++] % kFaultChoices);
    if (number == 0) continue;
    const std::uint32_t how = at < choices.size() ? choices[at++] % (kHowMax + 1) : 0;
    faults.push_back({static_cast<FaultKind>(number - 1), how, request});
  }
  return faults;
}

CallScript with_all_spans(CallScript script) {
  Position next = 1;
  for (auto entry = script.begin(); entry != script.end();) {
    const auto end = std::find_if(entry, script.end(), [](const auto& e) { return e.start == 0; });
    renumber({entry, end}, next);
    entry = end;
    if (entry == script.end()) break;
    entry->start = next++;
    entry->end = next++;
    entry++->sent = 0;
  }
  return script;
}

CallScript with_least_spans(CallScript script) {
  script = with_all_spans(std::move(script));
  Position open_until = 0;
  Position left_out = 0;
  for (ScriptEntry& entry : script) {
    const bool is_alone = entry.start > open_until && entry.end == entry.start + 1;
    open_until = std::max(open_until, entry.end);
    if (is_alone) {
      entry.start = entry.end = 0;
      left_out += 2;
      continue;
    }
    entry.start -= left_out;
    entry.end -= left_out;
    if (entry.sent != 0) entry.sent -= left_out;
  }
  return script;
}

std::string_view misfit_of_network(const Plan& plan, bool has_nodes) {
  const auto is_of_network = [](const ScriptEntry& entry) {
    return entry.kind == ScriptEntry::Kind::kNetwork || entry.timing != NetworkTiming{};
  };
  const auto is_of_others = [](const ScriptEntry& entry) {
    return entry.kind != ScriptEntry::Kind::kNetwork &&
           (!entry.is(Verb::kInvoke) || !entry.faults.empty());
  };
  if (!has_nodes) {
    return std::ranges::any_of(plan.script, is_of_network)
               ? "the script needs nodes on a simulated network (docs/reference/networks.md)"
               : "";
  }
  return plan.script.empty() || plan.long_fault || std::ranges::any_of(plan.script, is_of_others)
             ? "the plan was not made for nodes on a simulated network"
             : "";
}

Plan without_faults(Plan plan, FaultSet kinds) {
  plan.faults = names_of(faults_of(plan.faults) - kinds);
  for (ScriptEntry& entry : plan.script) {
    std::erase_if(entry.faults,
                  [kinds](const ScriptFault& fault) { return kinds.contains(fault.kind); });
  }
  std::erase_if(plan.script, [](const ScriptEntry& entry) {
    return entry.kind == ScriptEntry::Kind::kFault && entry.faults.empty();
  });
  return plan;
}

void fit_to_script(Plan& plan) {
  if (plan.script.empty()) return;
  for (const ScriptEntry& entry : plan.script) {
    plan.clients = std::max(plan.clients, client_index(entry.client).value_or(0) + 1);
  }
  plan.topics = std::max(plan.topics, static_cast<std::uint32_t>(keys_of(plan.script).size()));
  for (const std::string& name : names_of(faults_in(plan.script))) {
    if (!std::ranges::contains(plan.faults, name)) plan.faults.push_back(name);
  }
}

Attempt<void> validate_script(const Plan& plan) {
  if (plan.script.empty()) return {};
  if (!plan.program.empty() || !plan.calls.empty()) {
    return Refusal::because(R"(a plan with a "script" can have neither "program" nor "calls")");
  }
  if (plan.script.size() > kScriptEntriesMax) {
    return Refusal::because(fmt::format("a script has at most {} entries", kScriptEntriesMax));
  }
  const std::uint64_t repeated = calls_in_bursts(plan.script);
  if (repeated > kBurstCallsMax) {
    return Refusal::because(
        fmt::format("the bursts of a script make at most {} calls", kBurstCallsMax));
  }
  std::set<std::pair<std::string_view, std::string_view>> values;
  std::set<std::string_view> gone;
  const std::size_t settle = settle_in(plan.script);
  for (std::size_t i = 0; i < plan.script.size(); ++i) {
    const ScriptEntry& entry = plan.script[i];
    std::string problem = problem_with_entry(entry, plan);
    if (problem.empty() && repeated > 0) problem = problem_beside_burst(entry, plan);
    for (const ScriptStep& step : entry.steps) {
      if (!step.value || values.emplace(step.key, *step.value).second) continue;
      problem = fmt::format("puts {} to {} again; a read could not tell which put it shows",
                            causalcheck::quoted(*step.value), shown(step.key));
    }
    // The final reads of Maelstrom's workloads are operations. Off a network, a wait may follow.
    const bool is_of_ending =
        i > settle && entry.is(Verb::kInvoke) &&
        entry.invocation.verb ==
            (plan.script[settle].timing.wait_ms ? ApiVerb::kOperation : ApiVerb::kWait);
    if (entry.hold && i >= settle) problem = R"(has a "hold", which cannot follow settle)";
    if (!entry.points.empty() && i > settle)
      problem = R"(has "buggify", which cannot follow settle)";
    if (i > settle && !can_be_repeated(entry) && !is_of_ending &&
        !(follows_damage(plan.script, settle) && is_plain_write(entry))) {
      problem = "follows settle, and is not a plain read";
    }
    const bool needs_client =
        entry.kind == ScriptEntry::Kind::kCall || entry.kind == ScriptEntry::Kind::kLeave;
    if (needs_client && gone.contains(entry.client)) problem = "comes after its client has left";
    if (entry.kind == ScriptEntry::Kind::kLeave) gone.insert(entry.client);
    if (!problem.empty()) return Refusal::because(fmt::format("script[{}] {}", i, problem));
  }
  return {};
}

}  // namespace causalcheck
