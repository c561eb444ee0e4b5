#include "harness/formats/history/call_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <nlohmann/json.hpp>

#include "checker/error_facts.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_node.h"
#include "harness/formats/json/json_text.h"
#include "harness/formats/json/json_writer.h"
#include "harness/support/text/slips.h"
#include "harness/workload/plan/script_file.h"
#include "harness/workload/plan/script_rules.h"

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

/// By NetworkEvent::Kind.
constexpr std::array<std::string_view, 7> kNetworkEventNames{"send",  "receipt", "fault", "heal",
                                                             "state", "sync",    "synced"};

/// By FatalEnd.
constexpr std::array<std::string_view, 3> kFatalEndNames{"no", "hang", "exit"};

/// What a line without "fatal" means: earlier versions recorded only these texts.
FatalEnd implied_fatal_end(const ApiReply& reply) {
  if (reply.status != ApiReply::Status::kFailed) return FatalEnd::kNone;
  const std::string& text = reply.result.text();
  if (text == "it did not return in time (--call-timeout)") return FatalEnd::kHang;
  const bool is_exit =
      text.starts_with("the adapter ended with") || text.starts_with("the adapter was ended by");
  return is_exit ? FatalEnd::kExit : FatalEnd::kNone;
}

/// The optional members of an "invoke" line, each with other words for it. An absent one has a
/// meaning, so the store would be blamed for a misspelling.
const std::vector<std::vector<std::string_view>>& optional_invoke_members() {
  static const std::vector<std::vector<std::string_view>> kMembers{
      {"result", "return", "returns", "returned", "value", "output", "response", "res"},
      {"args", "arguments", "params"},
      {"status", "outcome"},
      {"handle"},
      {"on", "no", "onn", "namespace"},
      {"end", "ends", "ended", "edn"},
      {"clock_ms", "clock"}};
  return kMembers;
}

Attempt<void> refuse_misspelt_members(const nlohmann::json& line) {
  constexpr std::array<std::string_view, 7> kUsualMembers{"note", "method", "by",    "start",
                                                          "end",  "args",   "result"};
  for (const auto& member : line.items()) {
    if (std::ranges::contains(kUsualMembers, member.key())) continue;
    std::string word = member.key();
    for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    for (const std::vector<std::string_view>& words : optional_invoke_members()) {
      const std::string name(words.front());
      if (line.contains(name) || word == "start") continue;
      if (std::ranges::count(words, word) == 0 &&
          slips(word, name) > (name.size() < 4 ? 0 : name.size() / 3))
        continue;
      return Refusal::because(
          fmt::format(R"({} is not a field of an "invoke" line; did you mean "{}"?)",
                      causalcheck::quoted(member.key()), name));
    }
  }
  return {};
}

}  // namespace

std::optional<ApiCall> usual_api_call_in(std::string_view line) {
  constexpr double kExactPositionMax = 1e15;
  if (!line.starts_with(R"({"note":"invoke",)")) return std::nullopt;
  const Datum json = parse_datum(line);
  std::size_t members = 1;  // that are known, each once
  const auto member = [&](std::string_view name) -> const Datum& {
    members += json[name].is_null() ? 0U : 1U;
    return json[name];
  };
  std::optional<Invocation> call = invocation_of(member("method").text());
  const std::optional<ClientId> client = client_index(member("by").text());
  const double start = member("start").number();
  const double end = member("end").number();
  if (const Datum& arguments = member("args"); call && !arguments.is_null())
    call->arguments = arguments;
  const Datum& clock = member("clock_ms");
  ApiReply reply{ApiReply::Status::kOk, member("result"), clock.at(0).number(),
                 clock.at(1).number()};
  const bool has_span = start >= 1 && start < end && end < kExactPositionMax &&
                        start == std::trunc(start) && end == std::trunc(end);
  if (2 * members != json.names_and_values().size() || !has_span || !client || !call ||
      !problem_with(*call).empty()) {
    return std::nullopt;
  }
  return ApiCall{*std::move(call), std::move(reply), *client, static_cast<Position>(start),
                 static_cast<Position>(end)};
}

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

