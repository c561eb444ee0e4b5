#include "harness/workload/plan/plan_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "harness/formats/json/json_document.h"
#include "harness/formats/json/json_node.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/files/text_input.h"
#include "harness/support/text/hex_hash.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/method_knobs.h"
#include "harness/workload/plan/plan_upgrade.h"
#include "harness/workload/plan/script_file.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using Json = nlohmann::json;  // its objects are sorted by key

// Every knob by its name in files: the one list both directions use.
struct Knob {
  const char* name;
  std::uint32_t Workload::*value;
};
constexpr Knob kKnobs[] = {
    {"answer_permille", &Workload::answer_permille},
    {"delete_permille", &Workload::delete_permille},
    {"filler_bytes", &Workload::filler_bytes},
    {"join_late", &Workload::join_late},
    {"leave_permille", &Workload::leave_permille},
    {"offline_permille", &Workload::offline_permille},
    {"only_read", &Workload::only_read},
    {"only_write", &Workload::only_write},
    {"reread_permille", &Workload::reread_permille},
    {"restart_permille", &Workload::restart_permille},
};

// Those of plans whose shape was drawn. They are left out when they are 0.
constexpr Knob kShapeKnobs[] = {
    {"awkward_permille", &Workload::awkward_permille},
    {"burst_max", &Workload::burst_max},
    {"cold_permille", &Workload::cold_permille},
    {"hot_topics", &Workload::hot_topics},
    {"size_max", &Workload::size_max},
    {"sized_permille", &Workload::sized_permille},
};

// The same of those that may not be told, and are then left out.
struct PowerKnob {
  const char* name;
  std::optional<std::uint32_t> Workload::*value;
};
constexpr PowerKnob kPowerKnobs[] = {
    {"conditional_permille", &Workload::conditional_permille},
    {"read_many_permille", &Workload::read_many_permille},
    {"transaction_permille", &Workload::transaction_permille},
};

// The first word of an enumeration is left out.
template <class Word, class Names>
void write_word(Json& json, const char* member, Word word, const Names& names) {
  if (word != Word{}) json[member] = names[static_cast<std::size_t>(word)];
}

template <class Word, class Names>
void read_word(const JsonNode& node, Word& word, const Names& names) {
  if (!node) return;
  word = static_cast<Word>(node.index_in(std::vector<std::string>(names.begin(), names.end())));
}

Json long_fault_to_json(const LongFault& fault) {
  Json json = {{"kind", fault.kind},
               {"target", kLongFaultTargets[static_cast<std::size_t>(fault.target)]},
               {"pick", fault.pick},
               {"after_events", fault.after_events},
               {"length_ms", fault.length_ms},
               {"recovery_ms", fault.recovery_ms}};
  if (fault.in_sequence) json["in_sequence"] = true;
  if (fault.overlaps) json["overlaps"] = true;
  if (fault.is_graceful) json["graceful"] = true;
  if (fault.needs_new_cluster) json["new_cluster"] = true;
  if (fault.aim) {
    json["aim"] = {{"from", kFileAimStarts[static_cast<std::size_t>(fault.aim->from)]},
                   {"calls", fault.aim->calls}};
    if (!fault.aim->phase.empty()) json["aim"]["phase"] = fault.aim->phase;
    if (!fault.aim->call.empty()) json["aim"]["call"] = fault.aim->call;
  }
  return json;
}

Json call_to_json(const PlannedCall& call) {
  Json json = {{"at", call.at}};
  if (!call.draws.empty()) json["draws"] = call.draws;
  if (!call.faults.empty()) json["faults"] = call.faults;
  write_delays(json, call.delays);
  write_word(json, "value", call.value.kind, kValueKindNames);
  write_word(json, "via", call.variant.via, kViaNames);
  if (call.due_ms != 0) json["due_ms"] = call.due_ms;
  if (call.due_fault != 0) json["due_fault"] = call.due_fault;
  if (call.value.bytes != 0) json["bytes"] = call.value.bytes;
  return json;
}

