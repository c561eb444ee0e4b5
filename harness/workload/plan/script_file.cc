#include "harness/workload/plan/script_file.h"

#include <fmt/format.h>

#include <array>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "harness/formats/json/json_datum.h"

namespace causalcheck {
namespace {

using EntryKind = ScriptEntry::Kind;
using nlohmann::json;

// Each is left out when it is 0.
constexpr std::array<std::pair<const char*, std::uint32_t CallDelays::*>, 4> kDelayMembers{{
    {"hold_us", &CallDelays::hold_us},
    {"lag_us", &CallDelays::lag_us},
    {"pause_us", &CallDelays::pause_us},
    {"slow_us", &CallDelays::slow_us},
}};

std::vector<std::string> action_names() { return {"get", "put", "delete"}; }

/// By ScriptEntry::Await.
std::vector<std::string> await_names() { return {"no", "link", "lag"}; }

void write_step(json& out, const ScriptStep& step) {
  out["key"] = step.key;
  if (step.value) out["value"] = *step.value;
  if (step.shape.kind != ValueKind::kPlain) out["shape"] = to_string(step.shape.kind);
  if (step.shape.bytes != 0) out["bytes"] = step.shape.bytes;
}

ScriptStep read_step(JsonMembers<>& in, StepAction action) {
  ScriptStep step{action, in["key"].text()};
  if (action != StepAction::kPut) return step;
  in["value"].read(step.value);
  if (step.value) return step;
  if (const JsonNode shape = in["shape"]) {
    step.shape.kind =
        static_cast<ValueKind>(shape.index_in({kValueKindNames.begin(), kValueKindNames.end()}));
  }
  in["bytes"].read(step.shape.bytes);
  return step;
}

void write_fault(json& out, const ScriptFault& fault) {
  out["inject"] = to_string(fault.kind);
  if (fault.how != 0) out["how"] = fault.how;
  if (fault.request != 0) out["request"] = fault.request;
}

ScriptFault read_fault(JsonMembers<>& in) {
  ScriptFault fault{static_cast<FaultKind>(in["inject"].index_in(names_of(all_faults())))};
  in["how"].read(fault.how);
  in["request"].read(fault.request);
  return fault;
}

/// By ScriptHold::Repeats.
std::vector<std::string> repeat_names() { return {"no", "retries", "all"}; }

void write_hold(json& out, const ScriptHold& hold) {
  out[hold.counts_writes ? "write" : "gate"] = hold.gate;
  if (hold.is_after) out["after"] = true;
  if (hold.stops_clock) out["stops_clock"] = true;
  if (hold.repeats != ScriptHold::Repeats::kNo)
    out["repeats"] = repeat_names()[static_cast<std::size_t>(hold.repeats)];
}

ScriptHold read_hold(JsonMembers<> in) {
  ScriptHold hold{.counts_writes = static_cast<bool>(in["write"]),
                  .is_after = in["after"].flag(),
                  .stops_clock = in["stops_clock"].flag()};
  in[hold.counts_writes ? "write" : "gate"].read(hold.gate);
  if (in["repeats"])
    hold.repeats = static_cast<ScriptHold::Repeats>(in["repeats"].index_in(repeat_names()));
  in.expect_no_more();
  return hold;
}

void write_point(json& out, const ArmedPoint& point) {
  out["name"] = point.name;
  if (point.skip != 0) out["skip"] = point.skip;
  if (point.node) out["node"] = *point.node;
}

ArmedPoint read_point(JsonMembers<> in) {
  ArmedPoint point{in["name"].text()};
  in["skip"].read(point.skip);
  if (in["node"]) point.node = static_cast<std::uint32_t>(in["node"].number(0, kNodesMax - 1));
  in.expect_no_more();
  return point;
}

/// By NetworkTiming::Trigger.
constexpr std::array<const char*, 3> kTriggerMembers{"", "or_after_sends", "or_after_receipts"};

void write_nodes(json& out, const char* member, NodeMask nodes) {
  for (std::uint32_t node = 0; node < kRealTimeNodesMax && nodes != kAllNodes; ++node) {
    if ((nodes >> node & 1U) != 0) out[member].push_back(node);
  }
}

NodeMask read_nodes(const JsonNode& in) {
  if (!in) return kAllNodes;
  NodeMask nodes = 0;
  for (const JsonNode& node : in.list())
    nodes |= static_cast<NodeMask>(1U << node.number(0, kRealTimeNodesMax - 1));
  return nodes;
}

/// By NetworkChange::Target.
std::vector<std::string> target_names() {
  return {"network", "disks", "ending", "invariants", "lag"};
}

void write_change(json& out, const NetworkChange& change) {
  const bool has_target = change.target != NetworkChange::Target::kNetwork;
  out["network"] = change.fault ? to_string(*change.fault) : has_target ? "set" : "heal";
  if (has_target) out["target"] = target_names()[static_cast<std::size_t>(change.target)];
  write_nodes(out, "from", change.from);
  write_nodes(out, "to", change.to);
  if (change.both_ways) out["both_ways"] = true;
  if (change.stays_down) out["stays_down"] = true;
  if (change.keeps_unsynced) out["keeps_unsynced"] = true;
  if (change.varies) out["varies"] = true;
  if (change.ms != 0) out["ms"] = change.ms;
  if (change.count != 0) out["count"] = change.count;
}

NetworkChange read_change(JsonMembers<>& in) {
  std::vector<std::string> names = names_of(kFaultsOfNetworks);
  names.emplace_back(in["target"] ? "set" : "heal");
  NetworkChange change{parse_fault_kind(names[in["network"].index_in(names)]),
                       read_nodes(in["from"]), read_nodes(in["to"]), in["both_ways"].flag(),
                       in["stays_down"].flag()};
  if (in["ms"])
    change.ms = static_cast<std::int32_t>(in["ms"].signed_number(-kUntilHealedMs, kUntilHealedMs));
  in["count"].read(change.count);
  change.keeps_unsynced = in["keeps_unsynced"].flag();
  change.varies = in["varies"].flag();
  if (in["target"])
    change.target = static_cast<NetworkChange::Target>(in["target"].index_in(target_names()));
  return change;
}

void write_timing(json& out, const NetworkTiming& timing) {
  if (timing.after_ms != 0) out["after_ms"] = timing.after_ms;
  if (timing.events_max != 0) out["or_after_events"] = timing.events_max;
  if (timing.wait_ms) out["wait_ms"] = *timing.wait_ms;
  if (timing.tries_once) out["tries_once"] = true;
  if (timing.trigger == NetworkTiming::Trigger::kOwnCall) out["or_after_own_call"] = true;
  if (!timing.counts_messages()) return;
  out[kTriggerMembers.at(static_cast<std::size_t>(timing.trigger))] = timing.count;
  out["node"] = timing.node;
}

NetworkTiming read_timing(JsonMembers<>& in) {
  NetworkTiming timing;
  in["after_ms"].read(timing.after_ms);
  in["or_after_events"].read(timing.events_max);
  in["wait_ms"].read(timing.wait_ms);
  if (in["or_after_own_call"].flag()) timing.trigger = NetworkTiming::Trigger::kOwnCall;
  timing.tries_once = in["tries_once"].flag();
  for (std::size_t i = 1; i < kTriggerMembers.size(); ++i) {
    if (!in[kTriggerMembers.at(i)]) continue;
    timing.trigger = static_cast<NetworkTiming::Trigger>(i);
    in[kTriggerMembers.at(i)].read(timing.count);
    timing.node = static_cast<std::uint32_t>(in["node"].number(0, kRealTimeNodesMax - 1));
  }
  return timing;
}

void write_arguments(json& out, const ScriptEntry& entry) {
  const VerbTakes takes = row_of(entry.verb).takes;
  for (const ScriptStep& step : entry.steps) {
    if (takes == VerbTakes::kKey) write_step(out, step);
    if (takes == VerbTakes::kKeys) out["keys"].push_back(step.key);
    if (takes != VerbTakes::kSteps) continue;
    json& one = out["steps"].emplace_back();
    one["call"] = action_names()[static_cast<std::size_t>(step.action)];
    write_step(one, step);
  }
  const bool deletes = !entry.steps.empty() && entry.steps[0].action == StepAction::kDelete;
  if (entry.verb == Verb::kPutExpiring) out["ttl_ms"] = (deletes ? kShortTtl : kLongTtl).count();
  if (entry.verb == Verb::kPutIf && deletes) out["deletes"] = true;
  if (entry.expects_nothing) out["expects_nothing"] = true;
  if (entry.awaits_expiry) out["awaits_expiry"] = true;
  if (entry.messages != 0) out["messages"] = entry.messages;
}

StepAction read_action(JsonMembers<>& in, ScriptEntry& entry) {
  if (entry.verb == Verb::kPutIf) {
    entry.expects_nothing = in["expects_nothing"].flag();
    return in["deletes"].flag() ? StepAction::kDelete : StepAction::kPut;
  }
  if (entry.verb == Verb::kPutExpiring) {
    const std::chrono::milliseconds ttl(in["ttl_ms"].signed_number(0, INT64_MAX));
    if (ttl != kShortTtl && ttl != kLongTtl) {
      in["ttl_ms"].refuse(fmt::format("{} or {}", kShortTtl.count(), kLongTtl.count()));
    }
    if (ttl == kLongTtl) return StepAction::kPut;
    entry.awaits_expiry = in["awaits_expiry"].flag();
    return StepAction::kDelete;
  }
  if (entry.verb == Verb::kDelete) return StepAction::kDelete;
  return entry.verb == Verb::kPut ? StepAction::kPut : StepAction::kGet;
}

void read_arguments(JsonMembers<>& in, ScriptEntry& entry) {
  const VerbTakes takes = row_of(entry.verb).takes;
  if (takes == VerbTakes::kKey) entry.steps.push_back(read_step(in, read_action(in, entry)));
  if (takes == VerbTakes::kKeys) {
    for (const JsonNode& key : in["keys"].list()) entry.steps.push_back({.key = key.text()});
  }
  if (takes == VerbTakes::kSteps) {
    for (const JsonNode& node : in["steps"].list()) {
      JsonMembers step(node);
      const auto action = static_cast<StepAction>(step["call"].index_in(action_names()));
      entry.steps.push_back(read_step(step, action));
      step.expect_no_more();
    }
  }
  if (entry.verb == Verb::kReceive) in["messages"].read(entry.messages);
}

void write_invocation(json& out, const Invocation& call) {
  out["invoke"] = call.method();
  if (!call.arguments.items().empty()) out["args"] = json_of_datum(call.arguments);
  if (!call.on.is_null()) out["on"] = json_of_datum(call.on);
  if (call.handle != 0) out["handle"] = call.handle;
}

/// A final read has Verb::kInvoke's place among the names.
Verb read_verb(JsonMembers<>& in, ScriptEntry& entry) {
  if (in["invoke"]) {
    entry.invocation = read_invocation(in, "invoke");
    if (row_of(entry.invocation.verb).is_record()) in["invoke"].refuse("a verb of the store");
    return Verb::kInvoke;
  }
  std::vector<std::string> names;
  names.reserve(kVerbs.size());
  for (const VerbRow& row : kVerbs) names.emplace_back(row.name);
  names.back() = kFinalReadName;
  const auto verb = static_cast<Verb>(in["call"].index_in(names));
  if (verb != Verb::kInvoke) return verb;
  entry.kind = EntryKind::kFinalRead;
  return Verb::kGet;
}

void read_scripted_call(JsonMembers<>& in, ScriptEntry& entry) {
  entry.verb = read_verb(in, entry);
  read_arguments(in, entry);
  if (entry.kind == EntryKind::kFinalRead) return;
  entry.reconnects = in["reconnects"].flag();
  entry.is_unanswered = in["unanswered"].flag();
  entry.is_bulk = in["bulk"].flag();
  if (entry.verb == Verb::kInvoke && in["awaits"]) {
    entry.awaits = static_cast<ScriptEntry::Await>(in["awaits"].index_in(await_names()));
  }
  if (entry.verb == Verb::kInvoke && in["hold"]) entry.hold = read_hold(JsonMembers(in["hold"]));
  if (!in["faults"]) return;
  for (const JsonNode& node : in["faults"].list()) {
    JsonMembers fault(node);
    entry.faults.push_back(read_fault(fault));
    fault.expect_no_more();
  }
}

}  // namespace

Invocation read_invocation(JsonMembers<>& in, const std::string& member) {
  const Datum on = datum_of(in["on"].parsed());
  std::optional<Invocation> call = invocation_of(in[member].text(), on.is_number());
  if (!call) {
    in[member].refuse("a verb of docs/reference/tables.md, such as get or get.WAY");
    return {};
  }
  if (in["args"]) call->arguments = datum_of(in["args"].parsed());
  call->on = on;
  in["handle"].read(call->handle);
  return *std::move(call);
}

void write_delays(json& out, const CallDelays& delays) {
  for (const auto& [name, member] : kDelayMembers) {
    if (delays.*member != 0) out[name] = delays.*member;
  }
  if (!delays.lag_node.empty()) out["lag_node"] = delays.lag_node;
}

void read_delays(JsonMembers<>& in, CallDelays& delays) {
  for (const auto& [name, member] : kDelayMembers) in[name].read(delays.*member);
  in["lag_node"].read(delays.lag_node);
}

json script_entry_to_json(const ScriptEntry& entry) {
  json out = json::object();
  if (entry.kind == EntryKind::kFinalRead) {
    out["call"] = kFinalReadName;
    for (const ScriptStep& step : entry.steps) write_step(out, step);
    return out;
  }
  write_timing(out, entry.timing);
  if (entry.kind == EntryKind::kNetwork) {
    write_change(out, entry.change);
  } else if (entry.kind == EntryKind::kLeave) {
    out["leaves"] = entry.client;
  } else if (entry.kind == EntryKind::kFault) {
    for (const ScriptFault& fault : entry.faults) write_fault(out, fault);
    if (entry.client != "A") out["client"] = entry.client;
  } else {
    if (entry.verb == Verb::kInvoke) {
      write_invocation(out, entry.invocation);
    } else {
      out["call"] = row_of(entry.verb).name;
    }
    out["client"] = entry.client;
    write_arguments(out, entry);
    for (const ScriptFault& fault : entry.faults) write_fault(out["faults"].emplace_back(), fault);
  }
  if (entry.hold) write_hold(out["hold"], *entry.hold);
  for (const ArmedPoint& point : entry.points) write_point(out["buggify"].emplace_back(), point);
  if (entry.reconnects) out["reconnects"] = true;
  if (entry.is_unanswered) out["unanswered"] = true;
  if (entry.is_bulk) out["bulk"] = true;
  if (entry.awaits != ScriptEntry::Await::kNo) {
    out["awaits"] = await_names()[static_cast<std::size_t>(entry.awaits)];
  }
  if (entry.start != 0) out["span"] = {entry.start, entry.end};
  if (entry.sent != 0) out["sent"] = entry.sent;
  if (entry.burst != 0) out["burst"] = entry.burst;
  if (!entry.draws.empty()) out["draws"] = entry.draws;
  if (entry.due_ms != 0) out["due_ms"] = entry.due_ms;
  if (entry.due_fault != 0) out["due_fault"] = entry.due_fault;
  write_delays(out, entry.delays);
  return out;
}

ScriptEntry read_script_entry(JsonMembers<> json) {
  ScriptEntry entry;
  if (json["network"]) {
    entry.kind = EntryKind::kNetwork;
    entry.change = read_change(json);
  } else if (json["call"] || !(json["inject"] || json["leaves"])) {
    read_scripted_call(json, entry);
  } else if (json["inject"]) {
    entry.kind = EntryKind::kFault;
    entry.faults.push_back(read_fault(json));
  } else {
    entry.kind = EntryKind::kLeave;
    entry.client = json["leaves"].text();
  }
  if (entry.kind != EntryKind::kFinalRead) {
    json["client"].read(entry.client);
    std::vector<Position> span{0, 0};
    json["span"].read(span);
    if (span.size() != 2) json["span"].refuse("a start and an end");
    span.resize(2);
    entry.start = span[0];
    entry.end = span[1];
    json["sent"].read(entry.sent);
    json["burst"].read(entry.burst);
    json["draws"].read(entry.draws);
    json["due_ms"].read(entry.due_ms);
    json["due_fault"].read(entry.due_fault);
    read_delays(json, entry.delays);
    entry.timing = read_timing(json);
    if (json["buggify"]) {
      for (const JsonNode& point : json["buggify"].list())
        entry.points.push_back(read_point(JsonMembers(point)));
    }
  }
  json.expect_no_more();
  return entry;
}

}  // namespace causalcheck
