#include "harness/cli/print/json/keyed_report_json.h"

#include <nlohmann/json.hpp>

#include "harness/report/keys/keyed_words.h"

namespace causalcheck::cli {
namespace {

using keys::KeyedWords;
using nlohmann::ordered_json;

ordered_json steps_json(const std::vector<keys::Step>& steps, const KeyedWords& words) {
  ordered_json json = ordered_json::array();
  for (const keys::Step& step : steps) {
    json.push_back({{"principle", to_string(step.why)},
                    {"before", words.transaction(step.from)},
                    {"after", words.transaction(step.to)},
                    {"because", words.because(step)}});
  }
  return json;
}

ordered_json finding_json(keys::Guarantee guarantee, const keys::Finding& finding,
                          const KeyedWords& words) {
  ordered_json json{{"guarantee", to_string(guarantee)},
                    {"reason", to_string(finding.reason)},
                    {"sentence", words.sentence(guarantee, finding)},
                    {"fingerprint", fingerprint(guarantee, finding)}};
  if (finding.anomaly != keys::Anomaly::kNone) json["anomaly"] = to_string(finding.anomaly);
  json["chain"] = steps_json(finding.steps, words);
  if (!finding.otherwise.empty()) json["otherwise"] = steps_json(finding.otherwise, words);
  json["operations"] = ordered_json::array();
  for (const OperationIndex operation : finding.operations) {
    json["operations"].push_back(words.operation(operation));
  }
  return json;
}

}  // namespace

ordered_json report_members(const keys::KeyedReport& report, const keys::KeyedHistory& history) {
  const KeyedWords words(history);
  ordered_json json{{"verdict", to_string(report.verdict)}};
  if (!report.why.empty()) json["why"] = report.why;
  if (!report.hint.empty()) json["hint"] = report.hint;
  json["guarantees"] = ordered_json::object();
  json["violations"] = ordered_json::array();
  for (std::size_t at = 0; at < keys::kGuaranteeCount; ++at) {
    const auto id = static_cast<keys::Guarantee>(at);
    const keys::Judgement& judgement = report.verdicts[id];
    ordered_json entry{{"verdict", to_string(judgement.answer)},
                       {"decides", report.deciding.contains(id)}};
    if (const std::string why = remark_on(report, id); !why.empty()) entry["why"] = why;
    if (judgement.finding) {
      entry["witness"] = finding_json(id, *judgement.finding, words);
      json["violations"].push_back(entry["witness"]);
    }
    json["guarantees"][std::string(to_string(id))] = std::move(entry);
  }
  for (const keys::OtherLevel& other : report.others) {
    json["guarantees"][std::string(other.id)] = {
        {"verdict", to_string(keys::Answer::kNotApplicable)},
        {"decides", false},
        {"why", other.judge}};
  }
  json["counts"] = {{"operations", history.operations.size()},
                    {"transactions", history.transaction_count()},
                    {"sessions", history.session_count()},
                    {"keys", history.key_count()}};
  return json;
}

}  // namespace causalcheck::cli
