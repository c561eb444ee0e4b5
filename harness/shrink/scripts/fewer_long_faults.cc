#include "harness/shrink/scripts/fewer_long_faults.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "harness/shrink/scripts/guesses.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using FaultNumbers = std::vector<std::uint32_t>;  // ascending

/// When a call is due that follows `fault` and its recovery.
std::uint32_t time_after(const LongFault& fault) {
  return std::min(fault.length_ms + fault.recovery_ms + kDueAtEffect, kLongFaultMaxMs);
}

PlanAndScript with_only(const FaultNumbers& kept, Plan plan, const CallScript& script) {
  const std::vector<LongFault> all = long_faults_of(plan);
  const auto is_kept = [&kept](std::uint32_t fault) {
    return std::ranges::binary_search(kept, fault);
  };
  std::vector<LongFault> faults;
  for (const std::uint32_t i : kept) {
    LongFault& fault = faults.emplace_back(all[i]);
    if (i > 0 && is_kept(i - 1)) continue;
    fault.overlaps = false;
    if (i > 0 && fault.target == LongFault::Target::kSame) fault.target = all[i - 1].target;
  }
  CallScript calls = sublist(script, [&](const ScriptEntry& entry) {
    return entry.due_ms == 0 || entry.is_involved || is_kept(entry.due_fault) ||
           entry.kind != ScriptEntry::Kind::kCall;
  });
  for (ScriptEntry& entry : calls) {
    if (entry.due_ms == 0) continue;
    const auto up_to_it =
        static_cast<std::uint32_t>(std::ranges::upper_bound(kept, entry.due_fault) - kept.begin());
    // A call of a dropped fault is made once the kept fault before it is over.
    if (!is_kept(entry.due_fault)) {
      entry.due_ms = up_to_it == 0 ? 0 : time_after(faults[up_to_it - 1]);
    }
    entry.due_fault = std::max(up_to_it, 1U) - 1;
  }
  set_long_faults(std::move(faults), plan);
  plan.faults = names_of(faults_in(calls) | kinds_of_long_faults(plan));
  return {std::move(plan), std::move(calls)};
}

/// The faults in the order in which they are suspected: those during which the calls of the failure
/// were made, then the later ones, then the earlier ones. Those after the failure come last.
FaultNumbers by_suspicion(std::uint32_t count, const CallScript& script) {
  FaultNumbers order;
  const auto add = [&](std::uint32_t fault) {
    if (fault < count && std::ranges::count(order, fault) == 0) order.push_back(fault);
  };
  for (auto entry = script.rbegin(); entry != script.rend(); ++entry) {
    if (entry->is_involved && entry->due_ms > 0) add(entry->due_fault);
  }
  const bool has_clue = std::ranges::any_of(script, &ScriptEntry::is_involved);
  const std::uint32_t first = order.empty() ? (has_clue ? 0 : count) : std::ranges::min(order);
  const auto last =
      std::find_if(script.rbegin(), script.rend(), std::mem_fn(&ScriptEntry::is_involved));
  const bool shows_in_fault = last != script.rend() && last->due_ms > 0 && !last->writes();
  const std::uint32_t begun = shows_in_fault ? std::min(count, last->due_fault + 1) : count;
  for (std::uint32_t fault = first; fault < begun; ++fault) add(fault);
  for (std::uint32_t fault = first; fault-- > 0;) add(fault);
  for (std::uint32_t fault = begun; fault < count; ++fault) add(fault);
  return order;
}

/// Two faults of each kind and target come before any third. A rolling restart has a dozen alike,
/// and trying each alone would take all the time.
FaultNumbers with_repeats_last(const std::vector<LongFault>& faults, FaultNumbers order) {
  std::map<std::pair<std::string, LongFault::Target>, std::uint32_t> seen;
  std::vector<std::uint32_t> round(faults.size());
  for (const std::uint32_t i : order) round[i] = seen[{faults[i].kind, faults[i].target}]++ / 2;
  std::ranges::stable_sort(order, {}, [&round](std::uint32_t i) { return round[i]; });
  return order;
}

/// Of a table, and on no handle.
bool is_plain_call(const ScriptEntry& entry, ApiVerb verb) {
  return entry.is(Verb::kInvoke) && entry.invocation.verb == verb &&
         !entry.invocation.on.is_number();
}

