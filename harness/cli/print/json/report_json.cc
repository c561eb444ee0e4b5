#include "harness/cli/print/json/report_json.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "checker/explain.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/json/json_codec.h"

namespace causalcheck::cli {
namespace {

using nlohmann::ordered_json;

ordered_json clause_json(const Clause& clause, const History& history) {
  return {{"principle", to_string(clause.why)},
          {"before", to_string(clause.before, history)},
          {"after", to_string(clause.after, history)},
          {"before_number", clause.before.number},
          {"after_number", clause.after.number}};
}

/// The operation as its line of a history file has it (docs/spec/history-format.md).
ordered_json line_json(Operation operation, const History& history) {
  HistoryFile file;
  const auto only = [](auto& index, const auto& from, auto& into) {
    into.push_back(from[index]);
    index = 0;
  };
  if (!operation.is_drain()) only(operation.client, history.clients, file.history.clients);
  only(operation.topic, history.topics, file.history.topics);
  if (operation.message != kNothing) {
    only(operation.message, history.messages, file.history.messages);
  }
  if (operation.is_conditional() && operation.expected != kNothing) {
    file.history.messages.push_back(history.messages[operation.expected]);
    operation.expected = static_cast<MessageId>(file.history.messages.size() - 1);
  }
  if (operation.node != 0) {
    file.history.nodes.push_back(history.nodes[operation.node - 1]);
    operation.node = 1;
  }
  if (operation.payload != 0) {
    file.history.payloads.push_back(history.payloads[operation.payload - 1]);
    operation.payload = 1;
  }
  file.history.operations.push_back(operation);
  return parse_ordered_json(to_jsonl(file));
}

ordered_json violation_json(const Violation& v, const History& history) {
  ordered_json json{{"guarantee", to_string(v.guarantee)}, {"reason", to_string(v.reason)},
                    {"sentence", sentence(v, history)},    {"class", class_of(v)},
                    {"contradiction", v.contradiction},    {"fingerprint", fingerprint(v)}};
  json["broken"] = v.broken ? clause_json(*v.broken, history) : ordered_json();
  json["chain"] = ordered_json::array();
  for (const Clause& clause : v.chain) json["chain"].push_back(clause_json(clause, history));
  if (!v.anomaly.empty()) json["anomaly"] = v.anomaly;
  const auto add_cycle = [&](const char* name, const std::vector<TransactionEdge>& cycle) {
    for (const TransactionEdge& edge : cycle) {
      json[name].push_back({{"kind", to_string(edge.kind)},
                            {"from", describe(history.operations[edge.from], history)},
                            {"to", describe(history.operations[edge.to], history)},
                            {"assumed", edge.assumed}});
    }
  };
  add_cycle("cycle", v.cycle);
  add_cycle("other_cycle", v.other_cycle);
  json["operations"] = ordered_json::array();
  json["history"] = ordered_json::array();
  for (const OperationIndex i : v.operations) {
    json["operations"].push_back(describe(history.operations[i], history));
    json["history"].push_back(line_json(history.operations[i], history));
  }
  return json;
}

}  // namespace

ordered_json report_members(const Report& report, const History& history) {
  ordered_json json{{"verdict", to_string(report.verdict)}};
  if (!report.why.empty()) json["why"] = report.why;
  json["guarantees"] = ordered_json::object();
  for (const Doubt& doubt : history.doubts) json["doubts"].push_back(doubt.text);
  json["violations"] = ordered_json::array();
  for (const Guarantee id : all_guarantees()) {
    const Judgement& j = report[id];
    if (j.why == kNotAskedFor) continue;
    ordered_json entry{{"verdict", to_string(j.answer)}};
    if (j.answer == Answer::kNotApplicable) {
      entry["why"] = j.why;
    } else {
      entry["judged"] = j.judged;
      entry["broken"] = j.broken;
    }
    if (j.violation) {
      entry["witness"] = violation_json(*j.violation, history);
      json["violations"].push_back(entry["witness"]);
    }
    json["guarantees"][std::string(to_string(id))] = std::move(entry);
  }
  json["counts"] = counts_json(report.counts);
  return json;
}

ordered_json counts_json(const Counts& c) {
  return {{"operations", c.operations},
          {"publishes", c.publishes},
          {"observes", c.observes},
          {"foreign_observes", c.foreign_observes},
          {"clauses", {{"P1", c.clauses_p1}, {"P2", c.clauses_p2}, {"P3", c.clauses_p3}}},
          {"reads_nothing", c.reads_nothing},
          {"repeats", c.repeats},
          {"duplicates", c.duplicates},
          {"skipped", c.skipped},
          {"overlaps", c.overlaps},
          {"info", c.info},
          {"fail", c.fail}};
}

}  // namespace causalcheck::cli
