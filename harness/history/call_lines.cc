#include "harness/history/call_lines.h"

#include <array>
#include <nlohmann/json.hpp>

#include "harness/json/json_node.h"
#include "harness/json/json_writer.h"

namespace causalcheck {
namespace {

/// By StepAction.
constexpr std::array<const char*, 3> kStepMembers{"get", "put", "delete"};

void write_value(JsonWriter& json, const std::optional<RecordedValue>& value) {
  if (!value) return json.null();
  if (value->digest.empty() && value->shape.empty()) return json.text(value->text);
  json.open('{');
  json.key(value->digest.empty() ? "text" : "start").text(value->text);
  if (!value->digest.empty()) {
    json.key("bytes").number(value->bytes);
    json.key("digest").text(value->digest);
  }
  if (!value->shape.empty()) json.key("shape").text(value->shape);
  json.close('}');
}

std::optional<RecordedValue> read_value(const JsonNode& json) {
  if (json.parsed().is_null()) return std::nullopt;
  RecordedValue value;
  const bool is_object = json.parsed().is_object();
  value.text = !is_object       ? json.text()
               : json["digest"] ? json["start"].text()
                                : json["text"].text();
  value.bytes = value.text.size();
  if (!is_object) return value;
  json["bytes"].read(value.bytes);
  json["digest"].read(value.digest);
  json["shape"].read(value.shape);
  return value;
}

RecordedStep read_recorded_step(const JsonNode& json) {
  for (std::size_t i = 0; i < kStepMembers.size(); ++i) {
    if (const JsonNode key = json[kStepMembers[i]]) {
      return {static_cast<StepAction>(i), key.text(), read_value(json["value"])};
    }
  }
  json.refuse(R"(an object with "get", "put" or "delete")");
  return {};
}

}  // namespace

std::string recorded_call_line(const RecordedCall& call) {
  JsonWriter json;
  json.open('{');
  json.key("note").text("call");
  json.key("method").text(call.method);
  if (!call.client.empty()) json.key("by").text(call.client);
  json.key("start").number(call.start);
  if (call.end != 0) json.key("end").number(call.end);
  json.key("steps").open('[');
  for (const RecordedStep& step : call.steps) {
    json.open('{');
    json.key(kStepMembers[static_cast<std::size_t>(step.action)]).text(step.key);
    if (step.action != StepAction::kDelete) write_value(json.key("value"), step.value);
    json.close('}');
  }
  json.close(']');
  if (call.expected) write_value(json.key("expected"), call.expected);
  if (call.ttl_ms != 0) json.key("ttl_ms").number(call.ttl_ms);
  if (call.listed) json.texts("listed", *call.listed);
  if (!call.node.empty()) json.key("node").text(call.node);
  if (!call.error.empty()) json.key("error").text(call.error);
  if (call.is_unexplained) json.key("unexplained").truth(true);
  json.close('}');
  return json.take();
}

Attempt<RecordedCall> parse_call_line(std::string_view line) {
  RecordedCall call;
  const auto read = [&call](const JsonNode& json) {
    call.method = json["method"].text();
    json["by"].read(call.client);
    call.start = json["start"].number(1, UINT64_MAX);
    json["end"].read(call.end);
    for (const JsonNode& step : json["steps"].list())
      call.steps.push_back(read_recorded_step(step));
    call.expected = read_value(json["expected"]);
    json["ttl_ms"].read(call.ttl_ms);
    json["listed"].read(call.listed);
    json["node"].read(call.node);
    json["error"].read(call.error);
    call.is_unexplained = json["unexplained"].flag();
  };
  const Attempt<void> done = read_json_node(nlohmann::json::parse(line, nullptr, false), read);
  if (!done) return done.error();
  return call;
}

}  // namespace causalcheck
