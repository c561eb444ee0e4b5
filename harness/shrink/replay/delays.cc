#include "harness/shrink/replay/delays.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <cstdint>

#include "harness/run/recorded_script.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kDelayLinesMax = 4;

std::string in_milliseconds(std::uint32_t micros) {
  return fmt::format("{:g} ms", micros / 1000.0);
}

}  // namespace

std::vector<std::string> delays_in_words(const Plan& plan, const History& history) {
  const CallScript script = plan.script.empty() ? script_of_run(plan, history, {}) : plan.script;
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < script.size(); ++i) {
    const ScriptEntry& entry = script[i];
    const CallDelays& d = entry.delays;
    if (!d.any()) continue;
    if (lines.size() == kDelayLinesMax) {
      lines.emplace_back("and more: see the plan");
      break;
    }
    std::vector<std::string> parts;
    if (d.pause_us > 0) parts.push_back("comes after a pause of " + in_milliseconds(d.pause_us));
    if (d.hold_us > 0) parts.push_back("is sent " + in_milliseconds(d.hold_us) + " late");
    if (d.slow_us > 0)
      parts.push_back("takes " + in_milliseconds(d.slow_us) + " longer at each step");
    if (d.lag_us > 0) {
      parts.push_back(
          fmt::format("is the first with {} of lag between {}", in_milliseconds(d.lag_us),
                      d.lag_node.empty() ? "the nodes" : d.lag_node + " and the others"));
    }
    const std::string where = plan.script.empty() ? fmt::format("at {}", entry.start / 2)
                                                  : fmt::format("in entry {}", i + 1);
    lines.push_back(fmt::format("{}'s {} {} {}", entry.client, row_of(entry.verb).name, where,
                                fmt::join(parts, " and ")));
  }
  return lines;
}

}  // namespace causalcheck
