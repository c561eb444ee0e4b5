#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "adapters/protocols/broadcast/scenario.h"
#include "adapters/protocols/broadcast/scenario_record.h"
#include "harness/formats/json/json_document.h"
#include "harness/formats/json/json_node.h"
#include "harness/support/files/text_input.h"

namespace causalcheck {
namespace {

constexpr double kMillisecondsMax = 3'600'000;
constexpr std::size_t kProcessesMax = 64;

std::string name_in(const JsonNode& node) {
  std::string name = node.text();
  if (name.empty()) node.refuse("a string that is not empty");
  return name;
}

Time milliseconds_in(const JsonNode& node) {
  const double ms = node.parsed().is_number() ? node.parsed().get<double>() : -1;
  if (ms >= 0 && ms <= kMillisecondsMax) return Time(static_cast<Time::rep>(ms * 1e6));
  node.refuse("a number of milliseconds from 0 to an hour");
  return {};
}

// The index of the value in `allowed`, which begins with the default.
std::size_t choice_in(const JsonNode& node, const std::vector<std::string>& allowed) {
  return node ? node.index_in(allowed) : 0;
}

constexpr DeliveryOrder kOrders[] = {DeliveryOrder::kCausal, DeliveryOrder::kImmediate,
                                     DeliveryOrder::kFifo, DeliveryOrder::kTotal};
const std::vector<std::string>& order_names() {
  static const std::vector<std::string> kNames = {"causal", "immediate", "fifo", "total"};
  return kNames;
}

class ScenarioReader {
 public:
  Scenario read(const JsonNode& node) {
    JsonMembers json(node);
    if (json["about"]) scenario_.about = name_in(json["about"]);
    scenario_.order = kOrders[choice_in(json["order"], order_names())];
    read_protocol(json);
    json["level"].read(scenario_.level, &parse_level, "one of fifo, causal, total");
    if (json["delay_ms"]) scenario_.delay = milliseconds_in(json["delay_ms"]);
    for (const JsonNode& name : json["processes"].list(kProcessesMax)) add_process(name);
    const std::vector<JsonNode> steps = json["steps"].list();
    for (const JsonNode& step : steps) add_step(step);
    if (json["links"]) {
      for (const JsonNode& link : json["links"].list()) add_link(JsonMembers(link));
    }
    if (json["lost"]) {
      for (const JsonNode& loss : json["lost"].list()) add_loss(JsonMembers(loss));
    }
    json.expect_no_more();
    for (const JsonNode& step : steps) {
      if (step["after"]) sender_of(step["after"]);
    }
    expect_joins_first(json["steps"]);
    return std::move(scenario_);
  }

 private:
  [[nodiscard]] bool is_of(ScenarioProtocol protocol) const {
    return scenario_.protocol == protocol;
  }
  [[nodiscard]] bool has_keys() const {
    return is_of(ScenarioProtocol::kCops) || is_of(ScenarioProtocol::kBoltOn);
  }

  void read_protocol(JsonMembers<>& json) {
    scenario_.protocol = static_cast<ScenarioProtocol>(
        choice_in(json["protocol"], {"broadcast", "vsync", "cops", "bolt-on"}));
    if (const Attempt<void> has = expect_order(scenario_.protocol, scenario_.order); !has)
      json["order"].refuse("an order of the protocol (" + has.error().text + ")");
    if (is_of(ScenarioProtocol::kVsync)) {
      scenario_.flushes = choice_in(json["flush"], {"on", "off"}) == 0;
      if (json["until_ms"]) scenario_.until = milliseconds_in(json["until_ms"]);
    }
    if (!is_of(ScenarioProtocol::kBroadcast)) return;
    scenario_.level = promises_of(BroadcastSettings{.order = scenario_.order}).level;
    if (choice_in(json["clocks"], {"vector", "matrix"}) == 1) scenario_.clocks = ClockKind::kMatrix;
    if (scenario_.clocks == ClockKind::kMatrix && !can_forget(scenario_.order)) {
      json["clocks"].refuse("\"vector\", as \"matrix\" needs the order causal or fifo");
    }
    scenario_.retransmit =
        choice_in(json["retransmit"], {"on", "off"}) == 0 ? Retransmit::kOn : Retransmit::kOff;
  }

