#include "adapters/hosts/cluster/merged_log_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "adapters/hosts/virtual_time/requests.h"
#include "checker/explain/call_text.h"
#include "checker/visible.h"
#include "harness/support/secret_pieces.h"

namespace causalcheck {
namespace {

constexpr const char* kSourceOfFaults = "FAULT";

}  // namespace

std::vector<MergedLine> lines_of_history(const RemoteRun& run) {
  if (!run.timeline) return {};
  const auto time_of = [&run](Time time) {
    return (run.timeline->steady_origin + time).count() - virtual_time::kFirstUptime;
  };
  // A read that waits for a write is made many times.
  std::map<Position, std::pair<Time, Time>> spans;
  for (const FaultTimeline::Call& made : run.timeline->calls)
    spans.try_emplace(made.position, made.start, made.end).first->second.second = made.end;
  std::vector<MergedLine> lines;
  for (const ApiCall& call : run.history.api_calls) {
    const auto span = spans.find(call.start);
    if (span == spans.end()) continue;
    const std::string client = client_label(call.client);
    lines.push_back(
        {time_of(span->second.first), client, "calls " + invocation_text(call.invocation)});
    lines.push_back({time_of(span->second.second), client, "ends  " + call_text(call)});
  }
  for (const FaultTimeline::Fault& fault : run.timeline->faults) {
    if (fault.losses.empty()) continue;
    lines.push_back(
        {time_of(fault.end), kSourceOfFaults, visible(fault.name + ": " + fault.losses)});
  }
  return lines;
}

std::string merged_log_text(std::vector<MergedLine> lines,
                            const std::vector<virtual_time::LogLine>& log,
                            const std::vector<NodePlace>& places) {
  // Prefixes and the lines of other hosts would hide a secret of several lines.
  std::map<int, std::vector<std::string>> lines_of_host;
  for (const virtual_time::LogLine& line : log) lines_of_host[line.host].push_back(line.text);
  for (auto& [host, own] : lines_of_host) own = scrub_across_lines(own);
  std::map<int, std::size_t> lines_done;
  for (const virtual_time::LogLine& line : log) {
    const auto node = static_cast<std::size_t>(line.host - 1);
    lines.push_back({line.nanoseconds,
                     line.host == virtual_time::kHarnessHost ? kSourceOfFaults
                     : node < places.size()                  ? places[node].name
                                                             : "client",
                     lines_of_host[line.host][lines_done[line.host]++]});
  }
  std::ranges::stable_sort(lines, {}, &MergedLine::time);
  std::string text;
  for (const MergedLine& line : lines) {
    text += fmt::format("{:11.6f} {:<6} {}\n", static_cast<double>(line.time) / 1e9, line.source,
                        line.text);
  }
  return text;
}

}  // namespace causalcheck
