#include "harness/cli/documents/results.h"

#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/run_facts.h"
#include "harness/support/files/files.h"
#include "harness/sync/explain.h"
#include "harness/sync/files.h"
#include "harness/sync/page.h"

namespace causalcheck::cli {
namespace {

Artifact artifact_of(const std::vector<documents::NamedRun>& runs, const std::string& folder) {
  const documents::Run& run = runs.front().run;
  const std::string again = replay_command(folder);
  return {explain(run.history, run.report, true) + "\nAgain: " + again + '\n',
          report_page(runs, artifact_name(run.plan.engine, run.plan.seed), again),
          history_text(run.history), plan_text(run.plan)};
}

}  // namespace

nlohmann::ordered_json guarantees_json(const documents::Tallies& tallies) {
  auto json = nlohmann::ordered_json::object();
  for (const auto& [id, tally] : tallies) {
    json[name_of(id)] = {{"verdict", to_string(tally.verdict())},
                         {"judged", tally.judged},
                         {"runs_judged", tally.runs_judged},
                         {"runs_broken", tally.runs_broken}};
  }
  return json;
}

nlohmann::ordered_json violations_json(const documents::Run& run) {
  auto json = nlohmann::ordered_json::array();
  for (const documents::Finding& finding : run.report.findings) {
    json.push_back({{"guarantee", name_of(finding.guarantee)},
                    {"sentence", sentence(finding, run.history)},
                    {"event", finding.event + 1},
                    {"replica", run.history.replicas[finding.replica]},
                    {"key", finding.key}});
    if (!finding.path.empty()) json.back()["path"] = finding.path;
  }
  return json;
}

nlohmann::ordered_json document_json(const documents::Run& run) {
  nlohmann::ordered_json json{{"verdict", to_string(run.report.verdict)}};
  if (!run.report.why.empty()) json["why"] = run.report.why;
  json["guarantees"] = guarantees_json(tallied(run.report));
  json["violations"] = violations_json(run);
  json["counts"] = {{"events", run.history.events.size()},
                    {"doubled_by_moves", run.report.doubled_by_moves ? 1 : 0}};
  return json;
}

Attempt<SavedRun> save_document_run(const std::string& out, const documents::Run& run,
                                    const std::string& command) {
  const auto make = [&](const std::string& folder) {
    return artifact_of({{kRecordedRunName, run}}, folder);
  };
  const auto add_facts = [&](const std::string& folder) {
    const Attempt<void> written = write_run_facts(folder, run_facts(run.plan.engine, command));
    return written ? std::vector<std::string>() : std::vector{written.error().text};
  };
  return save_run(out, artifact_name(run.plan.engine, run.plan.seed), make, add_facts);
}

Attempt<void> save_shrunk_run(const std::string& folder, const documents::Run& recorded,
                              const documents::Run& shrunk, const Replays& replays) {
  const std::filesystem::path inner = shrunk_folder_of(folder);
  const Artifact artifact =
      artifact_of({{shrunk_run_name(replays), shrunk}, {kRecordedRunName, recorded}}, inner);
  const Attempt<std::string> written = write_artifact(folder, inner.filename(), artifact);
  if (!written) return written.error();
  if (auto counted = write_replays(inner, replays); !counted || !replays.reliable()) return counted;
  return write_file_atomically(folder + '/' + kPageFile, artifact.page);
}

}  // namespace causalcheck::cli