  void read_action(JsonMembers<>& json, ScenarioStep& step) {
    constexpr ScenarioAction kDeeds[] = {ScenarioAction::kCut, ScenarioAction::kHeal,
                                         ScenarioAction::kJoin, ScenarioAction::kCrash};
    if (!is_of(ScenarioProtocol::kBroadcast) && json["does"]) {
      step.action = kDeeds[has_keys() ? json["does"].index_in({"cut", "heal"})
                                      : json["does"].index_in({"cut", "heal", "join", "crash"})];
    } else if (has_keys() && json["read"]) {
      step.key = name_in(json["read"]);
      step.action = ScenarioAction::kRead;
    } else {
      if (has_keys()) step.key = name_in(json["write"]);
      const JsonNode message = json[has_keys() ? "value" : "broadcast"];
      step.message = name_in(message);
      if (!messages_.emplace(step.message, step.process).second) message.refuse("used only once");
    }
  }

  void expect_joins_first(const JsonNode& steps) const {
    std::set<std::string> active;
    for (const ScenarioStep& step : timed_steps(scenario_)) {
      if (active.insert(step.process).second || step.action != ScenarioAction::kJoin) continue;
      steps.refuse(fmt::format("such that {} joins before its other steps", step.process));
    }
  }

  void add_process(const JsonNode& node) {
    const std::string name = name_in(node);
    if (name == kSequencerLabel || is_process(name)) node.refuse("a new name, and not sequencer");
    scenario_.processes.push_back(name);
  }

  void add_step(const JsonNode& node) {
    JsonMembers json(node);
    ScenarioStep& step = scenario_.steps.emplace_back();
    step.process = process_in(json["process"], /*or_sequencer=*/false);
    read_action(json, step);
    const bool may_react = !has_keys() && step.action != ScenarioAction::kJoin;
    if (may_react && json["after"]) step.after = name_in(json["after"]);
    if (json["at_ms"] || !may_react) step.at = milliseconds_in(json["at_ms"]);
    json.expect_no_more();
    if (static_cast<bool>(json["at_ms"]) == !step.after.empty()) {
      node.refuse(R"(a step in which either "at_ms" or "after" says when)");
    }
  }

  void add_link(JsonMembers<> json) {
    scenario_.links.push_back(
        {process_in(json["from"]), process_in(json["to"]), milliseconds_in(json["delay_ms"])});
    json.expect_no_more();
  }

  void add_loss(JsonMembers<> json) {
    const std::string sender = sender_of(json["message"]);
    scenario_.lost.push_back({json["message"].text(), process_in(json["to"])});
    if (sender == scenario_.lost.back().to) json["to"].refuse("another process than the sender");
    json.expect_no_more();
  }

  // Refuses a message that no step sends.
  std::string sender_of(const JsonNode& node) {
    const auto found = messages_.find(node.text());
    if (found != messages_.end()) return found->second;
    node.refuse(has_keys() ? "a value that a step writes" : "a message that a step broadcasts");
    return {};
  }

  [[nodiscard]] std::string process_in(const JsonNode& node, bool or_sequencer = true) const {
    std::string name = node.text();
    const bool is_sequencer = is_of(ScenarioProtocol::kBroadcast) && name == kSequencerLabel;
    if (!is_process(name) && !(or_sequencer && is_sequencer)) node.refuse("one of the processes");
    return name;
  }
  [[nodiscard]] bool is_process(const std::string& name) const {
    const auto& known = scenario_.processes;
    return std::ranges::contains(known, name);
  }

  Scenario scenario_{};
  std::map<std::string, std::string> messages_{};  // to their senders
};

}  // namespace

Attempt<void> expect_order(ScenarioProtocol protocol, DeliveryOrder order) {
  if (protocol == ScenarioProtocol::kBroadcast || order == DeliveryOrder::kCausal) return {};
  if (protocol == ScenarioProtocol::kVsync)
    return Refusal::because("vsync has no order but causal");
  if (order == DeliveryOrder::kImmediate) return {};
  return Refusal::because("a store of keys has the orders causal and immediate");
}

std::optional<DeliveryOrder> parse_delivery_order(std::string_view text) {
  const auto found = std::find(order_names().begin(), order_names().end(), text);
  if (found == order_names().end()) return std::nullopt;
  return kOrders[found - order_names().begin()];
}

Attempt<Scenario> parse_scenario(std::string_view text) {
  const Attempt<nlohmann::json> json = parse_json_document(text);
  if (json.has_error()) return json.error();
  Scenario scenario;
  const auto read = [&](const JsonNode& node) { scenario = ScenarioReader().read(node); };
  if (const Attempt<void> ok = read_json_node(*json, read); !ok) return ok.error();
  return scenario;
}

Attempt<Scenario> read_scenario(const std::string& path) {
  const Attempt<std::string> text = read_text(path);
  if (text.has_error()) return text.error();
  Attempt<Scenario> scenario = parse_scenario(*text);
  if (scenario.has_error()) return Refusal::because(path + ": " + scenario.error().text);
  return scenario;
}

}  // namespace causalcheck