std::string dumped(const Json& json) {
  return json.dump(-1, ' ', true, Json::error_handler_t::replace);
}

Json shape_to_json(const Plan& plan) {
  Json workload = Json::object();
  for (const Knob& knob : kKnobs) workload[knob.name] = plan.workload.*knob.value;
  for (const PowerKnob& knob : kPowerKnobs) {
    if (const auto value = plan.workload.*knob.value) workload[knob.name] = *value;
  }
  for (const MethodKnob& knob : kMethodKnobs) {
    if (const auto value = plan.workload.*knob.told) workload[knob.name] = *value;
  }
  for (const Knob& knob : kShapeKnobs) {
    if (plan.workload.*knob.value != 0) workload[knob.name] = plan.workload.*knob.value;
  }
  const Strategy& s = plan.strategy;
  Json strategy = {{"kind", to_string(s.kind)}, {"change_points", s.change_points},
                   {"order", s.order},          {"stalled_client", s.stalled_client},
                   {"stall_at", s.stall_at},    {"stall_length", s.stall_length}};
  Json json = {{"format", kPlanFormat},
               {"version", kPlanVersion},
               {"seed", plan.seed},
               {"backend", plan.backend},
               {"clients", plan.clients},
               {"topics", plan.topics},
               {"events", plan.events},
               {"pipeline", plan.pipeline},
               {"workload", std::move(workload)},
               {"strategy", std::move(strategy)},
               {"clock_offsets_ms", plan.clock_offsets_ms},
               {"faults", plan.faults}};
  if (!plan.kind.empty()) json["kind"] = plan.kind;
  if (plan.turn) json["turn"] = *plan.turn;
  if (!plan.program.empty()) json["program"] = program_text(plan.program);
  if (plan.topics_apart) json["topics_apart"] = true;
  if (plan.converges) json["converges"] = true;
  if (plan.file_system != FileSystem::kJournal) json["file_system"] = to_string(plan.file_system);
  if (plan.long_fault) json["long_fault"] = long_fault_to_json(*plan.long_fault);
  for (const LongFault& fault : plan.later_faults) {
    json["later_faults"].push_back(long_fault_to_json(fault));
  }
  if (plan.keeps_connections) json["keeps_connections"] = true;
  if (plan.network_events_max != 0) json["network_events_max"] = plan.network_events_max;
  if (!plan.script.empty()) {
    for (const ScriptEntry& entry : plan.script)
      json["script"].push_back(script_entry_to_json(entry));
    if (plan.workload == Workload{}) json.erase("workload");
    if (plan.strategy == Strategy{}) json.erase("strategy");
  }
  if (!plan.options.empty()) json["options"] = plan.options;
  if (is_of_api(plan.script)) json["store"] = plan.store == StoreNeed::kAny ? "any" : "disposable";
  if (plan.tries != 0) json["tries"] = plan.tries;
  if (plan.choices) json["choices"] = *plan.choices;
  for (const PlannedCall& call : plan.calls) json["calls"].push_back(call_to_json(call));
  for (const auto& [name, value] : plan.environment) json["environment"][name] = value;
  return json;
}

Json plan_and_hash(const Plan& plan) {
  Json json = shape_to_json(plan);
  std::string hash = hex_hash(dumped(json));
  json["hash"] = std::move(hash);
  return json;
}

PlannedCall read_call(JsonMembers<> json) {
  PlannedCall call;
  json["at"].read(call.at);
  json["draws"].read(call.draws);
  json["faults"].read(call.faults);
  read_delays(json, call.delays);
  read_word(json["value"], call.value.kind, kValueKindNames);
  read_word(json["via"], call.variant.via, kViaNames);
  json["due_ms"].read(call.due_ms);
  json["due_fault"].read(call.due_fault);
  json["bytes"].read(call.value.bytes);
  json.expect_no_more();
  return call;
}

