#include "harness/campaign/shrunk_files.h"

#include <utility>

#include "checker/checker.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/run_facts.h"
#include "harness/report/calls/power_loss_table.h"
#include "harness/report/html_report.h"
#include "harness/report/summary/summary_text.h"
#include "harness/report/timeline_svg.h"
#include "harness/support/files/files.h"
#include "harness/support/text/words.h"

namespace causalcheck {

Report recorded_report(const CampaignOptions& options, const FoundViolation& found,
                       const History& history) {
  return found.report ? *found.report : check(history, options.grounding);
}

Attempt<void> show_both(const CampaignOptions& options, const FoundViolation& found,
                        std::optional<HistoryFile> kept, const ShrinkResult& shrunk,
                        std::string_view commands) {
  const Attempt<HistoryFile> recorded =
      kept ? *std::move(kept) : read_history(found.folder + "/history.jsonl");
  if (!recorded) return recorded.error();
  const Report report = recorded_report(options, found, recorded->history);
  HtmlReport page{artifact_name(options.plan.backend, found.seed),
                  lines_of(commands),
                  options.grounding,
                  {{shrunk_run_name(found.shrunk_replays), &shrunk.history, &shrunk.report,
                    power_losses_in(shrunk_folder_of(found.folder)), &shrunk.plan},
                   {kRecordedRunName, &*recorded, &report, power_losses_in(found.folder)}},
                  to_string(run_facts(options.plan.backend, found.command))};
  if (const auto timeline = read_file(found.folder + kTimelineFile))
    page.fault_timeline = *timeline;
  if (!found.shrunk_comes_first()) std::swap(page.runs.front(), page.runs.back());
  return write_file_atomically(found.folder + "/report.html", html_report(page));
}

Attempt<void> describe_shrunk(const CampaignOptions& options, const FoundViolation& found) {
  const auto told =
      write_run_facts(found.shrunk_folder, run_facts(options.plan.backend, found.command));
  if (!told) return told;
  if (found.shrunk_replays.doubt().empty()) return {};
  return write_replays(found.shrunk_folder, found.shrunk_replays);
}

}  // namespace causalcheck
