#include "adapters/exec/lock_step/step_protocol.h"

#include <fmt/format.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "adapters/exec/adapter_line.h"
#include "adapters/exec/exec_payload.h"
#include "adapters/exec/exec_protocol.h"
#include "harness/json/json_node.h"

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
  if (const JsonNode results = line.given("results")) {
    for (const JsonNode& one : results.list()) {
      const std::uint64_t id = one["id"].number(1, UINT64_MAX);
      report.results.emplace_back(id, one["text"].text());
    }
  }
  return report;
}

std::string begin_step(Time now) {
  return "{\"now_us\":" + std::to_string(now / std::chrono::microseconds(1));
}

std::string with_request(std::string line, std::string_view request) {
  request.remove_suffix(1);
  return line.append(",\"request\":").append(request).append("}\n");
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
  std::string line = hello_line(call);
  return line.insert(line.rfind('}'),
                     ",\"clock_us\":" + std::to_string(clock / std::chrono::microseconds(1)));
}

std::string reset_step_line(std::string_view request, const RunStart& start) {
  // The seed is text, because JavaScript's numbers have 53 bits.
  return with_request(fmt::format(R"({{"now_us":0,"seed":"{}","trace":{},"debug":{},"vary":{})",
                                  start.seed, start.trace, start.debug, start.varies),
                      request);
}

std::string request_step_line(Time now, std::string_view request, std::string_view client,
                              Time skew) {
  std::string line = begin_step(now);
  if (!client.empty()) append_member(line, "client", client);
  if (skew != Time::zero()) {
    line += ",\"skew_ms\":" + std::to_string(skew / std::chrono::milliseconds(1));
  }
  return with_request(std::move(line), request);
}

std::string open_step_line(Time now, std::uint64_t gate, std::optional<FaultKind> fault,
                           bool through) {
  std::string line = begin_step(now) + ",\"open\":" + std::to_string(gate);
  if (fault) append_member(line, "fault", to_string(*fault));
  return line + (through ? ",\"through\":true}\n" : "}\n");
}

std::string timer_step_line(Time now) { return begin_step(now) + ",\"timer\":true}\n"; }

}  // namespace causalcheck