void read_workload(JsonMembers<> json, Workload& workload) {
  for (const Knob& knob : kKnobs) json[knob.name].read(workload.*knob.value);
  for (const MethodKnob& knob : kMethodKnobs) json[knob.name].read(workload.*knob.told);
  for (const Knob& knob : kShapeKnobs) json[knob.name].read(workload.*knob.value);
  for (const PowerKnob& knob : kPowerKnobs) json[knob.name].read(workload.*knob.value);
  json.expect_no_more();
}

void read_strategy(JsonMembers<> json, Strategy& strategy) {
  std::vector<std::string> kinds;
  for (const StrategyKind kind : kStrategyKinds) kinds.emplace_back(to_string(kind));
  if (const JsonNode kind = json["kind"]) strategy.kind = kStrategyKinds[kind.index_in(kinds)];
  json["change_points"].read(strategy.change_points);
  json["order"].read(strategy.order);
  json["stalled_client"].read(strategy.stalled_client);
  json["stall_at"].read(strategy.stall_at);
  json["stall_length"].read(strategy.stall_length);
  json.expect_no_more();
}

void read_file_aim(JsonMembers<> json, FileAim& aim) {
  read_word(json["from"], aim.from, kFileAimStarts);
  json["calls"].read(aim.calls);
  json["phase"].read(aim.phase);
  json["call"].read(aim.call);
  json.expect_no_more();
}

void read_long_fault(JsonMembers<> json, LongFault& fault) {
  json["kind"].read(fault.kind);
  read_word(json["target"], fault.target, kLongFaultTargets);
  json["pick"].read(fault.pick);
  json["after_events"].read(fault.after_events);
  json["length_ms"].read(fault.length_ms);
  json["recovery_ms"].read(fault.recovery_ms);
  fault.in_sequence = json["in_sequence"].flag();
  fault.overlaps = json["overlaps"].flag();
  fault.is_graceful = json["graceful"].flag();
  fault.needs_new_cluster = json["new_cluster"].flag();
  if (const JsonNode aim = json["aim"]) read_file_aim(JsonMembers(aim), fault.aim.emplace());
  json.expect_no_more();
}

void read_members(JsonMembers<> json, LoadedPlan& loaded) {
  Plan& plan = loaded.plan;
  if (json["format"].parsed() != kPlanFormat)
    json["format"].refuse(causalcheck::quoted(kPlanFormat));
  if (json["version"].number(0, UINT64_MAX) != kPlanVersion) {
    json["version"].refuse(fmt::format("1 or {}, which this program reads", kPlanVersion));
  }
  json["hash"].read(loaded.stored_hash);
  json["seed"].read(plan.seed);
  json["backend"].read(plan.backend);
  if (plan.backend.contains('\0'))
    json["backend"].refuse("free of \\u0000, at which a command would end");
  json["clients"].read(plan.clients);
  json["topics"].read(plan.topics);
  json["events"].read(plan.events);
  json["pipeline"].read(plan.pipeline);
  json["clock_offsets_ms"].read(plan.clock_offsets_ms);
  json["faults"].read(plan.faults);
  json["choices"].read(plan.choices);
  plan.topics_apart = json["topics_apart"].flag();
  plan.converges = json["converges"].flag();
  if (const JsonNode model = json["file_system"]) {
    plan.file_system = static_cast<FileSystem>(model.index_in({"journal", "posix"}));
  }
  if (const JsonNode calls = json["calls"]) {
    for (const JsonNode& call : calls.list()) plan.calls.push_back(read_call(JsonMembers(call)));
  }
  json["environment"].read(plan.environment);
  plan.keeps_connections = json["keeps_connections"].flag();
  json["network_events_max"].read(plan.network_events_max);
  json["kind"].read(plan.kind);
  json["turn"].read(plan.turn);
  json["tries"].read(plan.tries);
  json["options"].read(plan.options);
  if (const JsonNode script = json["script"]) {
    for (const JsonNode& entry : script.list(kScriptEntriesMax)) {
      plan.script.push_back(read_script_entry(JsonMembers(entry)));
    }
    // The empty sublist runs, too.
    if (plan.script.empty()) {
      plan.script.push_back({.kind = ScriptEntry::Kind::kFinalRead, .steps = {{.key = "t0"}}});
    }
  }
  if (const JsonNode store = json["store"]) {
    plan.store = static_cast<StoreNeed>(store.index_in({"any", "disposable"}));
  }
  if (const JsonNode text = json["program"]) {
    const Attempt<CallProgram> program = parse_program(text.text());
    if (program) plan.program = *program;
    if (!program) text.refuse("the calls of each client (" + program.error().text + ")");
  }
  if (const JsonNode fault = json["long_fault"]) {
    read_long_fault(JsonMembers(fault), plan.long_fault.emplace());
  }
  if (const JsonNode faults = json["later_faults"]) {
    for (const JsonNode& fault : faults.list(kLongFaultsMax)) {
      read_long_fault(JsonMembers(fault), plan.later_faults.emplace_back());
    }
  }
  if (json["workload"]) read_workload(JsonMembers(json["workload"]), plan.workload);
  if (json["strategy"]) read_strategy(JsonMembers(json["strategy"]), plan.strategy);
  json.expect_no_more();
}

