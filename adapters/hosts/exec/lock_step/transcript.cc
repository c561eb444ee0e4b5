#include "adapters/hosts/exec/lock_step/transcript.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "adapters/hosts/exec/adapter_line.h"
#include "checker/history.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::size_t kStepTextMax = 110;
constexpr std::string_view kPayloadMark = "causalcheck ";
constexpr std::string_view kLowerHexDigits = "0123456789abcdef";
constexpr std::size_t kTagDigits = 16;
constexpr std::size_t kNumberDigits = 8;

bool has_hex_at(std::string_view text, std::size_t at, std::size_t digits) {
  return at + digits <= text.size() &&
         text.substr(at, digits).find_first_not_of(kLowerHexDigits) == std::string_view::npos;
}

/// Replaces each payload (harness/run/record/payload.h) by the name of its message, such as "A1".
/// Returns those names.
std::vector<std::string> name_payloads(std::string& text) {
  std::vector<std::string> names;
  for (std::size_t at = 0; (at = text.find(kPayloadMark, at)) != std::string::npos; ++at) {
    const std::size_t tag = at + kPayloadMark.size();
    const std::size_t label = tag + kTagDigits + 1 + kNumberDigits + std::string_view(" w ").size();
    const std::size_t step = text.find(' ', label);
    if (!has_hex_at(text, tag, kTagDigits) || step == std::string::npos) continue;
    const std::size_t rest = std::min(text.find_first_not_of("0123456789", step + 1), text.size());
    std::uint32_t number = 0;
    std::from_chars(text.data() + step + 1, text.data() + rest, number);
    std::string name = event_symbol(std::string_view(text).substr(label, step - label), number);
    std::size_t hash = rest;
    while (hash != std::string::npos && !has_hex_at(text, hash + 1, kTagDigits)) {
      hash = text.find(' ', hash + 1);
    }
    text.replace(at, hash == std::string::npos ? hash : hash + 1 + kTagDigits - at, name);
    names.push_back(std::move(name));
  }
  return names;
}

std::string value_in(const nlohmann::json& entry) {
  if (!entry.is_object()) return "nothing";
  if (entry.contains("delete") && entry["delete"] == true) return "deleted";
  const auto payload = entry.find("payload");
  if (payload == entry.end()) return "unreadable";
  const bool is_named =
      payload->is_string() && payload->get_ref<const std::string&>().starts_with(kPayloadMark);
  return is_named ? payload->get<std::string>() : payload->dump();
}

/// The items of a list, without its brackets.
std::string items_in(const nlohmann::json& list) {
  std::string text;
  for (const nlohmann::json& item : list) text += (text.empty() ? "" : ", ") + dump_json(item);
  return text;
}

std::string calls_in_words(const nlohmann::json& calls) {
  std::string text;
  for (const nlohmann::json& call : calls) {
    text += fmt::format("{}{}({})", text.empty() ? "" : ", ", call[1].get<std::string>(),
                        items_in(call[3]));
  }
  return text;
}

std::string results_in_words(const nlohmann::json& api, bool hides_lists) {
  const nlohmann::json problems = api.value("problems", nlohmann::json::array());
  if (problems.is_array() && problems.size() == 1 && problems[0].is_array() &&
      problems[0].size() >= 3) {
    return problems[0][1] == "skipped" ? "is skipped" : "fails: " + dump_json(problems[0][2]);
  }
  if (hides_lists && std::ranges::any_of(api["results"], &nlohmann::json::is_array))
    return "returns a list";
  const std::string results = items_in(api["results"]);
  return results == "null" ? "returns" : "returns " + results;
}

std::string request_in_words(const nlohmann::json& request) {
  const std::string op = request.value("op", "");
  if (op == "calls") return calls_in_words(request["calls"]);
  std::string words = op == "drain" ? "final read" : op == "poll" ? "read" : op;
  if (op == "commit" || op == "commit_if") words = request["delete"] == true ? "delete" : "write";
  if (request.contains("topic")) words += ' ' + request["topic"].get<std::string>();
  if (request.contains("payload") && request["delete"] != true) words += " = " + value_in(request);
  if (request.contains("if")) words += " if it holds " + value_in(request["if"]);
  if (request.contains("ttl_ms")) words += " for " + dump_json(request["ttl_ms"]) + " ms";
  for (const nlohmann::json& step : request.value("steps", nlohmann::json::array())) {
    words += ' ' + step["topic"].get<std::string>();
    if (step.contains("payload")) words += '=' + value_in(step);
  }
  return words;
}

std::string response_in_words(const nlohmann::json& response, bool hides_lists) {
  if (response["outcome"] != "ok") {
    const auto text = response.find("text");
    return (response["outcome"] == "fail" ? "is refused: " : "fails: ") +
           (text != response.end() && text->is_string() ? text->get<std::string>() : "");
  }
  if (response.contains("api") && response["api"].contains("results")) {
    return results_in_words(response["api"], hides_lists);
  }
  if (response.contains("entry")) return "returns " + value_in(response["entry"]);
  if (!response.contains("entries") || !response["entries"].is_array()) return "returns";
  std::string values;
  for (const nlohmann::json& entry : response["entries"]) {
    values += (values.empty() ? "" : ", ") + value_in(entry);
  }
  return "returns " + (values.empty() ? "nothing" : values);
}

}  // namespace

void Transcript::begin(std::string run) {
  run_ = std::move(run);
  raw_.clear();
}

std::size_t Transcript::add(SimulatedStep step) {
  raw_.push_back(std::move(step));
  return raw_.size() - 1;
}

void Transcript::set_result(std::size_t index, std::string result) {
  raw_[index].result = std::move(result);
}

std::string Transcript::readable(std::string text) const {
  const std::string prefix = run_ + '-';
  for (std::size_t at = 0; (at = text.find(prefix, at)) != std::string::npos; ++at) {
    text.replace(at, prefix.size(), "run-");
  }
  const std::vector<std::string> names = name_payloads(text);
  std::string brief = shown(scrub_secrets(text), kStepTextMax);
  if (text.size() <= kStepTextMax) return brief;
  // The messages are what a reader looks for.
  if (!names.empty() && text.rfind(names.back()) + names.back().size() > kStepTextMax) {
    brief += ' ' + names.back();
  }
  return brief;
}

const std::vector<SimulatedStep>& Transcript::steps() const {
  worded_ = raw_;
  for (SimulatedStep& step : worded_) {
    if (step.kind == SimulatedStep::Kind::kCall) {
      step.text = request_in_words(parse_json_or_throw(step.text));
    } else if (step.kind == SimulatedStep::Kind::kReturn) {
      step.text = response_in_words(parse_adapter_line(step.text), hides_lists_);
    }
    for (std::string* text : {&step.text, &step.detail, &step.result}) *text = readable(*text);
    step.where = shown(step.where, 2 * kStepTextMax);
  }
  return worded_;
}

}  // namespace causalcheck