/// `put` without its faults, and a read of its key after the long faults. `script` has that put.
CallScript with_final_read(ScriptEntry put, const CallScript& script) {
  put.reconnects = put.is_bulk = false;
  if (!put.is(Verb::kInvoke)) {
    return as_they_stand(
        {put, {.kind = ScriptEntry::Kind::kFinalRead, .steps = {{.key = put.steps[0].key}}}});
  }
  const auto get = std::ranges::find_if(
      script, [](const ScriptEntry& entry) { return is_plain_call(entry, ApiVerb::kGet); });
  if (get == script.end()) return script;
  put.faults.clear();
  put.start = put.end = 0;
  ScriptEntry read{.verb = Verb::kInvoke, .client = put.client, .invocation = get->invocation};
  read.invocation.arguments = Datum::of_list({put.invocation.arguments.at(0)});
  read.invocation.on = put.invocation.on;
  return as_they_stand({put, {.verb = Verb::kInvoke, .invocation = {ApiVerb::kSettle}}, read});
}

/// `read` on a new connection, once the only long fault of its plan is over.
ScriptEntry after_only_fault(ScriptEntry read) {
  read.reconnects = true;
  // At a fixed time it would meet a node that restarts slowly.
  read.due_ms = kDueAtTrigger;
  read.due_fault = 1;  // one past the only fault
  return read;
}

/// Such a `guess` of a table with a plain get, on a new connection and once its one fault is over.
/// A final read would wait for a lost write until its time is up.
PlanAndScript without_settling(PlanAndScript guess) {
  guess.script = as_they_stand({guess.script.front(), after_only_fault(guess.script.back())});
  return guess;
}

/// The newest put of the failure, or else the last one before it.
CallScript::const_reverse_iterator suspected_put(const CallScript& script) {
  const auto is_put = [](const ScriptEntry& entry) {
    return entry.is(Verb::kPut) ||
           (entry.is(Verb::kInvoke) && entry.invocation.verb == ApiVerb::kPut);
  };
  const auto failure =
      std::find_if(script.rbegin(), script.rend(), std::mem_fn(&ScriptEntry::is_involved));
  const auto own = std::find_if(failure, script.rend(), [&](const ScriptEntry& entry) {
    return entry.is_involved && is_put(entry);
  });
  return own != script.rend() ? own : std::find_if(failure, script.rend(), is_put);
}

/// That put and the final read of its key, with one fault at a time. Most
/// failures of clusters are a lost write, and their runs are too slow to delete down to it.
std::vector<PlanAndScript> lost_write_guesses(const Plan& plan, const CallScript& script,
                                              FaultNumbers suspects) {
  constexpr std::size_t kSuspectsMax = 4;
  const auto put = suspected_put(script);
  if (put == script.rend()) return {};
  const CallScript plain = with_final_read(*put, script);
  if (plain.size() >= script.size()) return {};
  const std::vector<LongFault> faults = long_faults_of(plan);
  const auto hits_all = [&](std::uint32_t fault) {
    return faults[fault].target == LongFault::Target::kAll;
  };
  // A leader that is cut off may go on taking writes.
  const auto isolates = [&](std::uint32_t fault) {
    return faults[fault].kind == to_string(FaultKind::kPartition) &&
           faults[fault].target == LongFault::Target::kLeader;
  };
  std::ranges::stable_sort(suspects, {}, [&](std::uint32_t fault) {
    return fault == put->due_fault ? 0 : isolates(fault) ? 1 : hits_all(fault) ? 2 : 3;
  });
  std::set<std::pair<std::string, LongFault::Target>> tried;
  std::vector<PlanAndScript> guesses;
  std::vector<PlanAndScript> settled;
  for (const std::uint32_t fault : suspects) {
    if (settled.size() == kSuspectsMax) break;
    if (!tried.emplace(faults[fault].kind, faults[fault].target).second) continue;
    // No write succeeds while all nodes are down, and one after that meets no fault. The newest put
    // may come long after the fault that lost an earlier one.
    CallScript calls = plain;
    ScriptEntry& write = calls.front();
    if (hits_all(fault)) {
      write.due_ms = write.due_fault = 0;
    } else if (isolates(fault) || fault < put->due_fault) {
      write.due_ms = kDueAtEffect;
      write.due_fault = fault;
    }
    settled.push_back(with_only({fault}, plan, calls));
    if (put->is(Verb::kInvoke)) guesses.push_back(without_settling(settled.back()));
  }
  guesses.insert(guesses.end(), settled.begin(), settled.end());
  return guesses;
}