Attempt<LoadedPlan> plan_of(Json json) {
  if (!json.is_object()) return Refusal::because("a plan must be a JSON object");
  LoadedPlan loaded;
  if (json.value("version", Json()) == 1) {
    Json hashed = json;
    hashed.erase("hash");
    loaded.hash = hex_hash(dumped(hashed));
    loaded.upgrade = upgrade_plan(json);
  }
  const auto read = [&](const JsonNode& node) { read_members(JsonMembers(node), loaded); };
  if (const auto ok = read_json_node(json, read); !ok) return ok.error();
  fit_to_script(loaded.plan);
  if (const auto ok = validate(loaded.plan); !ok) return ok.error();
  if (loaded.hash.empty()) loaded.hash = plan_hash(loaded.plan);
  return loaded;
}

}  // namespace

std::string plan_hash(const Plan& plan) { return hex_hash(dumped(shape_to_json(plan))); }

std::string plan_to_json(const Plan& plan) {
  // One member a line: a person can read and change it, and the long list of choices stays on one.
  // A script is there to be edited, so it has no hash, comes last, and has one entry a line.
  const Json json = plan.script.empty() ? plan_and_hash(plan) : shape_to_json(plan);
  std::string text = "{";
  for (const auto& [name, value] : json.items()) {
    if (name == "script") continue;
    text += fmt::format("{}\n  \"{}\": {}", text.size() == 1 ? "" : ",", name, dumped(value));
  }
  if (plan.script.empty()) return text + "\n}\n";
  text += ",\n  \"script\": [";
  for (const Json& entry : json["script"]) {
    text += fmt::format("{}\n    {}", text.back() == '[' ? "" : ",", dumped(entry));
  }
  return text + "\n  ]\n}\n";
}

Attempt<LoadedPlan> parse_plan(std::string_view text) {
  auto json = parse_json_document(text);
  if (!json) return json.error();
  return plan_of(*std::move(json));
}

Attempt<LoadedPlan> read_plan(const std::string& path) {
  const auto text = read_text(path);
  if (!text) return text.error();
  const auto loaded = parse_plan(*text);
  if (!loaded) return Refusal::because(fmt::format("{}: {}", path, loaded.error().text));
  return loaded;
}

std::string plan_to_config(const Plan& plan) {
  std::string hash;
  return plan_to_config_and_hash(plan, hash);
}

std::string plan_to_config_and_hash(const Plan& plan, std::string& hash) {
  Json config;
  config["plan"] = plan_and_hash(plan);
  hash = config["plan"]["hash"].get<std::string>();
  return dumped(config);
}

Attempt<LoadedPlan> plan_of_config(std::string_view config) {
  if (config.empty())
    return Refusal::because("only what causalcheck itself recorded has a \"plan\"");
  const auto json = parse_json_document(config);
  if (!json) return json.error();
  if (!json->is_object() || !json->contains("plan")) {
    return Refusal::because("only what causalcheck itself recorded has a \"plan\"");
  }
  return plan_of((*json)["plan"]);
}

}  // namespace causalcheck
