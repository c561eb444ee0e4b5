#include "harness/report/summary/kind_text.h"

#include <fmt/format.h>

#include "checker/visible.h"
#include "harness/support/text/words.h"

namespace causalcheck {

std::string kind_lines(const CampaignResult& result) {
  if (result.summary.kinds.empty()) return {};
  Time all{1};
  for (const auto& [name, time] : result.time_by_kind) all += time;
  std::string text = fmt::format("  {:<20} {:<15} {:>9} {:>11} {:>9} {:>6}\n", "kinds of run", "",
                                 "runs", "calls", "seconds", "share");
  const auto add = [&](const std::string& name, const std::string& runs, const std::string& calls) {
    const auto found = result.time_by_kind.find(name);
    const Time time = found == result.time_by_kind.end() ? Time() : found->second;
    text += fmt::format("  {:<20} {:<15} {:>9} {:>11} {:>9.1f} {:>4.0f} %\n", "", visible(name),
                        runs, calls, seconds_of(time), 100 * seconds_of(time) / seconds_of(all));
  };
  for (const auto& [name, tally] : result.summary.kinds)
    add(name, grouped(tally.runs), grouped(tally.calls));
  if (result.time_by_kind.contains(kTrialCalls)) add(kTrialCalls, "", "");
  return text;
}

std::string drawn_less_line(const CampaignSummary& summary) {
  std::vector<std::string> parts;
  for (const auto& [what, runs] : summary.drawn_less)
    parts.push_back(fmt::format("{} (left out of {})", visible(what), counted(runs, "run")));
  if (parts.empty()) return {};
  return fmt::format("  {:<20} {}, since runs with that kept failing in the same way\n",
                     "drawn less", listed(parts));
}

void add_untested_kinds(const CampaignSummary& summary, std::vector<Untested>& all) {
  std::vector<std::string> missing;
  std::vector<std::string> shortened;
  for (const auto& [name, tally] : summary.kinds) {
    if (tally.runs == 0 && summary.ran_out_of_time) missing.push_back(visible(name));
    if (tally.shortened > 0)
      shortened.push_back(fmt::format("{} of {} {}", tally.shortened, tally.runs, visible(name)));
  }
  if (summary.broke > 0) return;
  if (!missing.empty()) {
    all.push_back({"short-time", fmt::format("runs of the kind {}: the time ended before the first",
                                             listed(missing))});
  }
  if (!shortened.empty()) {
    all.push_back({"short-time", fmt::format("the later calls of {} runs: they did not fit into "
                                             "their share of the time",
                                             listed(shortened))});
  }
}

}  // namespace causalcheck
