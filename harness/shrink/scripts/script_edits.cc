#include "harness/shrink/scripts/script_edits.h"

#include <set>
#include <string>
#include <utility>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {

bool has_overlaps(const CallScript& script) {
  Position open_until = 0;
  return std::ranges::any_of(script, [&](const ScriptEntry& entry) {
    return entry.start < std::exchange(open_until, std::max(open_until, entry.end));
  });
}

CallScript sublist(const CallScript& script, const std::function<bool(const ScriptEntry&)>& keeps) {
  CallScript kept;
  kept.reserve(script.size());
  std::set<std::string> connected;
  std::set<std::string> reconnecting;
  const bool has_reconnections = std::ranges::any_of(script, &ScriptEntry::reconnects);
  for (const ScriptEntry& entry : script) {
    const bool may_reconnect = has_reconnections && entry.kind == ScriptEntry::Kind::kCall;
    if (may_reconnect && entry.reconnects) reconnecting.insert(entry.client);
    if (!keeps(entry)) continue;
    kept.push_back(entry);
    if (!may_reconnect) continue;
    const bool is_first = connected.insert(entry.client).second;
    kept.back().reconnects =
        reconnecting.erase(entry.client) > 0 && (!is_first || entry.reconnects);
  }
  return kept;
}

CallScript without(const CallScript& script, std::size_t first, std::size_t count) {
  return sublist(script, [&](const ScriptEntry& entry) {
    const auto place = static_cast<std::size_t>(&entry - script.data());
    return place < first || place >= first + count;
  });
}

CallScript in_sequence(CallScript script) {
  std::ranges::stable_sort(script, {}, [](const ScriptEntry& entry) {
    return entry.has_operations() && !entry.writes() ? entry.end : entry.start;
  });
  return as_they_stand(std::move(script));
}

CallScript as_they_stand(CallScript script) {
  for (ScriptEntry& entry : script) entry.start = entry.end = entry.burst = 0;
  return with_all_spans(std::move(script));
}

void add_wait(const NetworkTiming& dropped, NetworkTiming& next) {
  next.after_ms = std::min(next.after_ms + dropped.after_ms, kNetworkWaitMsMax);
  if (dropped.events_max != 0) next.trigger = NetworkTiming::Trigger::kNone;
  next.events_max = std::max(next.events_max, dropped.events_max);
}

CallScript without_faults(CallScript script, FaultKind kind) {
  NetworkTiming waited;
  std::vector<ArmedPoint> armed;
  for (ScriptEntry& entry : script) {
    entry.points.insert(entry.points.begin(), armed.begin(), armed.end());
    armed = entry.change.fault == kind ? entry.points : std::vector<ArmedPoint>();
    add_wait(waited, entry.timing);
    waited = entry.change.fault == kind ? entry.timing : NetworkTiming{};
    if (std::erase_if(entry.faults, [kind](const ScriptFault& one) { return one.kind == kind; }) >
        0)
      entry.draws.clear();
  }
  return sublist(script, [kind](const ScriptEntry& entry) {
    return entry.change.fault != kind &&
           (entry.kind != ScriptEntry::Kind::kFault || !entry.faults.empty());
  });
}

CallScript fault_alone(const ScriptEntry& entry) {
  if (entry.faults.size() != 1 || !stands_alone(entry.faults[0].kind)) return {};
  return {{.kind = ScriptEntry::Kind::kFault,
           .client = entry.client,
           .start = entry.end,
           .end = entry.end,
           .faults = {{entry.faults[0].kind, entry.faults[0].how}},
           .draws = entry.draws,
           .due_ms = entry.due_ms,
           .due_fault = entry.due_fault}};
}

void reconnect_after(std::size_t place, CallScript& script) {
  std::set<std::string> clients;
  for (std::size_t i = place + 1; i < script.size(); ++i) {
    if (script[i].kind != ScriptEntry::Kind::kCall) continue;
    if (clients.insert(script[i].client).second) script[i].reconnects = true;
  }
}

}  // namespace causalcheck
