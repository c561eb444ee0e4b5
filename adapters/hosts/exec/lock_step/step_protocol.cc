#include "adapters/hosts/exec/lock_step/step_protocol.h"

#include <fmt/format.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "adapters/hosts/exec/adapter_line.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "adapters/hosts/exec/request_writer.h"
#include "checker/judge/failure_cause.h"
#include "harness/formats/json/json_node.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kStepMicrosecondsMax = 100'000;
constexpr std::uint64_t kTimerMicrosecondsMax = std::uint64_t{1} << 52U;

Time microseconds_in(const JsonNode& node, std::uint64_t low, std::uint64_t high) {
  return std::chrono::microseconds(node.number(low, high));
}

// The members are walked once, because this is read for every step.
GateReport gate_of(const JsonNode& node) {
  GateReport gate;
  gate.id = node["id"].number(1, UINT64_MAX);
  for (const std::string& name : node.member_names()) {
    if (name == "id") continue;
    const JsonNode member = node.given(name);
    if (!member) continue;
    if (name == "request") member.read(gate.request);
    if (name == "client") member.read(gate.client);
    if (name == "strand") member.read(gate.strand);
    if (name == "key") member.read(gate.key);
    if (name == "text") member.read(gate.text);
    if (name == "detail") member.read(gate.detail);
    if (name == "where") member.read(gate.where);
    if (name == "s3") gate.is_s3 = member.flag();
    if (name == "conditional") gate.is_conditional = member.flag();
    if (name == "in_call") gate.is_in_call = member.flag();
    if (name == "kind") {
      static const std::vector<std::string> kKinds{"read", "write", "list"};
      gate.kind = static_cast<GateReport::Kind>(1 + member.index_in(kKinds));
    }
  }
  return gate;
}

StepReport step_report_of(const JsonNode& line) {
  StepReport report;
  for (const JsonNode& gate : line["gates"].list()) report.gates.push_back(gate_of(gate));
  if (line.parsed().size() == 1) return report;
  if (const JsonNode timer = line.given("timer_us")) {
    report.timer = microseconds_in(timer, 0, kTimerMicrosecondsMax);
  }
  line.given("closed").read(report.closed);
  line.given("notes").read(report.notes);
  line.given("warnings").read(report.warnings);
  line.given("lost").read(report.lost);
  line.given("crash").read(report.crash);
  std::vector<std::string> crash_frames;
  line.given("stack").read(crash_frames);
  if (!report.crash.empty()) report.crash += frames_text(kRaisedMark, crash_frames);
  if (const JsonNode results = line.given("results")) {
    for (const JsonNode& one : results.list()) {
      const std::uint64_t id = one["id"].number(1, UINT64_MAX);
      report.results.emplace_back(id, one["text"].text());
    }
  }
  return report;
}

JsonWriter begin_step(Time now) {
  JsonWriter out;
  out.open('{');
  out.key("now_us").number(now / std::chrono::microseconds(1));
  return out;
}

/// `request` is a whole line, whose object becomes a member.
std::string with_request(JsonWriter& out, std::string_view request) {
  out.key("request").raw(request.substr(0, request.rfind('\n')));
  return finish_line(out);
}

}  // namespace

LockStepHello lock_step_hello_of(const JsonNode& declared) {
  LockStepHello hello;
  static_cast<void>(declared["version"].number(1, 1));
  if (const JsonNode step = declared.given("step_us")) {
    hello.step = microseconds_in(step, 1, kStepMicrosecondsMax);
  }
  if (const JsonNode wait = declared.given("max_wait_us")) {
    hello.max_wait = microseconds_in(wait, 1, 2 * kStepMicrosecondsMax);
  }
  if (const JsonNode clock = declared.given("clock_us")) {
    hello.clock = microseconds_in(clock, 0, kTimerMicrosecondsMax);
  }
  hello.isolated = declared.given("isolated").flag();
  hello.answers_500 = declared.given("answers_500").flag();
  hello.traits = {declared.given("processes").flag(), declared.given("real_time").flag()};
  declared.given("faults").read_set(hello.faults, &parse_fault_kind, "the name of a fault");
  return hello;
}

// Inside a string the quotes would be escaped.
bool is_step_report(std::string_view line) { return line.find("\"gates\":") != line.npos; }

Attempt<StepReport> parse_step_report(std::string_view line) {
  if (line == R"({"gates":[]})") return StepReport{};
  const auto parsed = parse_adapter_line(line);
  if (!parsed.is_object()) return Refusal::because("expected one JSON object on a line of its own");
  StepReport report;
  const auto read =
      read_json_node(parsed, [&](const JsonNode& node) { report = step_report_of(node); });
  if (!read) return read.error();
  return report;
}

std::string hello_line_at(const ExecCall& call, Time clock) {
  JsonWriter out = begin_request(call, "hello");
  out.key("protocol").number(kExecProtocol);
  out.key("clock_us").number(clock / std::chrono::microseconds(1));
  return finish_line(out);
}

std::string reset_step_line(std::string_view request, const RunStart& start) {
  JsonWriter out = begin_step(Time::zero());
  // The seed is text, because JavaScript's numbers have 53 bits.
  out.key("seed").text(std::to_string(start.seed));
  out.key("trace").truth(start.trace);
  out.key("debug").truth(start.debug);
  out.key("vary").truth(start.varies);
  return with_request(out, request);
}

std::string request_step_line(Time now, std::string_view request, std::string_view client,
                              Time skew) {
  JsonWriter out = begin_step(now);
  if (!client.empty()) out.key("client").text(client);
  if (skew != Time::zero()) out.key("skew_ms").number(skew / std::chrono::milliseconds(1));
  return with_request(out, request);
}

std::string open_step_line(Time now, std::uint64_t gate, std::string_view fault, bool through) {
  JsonWriter out = begin_step(now);
  out.key("open").number(gate);
  if (!fault.empty()) out.key("fault").text(fault);
  if (through) out.key("through").truth(true);
  return finish_line(out);
}

std::string timer_step_line(Time now) {
  JsonWriter out = begin_step(now);
  out.key("timer").truth(true);
  return finish_line(out);
}

}  // namespace causalcheck