/// For a get that went wrong during a fault: a put before that fault, and then rounds of a put and
/// of gets on new connections. One round may come after the failover, and reach the old leader.
std::optional<PlanAndScript> stale_read_guess(const Plan& plan, const CallScript& script) {
  constexpr std::uint32_t kRounds = 3;
  constexpr std::size_t kGetsOfARound = 3;
  const auto get =
      std::find_if(script.rbegin(), script.rend(), std::mem_fn(&ScriptEntry::is_involved));
  const std::vector<LongFault> faults = long_faults_of(plan);
  if (get == script.rend() || !is_plain_call(*get, ApiVerb::kGet) || get->due_ms == 0 ||
      get->due_fault >= faults.size())
    return std::nullopt;
  CallScript calls;
  std::vector<Datum> values;
  for (const ScriptEntry& put : script) {
    if (!is_plain_call(put, ApiVerb::kPut) || values.size() > kRounds) continue;
    const Datum& value = put.invocation.arguments.at(1);
    if (std::ranges::count(values, value) > 0) continue;
    const auto round = static_cast<std::uint32_t>(values.size());
    values.push_back(value);
    ScriptEntry entry{.verb = Verb::kInvoke, .client = put.client, .invocation = put.invocation};
    entry.invocation.arguments = Datum::of_list({get->invocation.arguments.at(0), value});
    entry.due_ms = faults[get->due_fault].length_ms * round / (kRounds + 1);
    entry.due_fault = round == 0 ? 0 : get->due_fault;
    calls.push_back(entry);
    entry.client = get->client;
    entry.invocation = get->invocation;
    entry.reconnects = true;
    if (round > 0) calls.insert(calls.end(), kGetsOfARound, entry);
  }
  if (values.size() <= kRounds || calls.size() >= script.size()) return std::nullopt;
  return with_only({get->due_fault}, plan, as_they_stand(calls));
}

/// The long faults between the calls of the failure, from the first to behind the last. The first
/// may have been over when those calls began.
std::pair<std::uint32_t, std::uint32_t> faults_of_failure(const Plan& plan,
                                                          const CallScript& script) {
  const auto count = static_cast<std::uint32_t>(long_faults_of(plan).size());
  std::uint32_t begun = 0;
  std::optional<std::uint32_t> first;
  std::uint32_t end = count;
  for (std::size_t i = 0, settle = settle_in(script); i < script.size(); ++i) {
    const ScriptEntry& entry = script[i];
    if (entry.due_ms > 0) begun = std::clamp(entry.due_fault + 1, begun, count);
    if (i == settle || entry.kind == ScriptEntry::Kind::kFinalRead) begun = count;
    if (!entry.is_involved) continue;
    // A read with no known cause may miss what any earlier fault has lost.
    if (!first) first = entry.writes() ? std::max(begun, 1U) - 1 : 0;
    end = begun;
  }
  return {first.value_or(0), end};
}

/// `calls` of `script` with the long faults from `first` up to `end`. None if that saves little.
std::optional<PlanAndScript> with_range(const Plan& plan, const CallScript& script,
                                        const CallScript& calls, std::uint32_t first,
                                        std::uint32_t end) {
  if (!has_fault_sequence(plan)) return std::nullopt;
  FaultNumbers kept;
  for (std::uint32_t fault = first; fault < end; ++fault) kept.push_back(fault);
  PlanAndScript part = with_only(kept, plan, calls);
  if (kept.size() == long_faults_of(plan).size() && 10 * part.script.size() > 9 * script.size())
    return std::nullopt;
  return part;
}

/// Without its client, its time and its faults.
ScriptEntry bare_call(const ScriptEntry& entry) {
  return {.verb = Verb::kInvoke, .invocation = entry.invocation, .is_involved = entry.is_involved};
}

/// The last writes up to the first involved one, and the maintenance from there until `fault`.
/// If that `is_aimed`, the calls that it waits for stay due at its trigger.
CallScript calm_writes(const CallScript& script, std::uint32_t fault, bool is_aimed) {
  constexpr std::ptrdiff_t kCallsMax = 32;
  CallScript calls;
  bool is_after_write = false;
  for (const ScriptEntry& entry : script) {
    const bool is_in_fault =
        std::pair(entry.due_fault, entry.due_ms) > std::pair(fault, kDueAtTrigger);
    if (is_after_write && (is_in_fault || entry.invocation.verb == ApiVerb::kSettle)) break;
    const ApiVerbRow& row = row_of(entry.invocation.verb);
    const bool changes = row.group == ApiGroup::kUpkeep || (row.writes && !is_after_write);
    ScriptEntry call = bare_call(entry);
    if (is_aimed && is_after_write && entry.due_fault == fault && entry.due_ms == kDueAtTrigger)
      call.due_ms = kDueAtTrigger;
    const bool repeats = !calls.empty() && calls.back().invocation == call.invocation &&
                         calls.back().due_ms == call.due_ms;
    if (entry.is(Verb::kInvoke) && changes && !repeats && !entry.invocation.on.is_number())
      calls.push_back(std::move(call));
    is_after_write = is_after_write || entry.is_involved;
  }
  calls.erase(calls.begin(), calls.end() - std::min(std::ssize(calls), kCallsMax));
  return calls;
}

}  // namespace

