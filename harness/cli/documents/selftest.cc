#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "fixtures/sync/sync_bugs.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// The bugs of these `names`; all, without any. Errors: one that is not known.
Attempt<std::vector<documents::SyncBug>> sync_bugs_named(const std::vector<std::string>& names) {
  std::vector<documents::SyncBug> bugs;
  std::vector<std::string> known;
  for (const documents::SyncBug& bug : documents::sync_bugs()) {
    known.push_back(bug.name);
    if (names.empty() || std::count(names.begin(), names.end(), bug.name) > 0) bugs.push_back(bug);
  }
  for (const std::string& name : names) {
    if (std::count(known.begin(), known.end(), name) > 0) continue;
    return Refusal::because("for sync engines --only " + knows_not(known, name));
  }
  return bugs;
}

}  // namespace

ExitCode selftest_sync_engines(const std::vector<std::string>& only, documents::HuntOptions options,
                               bool json) {
  const auto bugs = sync_bugs_named(only);
  if (!bugs) return refuse(bugs.error().text);
  const InterruptGuard interrupt;
  options.stop = &interrupt.requested();
  const auto row = [&](const auto&... cells) {
    if (json) return;
    print(fmt::format("{:18}{:23}{:10}{:>6}{:>7}{:>11}  {:14}{}\n", cells...));
    flush_output();
  };
  row("planted:", "options", "found", "median", "worst", "shrunk to", "false alarms", "result");
  bool passes = true;
  auto told = nlohmann::ordered_json::array();
  for (const documents::SyncBug& bug : *bugs) {
    const documents::Hunt result = hunt(bug, options);
    if (interrupt.requested()) break;
    passes = passes && result.passes;
    const std::string flags = bug.faults.empty() ? "" : "--faults " + listed(names_in(bug.faults));
    row(bug.name, flags, fmt::format("{} of {}", result.found_from, options.starts),
        result.median_runs, result.worst_runs, result.shrunk_events,
        fmt::format("{} of {}", result.twin_accused, options.twin_runs),
        result.passes ? "passes" : "FAILS");
    told.push_back({{"bug", bug.name},
                    {"what_is_wrong", bug.what_is_wrong},
                    {"options", flags},
                    {"passes", result.passes}});
    told.back()["found"] = {{"starts", options.starts},
                            {"found_from", result.found_from},
                            {"median_runs", result.median_runs},
                            {"worst_runs", result.worst_runs},
                            {"shrunk_events", result.shrunk_events}};
    told.back()["twin"] = {{"runs", options.twin_runs}, {"accused", result.twin_accused}};
  }
  const bool interrupted = interrupt.requested();
  print(json
            ? json_object({{"passes", passes}, {"interrupted", interrupted}, {"bugs", told}})
            : fmt::format(
                  "\nTo pass: found in {} runs (median), shrunk to {} events, no false positive.\n",
                  documents::kMedianRunsMax, documents::kShrunkEventsMax));
  if (!passes) return ExitCode::kBreaks;
  return interrupted ? exit_code_of_interrupt() : ExitCode::kHolds;
}

}  // namespace causalcheck::cli