std::string api_call_line(const ApiCall& call) {
  const Invocation& made = call.invocation;
  JsonWriter json;
  json.open('{');
  json.key("note").text("invoke");
  json.key("method").text(made.method());
  json.key("by").text(client_label(call.client));
  json.key("start").number(call.start);
  if (call.end != 0) json.key("end").number(call.end);
  if (!made.arguments.items().empty()) json.key("args").raw(made.arguments.json());
  if (!made.on.is_null()) json.key("on").raw(made.on.json());
  if (made.handle != 0) json.key("handle").number(made.handle);
  if (!call.reply.is_ok()) {
    json.key("status").text(kApiStatusNames[static_cast<std::size_t>(call.reply.status)]);
  }
  if (!call.reply.result.is_null()) json.key("result").raw(call.reply.result.json());
  if (call.reply.fatal != FatalEnd::kNone || implied_fatal_end(call.reply) != FatalEnd::kNone) {
    json.key("fatal").text(kFatalEndNames[static_cast<std::size_t>(call.reply.fatal)]);
  }
  if (call.reply.facts) json.key("facts").raw(call.reply.facts->json().json());
  if (call.reply.revision) json.key("revision").raw(Datum::of_number(*call.reply.revision).json());
  if (call.node) json.key("node").number(*call.node);
  if (call.was_repeated) json.key("repeated").raw("true");
  if (call.kept_connection) json.key("kept_connection").raw("true");
  if (call.outlasted_lag) json.key("outlasted_lag").raw("true");
  if (call.reply.returned_ms != 0) {
    const Datum called = Datum::of_number(call.reply.called_ms);
    json.key("clock_ms")
        .raw(Datum::of_list({called, Datum::of_number(call.reply.returned_ms)}).json());
  }
  json.close('}');
  return json.take();
}

Attempt<ApiCall> parse_api_call_line(std::string_view line) {
  ApiCall call;
  const auto read = [&call](const JsonNode& node) {
    JsonMembers json(node);
    call.invocation = read_invocation(json, "method");
    if (const std::string problem = problem_with(call.invocation); !problem.empty()) {
      json["method"].refuse("a call that fits its verb, but it " + problem);
    }
    const std::optional<ClientId> client = client_index(json["by"].text());
    if (!client) json["by"].refuse("a client: A, B, ...");
    call.client = client.value_or(0);
    call.start = json["start"].number(1, kNever - 2);
    if (json["end"]) call.end = json["end"].number(call.start + 1, kNever - 1);
    const std::size_t status =
        json["status"] ? json["status"].index_in({kApiStatusNames.begin(), kApiStatusNames.end()})
                       : 0;
    const Datum clock = datum_of(json["clock_ms"].parsed());
    call.reply = {static_cast<ApiReply::Status>(status), datum_of(json["result"].parsed()),
                  clock.at(0).number(), clock.at(1).number()};
    const Datum revision = datum_of(json["revision"].parsed());
    if (revision.is_number()) call.reply.revision = revision.number();
    if (call.reply.is_unknown())
      call.reply.facts = error_facts_in(datum_of(json["facts"].parsed()));
    if (json["node"].parsed().is_number())
      call.node = static_cast<std::uint32_t>(json["node"].number(0, kRealTimeNodesMax - 1));
    call.was_repeated = json["repeated"].flag();
    call.kept_connection = json["kept_connection"].flag();
    call.outlasted_lag = json["outlasted_lag"].flag();
    call.reply.fatal = implied_fatal_end(call.reply);
    if (const JsonNode fatal = json["fatal"];
        fatal && call.reply.status == ApiReply::Status::kFailed) {
      call.reply.fatal =
          static_cast<FatalEnd>(fatal.index_in({kFatalEndNames.begin(), kFatalEndNames.end()}));
    }
    if (call.end == 0 && call.reply.is_ok()) node["end"].refuse("given for a call that returned");
  };
  const nlohmann::json parsed = parse_json(line);
  Attempt<void> done = refuse_misspelt_members(parsed);
  if (done) done = read_json_node(parsed, read);
  if (!done) return done.error();
  return call;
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
  const Attempt<void> done = read_json_node(parse_json(line), read);
  if (!done) return done.error();
  return call;
}

std::string network_event_line(const NetworkEvent& event) {
  JsonWriter json;
  json.open('{');
  json.key("note").text("network");
  json.key("event").text(kNetworkEventNames.at(static_cast<std::size_t>(event.kind)));
  json.key("at").number(event.at);
  json.key("ms").raw(Datum::of_number(event.ms).json());
  if (!event.is_change()) {
    json.key("from").number(event.from);
    json.key("to").number(event.to);
  }
  if (event.cause != 0) json.key("cause").number(event.cause);
  if (!event.text.empty()) json.key("text").text(event.text);
  json.close('}');
  return json.take();
}

Attempt<NetworkEvent> parse_network_event_line(std::string_view line) {
  NetworkEvent event;
  const auto read = [&event](const JsonNode& json) {
    event.kind = static_cast<NetworkEvent::Kind>(
        json["event"].index_in({kNetworkEventNames.begin(), kNetworkEventNames.end()}));
    event.at = json["at"].number(1, kNever - 1);
    event.ms = static_cast<double>(json["ms"].number(0, UINT64_MAX));
    if (!event.is_change()) {
      event.from = static_cast<std::uint32_t>(json["from"].number(0, kRealTimeNodesMax - 1));
      event.to = static_cast<std::uint32_t>(json["to"].number(0, kRealTimeNodesMax - 1));
    }
    json["cause"].read(event.cause);
    json["text"].read(event.text);
  };
  const Attempt<void> done = read_json_node(parse_json(line), read);
  if (!done) return done.error();
  return event;
}

}  // namespace causalcheck