std::optional<PlanAndScript> without_tail(const Plan& plan, const CallScript& script) {
  return with_range(plan, script, up_to_failure(script), 0, faults_of_failure(plan, script).second);
}

std::vector<PlanAndScript> calm_slices(const Plan& plan, const CallScript& script) {
  using enum FaultKind;
  constexpr FaultSet kRestarts{kCrash, kPowerLoss, kShutdown, kIoError, kUpgrade};
  constexpr std::size_t kSuspectsMax = 2;
  const auto write = std::ranges::find_if(script, &ScriptEntry::is_involved);
  const auto read =
      std::find_if(script.rbegin(), script.rend(), std::mem_fn(&ScriptEntry::is_involved));
  if (!has_fault_sequence(plan) || write == script.end() || !write->is(Verb::kInvoke) ||
      !write->writes() || !row_of(read->invocation.verb).only_reads_map() ||
      read->invocation.on.is_number())
    return {};
  const std::vector<LongFault> faults = long_faults_of(plan);
  const auto [first, end] = faults_of_failure(plan, script);
  std::vector<PlanAndScript> slices;
  std::set<std::string> tried;
  for (std::uint32_t fault = first; fault < end && tried.size() < kSuspectsMax; ++fault) {
    const bool was_over = write->due_fault == fault && write->due_ms > kDueAtEffect;
    if (was_over || (faults_of({faults[fault].kind}) & kRestarts).empty() ||
        !tried.insert(faults[fault].kind).second)
      continue;
    for (const CallScript& some : {on_keys_of_failure(script), script}) {
      PlanAndScript slice = with_only({fault}, plan, {});
      slice.script = calm_writes(some, fault, faults[fault].aim.has_value());
      slice.script.push_back(after_only_fault(bare_call(*read)));
      slice.script = as_they_stand(std::move(slice.script));
      if (slice.script.size() < script.size()) slices.push_back(std::move(slice));
    }
  }
  return slices;
}

std::optional<PlanAndScript> only_slice(const Plan& plan, const CallScript& script) {
  const auto [first, end] = faults_of_failure(plan, script);
  return with_range(plan, script, on_keys_of_failure(script), first, end);
}

std::vector<PlanAndScript> with_fewer_long_faults(const Plan& plan, const CallScript& script) {
  if (!has_fault_sequence(plan)) return {};
  const std::vector<LongFault> faults = long_faults_of(plan);
  const auto count = static_cast<std::uint32_t>(faults.size());
  const FaultNumbers order = by_suspicion(count, script);
  std::vector<FaultNumbers> parts;
  const auto add = [&](FaultNumbers part) {
    if (part.size() < count && std::ranges::count(parts, part) == 0)
      parts.push_back(std::move(part));
  };
  if (count == 1) add({});
  for (const std::uint32_t fault : with_repeats_last(faults, order)) add({fault});
  for (const std::uint32_t fault : order) {
    if (fault > 0) add({fault - 1, fault});
  }
  for (auto dropped = order.rbegin(); dropped != order.rend(); ++dropped) {
    FaultNumbers others = order;
    std::erase(others, *dropped);
    std::ranges::sort(others);
    add(std::move(others));
  }
  std::vector<PlanAndScript> all = lost_write_guesses(plan, script, order);
  // Its own fault may also have lost the write, which is the shorter failure.
  if (const std::optional<PlanAndScript> stale = stale_read_guess(plan, script))
    all.insert(all.begin() + (all.empty() ? 0 : 1), *stale);
  if (std::ranges::any_of(script, &ScriptEntry::is_bulk)) {
    all.push_back({plan, sublist(script, [](const ScriptEntry& entry) {
                     return !entry.is_bulk || entry.is_involved;
                   })});
  }
  for (const FaultNumbers& part : parts) all.push_back(with_only(part, plan, script));
  return all;
}

}  // namespace causalcheck
