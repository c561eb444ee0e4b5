#include "harness/cli/commands/fuzz/fuzz_outcome.h"

#include <cstdio>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <system_error>
#include <utility>

#include "harness/campaign/artifacts.h"
#include "harness/campaign/subject.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/options/corpus_place.h"
#include "harness/cli/output.h"
#include "harness/cli/print/campaign_page.h"
#include "harness/cli/print/campaign_text.h"
#include "harness/cli/print/corpus_text.h"
#include "harness/cli/print/json/campaign_json.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/junit.h"
#include "harness/cli/print/prometheus.h"
#include "harness/report/annotation.h"
#include "harness/search/search_text.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"

namespace causalcheck::cli {
namespace {

/// Runs the first seed for its history, which a search or a resumed campaign has not recorded.
std::optional<Unwritten> record_first_history(const CampaignOptions& options) {
  const std::shared_ptr<Subject> subject = subject_of(options);
  const Result<std::unique_ptr<Worker>> made = subject->make_worker(options);
  if (!made) return Unwritten{made.error().text, exit_code_of(made.error())};
  Worker& worker = **made;
  Watchdog watchdog(run_limit(options));
  worker.attach("history", watchdog.list());
  const RunResult result = worker.select(options.first_seed) ? worker.run() : RunResult();
  if (!result.failure) *options.first_history = worker.history_text();
  worker.detach();
  if (result.failure) return Unwritten{result.failure->text, exit_code_of(*result.failure)};
  return std::nullopt;
}

/// Writes the history of the first seed, whatever its verdict.
std::optional<Unwritten> write_history(const std::string& path, const CampaignOptions& options) {
  if (options.first_history->empty()) {
    if (std::optional<Unwritten> problem = record_first_history(options)) return problem;
  }
  const Attempt<void> written = write_output(path, *options.first_history);
  if (!written) return Unwritten{written.error().text};
  return std::nullopt;
}

/// Writes `page` as index.html into `folder`, which is made when needed, with the reports it links
/// to.
Attempt<void> write_campaign_page(const std::string& folder, const CampaignResult& result,
                                  const std::string& page, Stage stage) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (Attempt<void> made = make_folders(folder); !made) return made;
  for (const FoundViolation& found : result.found) {
    if (found.folder.empty()) continue;
    const fs::path copy = fs::path(folder) / report_copy(found);
    fs::create_directories(copy.parent_path(), error);
    fs::copy_file(fs::path(found.folder) / "report.html", copy,
                  stage == Stage::kRunning ? fs::copy_options::update_existing
                                           : fs::copy_options::overwrite_existing,
                  error);
    if (error) return Refusal::because(copy.string() + " was not written: " + error.message());
  }
  return write_file_atomically(folder + "/index.html", page);
}

/// The verdict with that of the saved plans in it. Nothing holds before the end.
CampaignVerdict verdict_at(Stage stage, const FuzzOutcome& outcome) {
  CampaignVerdict verdict = outcome.campaign.verdict;
  const Verdict corpus = outcome.corpus.verdict();
  if (const std::string_view why = why_worse(verdict.verdict, corpus); !why.empty()) {
    verdict = {corpus, std::string(why)};
  }
  if (stage == Stage::kEnded || verdict.verdict == Verdict::kBreaks) return verdict;
  return {Verdict::kUnknown, "So far: " + (verdict.why.empty() ? "nothing broke" : verdict.why)};
}

/// The table of causes, and a page that links their reports. `merge` writes the page of shards.
void print_causes(const FuzzArguments& a, const CampaignOptions& options,
                  const FuzzOutcome& outcome) {
  const CampaignResult& result = outcome.campaign;
  if (result.found.size() + result.errors.size() < 2) return;
  print(causes_to_text(result));
  if (!a.html.empty() || options.out.empty() || options.shards > 1) return;
  const std::string folder = options.out + "/causes";
  const Attempt<void> written = write_campaign_page(
      folder, result, campaign_page(options, result, outcome.command, outcome.samples),
      Stage::kEnded);
  if (written) print("All reports: " + folder + "/index.html\n");
  if (!written) complain(written.error().text);
}

/// The campaign came to its end: what it found, what it saved and what all of it amounts to.
void print_whole(const FuzzArguments& a, const CampaignOptions& options,
                 const FuzzOutcome& outcome) {
  const CampaignResult& campaign = outcome.campaign;
  const Verdict verdict = campaign.verdict.verdict;
  if (a.json) {
    nlohmann::ordered_json json = campaign_members(options, campaign, outcome.command);
    outcome.searched.add_to(json);
    if (const std::optional<Resumed>& resumed = outcome.resumed) {
      json["resumed"] = {{"runs", resumed->runs}, {"finished", resumed->finished}};
    }
    if (!a.corpus.empty()) add_corpus(json, verdict, outcome.corpus, outcome.saved);
    print(json_object(std::move(json)));
    return;
  }
  print_campaign(a, options, outcome);
  if (options.on_violation == OnViolation::kKeepGoing) print_causes(a, options, outcome);
  if (outcome.resumed && outcome.resumed->finished) {
    print("This is the result of a finished campaign, from its checkpoint: no seed was run now.\n");
  }
  for (const std::string& path : outcome.saved) print("saved to the corpus: " + path + '\n');
  if (campaign.found.empty()) print("Again: " + outcome.command + '\n');
  const Verdict together = both(verdict, outcome.corpus.verdict());
  if (const auto why = why_worse(verdict, outcome.corpus.verdict()); !why.empty()) {
    print("\nall in all: " + std::string(to_string(together)) + ", " + std::string(why) + '\n');
  }
}

/// The campaign ended because a run could not be made: why, and what was found before.
void print_failed(const FuzzArguments& a, const CampaignOptions& options,
                  const FuzzOutcome& outcome) {
  const CampaignResult& campaign = outcome.campaign;
  const std::string seed = "seed " + std::to_string(campaign.failed_seed) + ": ";
  complain((a.every_interleaving ? "" : seed) + campaign.failure->text);
  if (a.json) return print(campaign_to_json(options, campaign, outcome.command));
  if (!campaign.found.empty()) print_campaign(a, options, outcome);
  print("Again: " + outcome.command + '\n');
}

Attempt<void> tell_ci(const FuzzArguments& a, const CampaignOptions& options,
                      const FuzzOutcome& outcome) {
  if (in_github_actions()) {
    print_annotations(campaign_to_annotations(options, outcome.campaign, outcome.corpus));
  }
  if (a.junit.empty()) return {};
  return write_output(a.junit, campaign_to_junit(options, outcome.campaign, outcome.command,
                                                 outcome.corpus, outcome.shards));
}

}  // namespace

std::vector<Unwritten> write_views(const FuzzArguments& a, const CampaignOptions& options,
                                   const FuzzOutcome& outcome, Stage stage) {
  std::vector<Unwritten> unwritten;
  CampaignResult shown = outcome.campaign;
  shown.verdict = verdict_at(stage, outcome);
  if (!a.html.empty()) {
    const std::string page =
        campaign_page(options, shown, outcome.command, outcome.samples, stage, outcome.shards);
    const Attempt<void> written = write_campaign_page(a.html, shown, page, stage);
    if (!written) unwritten.push_back({"--html: " + written.error().text});
  }
  const bool running = stage == Stage::kRunning;
  if (!a.prometheus.empty() && !(running && a.prometheus == "-")) {
    const Attempt<void> written =
        write_output(a.prometheus, campaign_to_prometheus(options, shown, running));
    if (!written) unwritten.push_back({"--prometheus: " + written.error().text});
  }
  return unwritten;
}

void write_reports(const FuzzArguments& a, const CampaignOptions& options, FuzzOutcome& outcome) {
  if (const Attempt<void> told = tell_ci(a, options, outcome); !told) {
    outcome.unwritten.push_back({"--junit: " + told.error().text});
  }
  for (Unwritten& one : write_views(a, options, outcome, Stage::kEnded)) {
    outcome.unwritten.push_back(std::move(one));
  }
}

void write_corpus(const FuzzArguments& a, const std::vector<CorpusEntry>& entries,
                  FuzzOutcome& outcome) {
  Attempt<std::vector<std::string>> paths = store_in_corpus(a.corpus, a.out, entries);
  if (!paths) return outcome.unwritten.push_back({"--corpus: " + paths.error().text});
  outcome.saved = *std::move(paths);
}

void write_files(const FuzzArguments& a, const CampaignOptions& options, FuzzOutcome& outcome) {
  const CampaignResult& campaign = outcome.campaign;
  write_reports(a, options, outcome);
  if (!a.history.empty() && !campaign.failure) {
    if (std::optional<Unwritten> problem = write_history(a.history, options)) {
      problem->why.insert(0, "--history: ");
      outcome.unwritten.push_back(*std::move(problem));
    }
  }
  if (!a.corpus.empty()) {
    write_corpus(a, corpus_entries(options, campaign, outcome.corpus), outcome);
  }
}

void print_campaign(const FuzzArguments& a, const CampaignOptions& options,
                    const FuzzOutcome& outcome) {
  const CampaignResult& result = outcome.campaign;
  const Searched& searched = outcome.searched;
  const bool is_short = !a.verbose && !result.found.empty();
  const std::string rows = searched.first && !is_short ? searched.first->text() : "";
  print('\n' + campaign_to_text(options, result, a.verbose, rows) + (is_short ? "" : "\n"));
  if (searched.every)
    print((is_short ? "\n" : "") + search_to_text(*searched.every, result) + '\n');
  print(failures_to_text(options, result, a.verbose));
}

void print_outcome(const FuzzArguments& a, const CampaignOptions& options,
                   const FuzzOutcome& outcome) {
  if (outcome.campaign.failure) {
    print_failed(a, options, outcome);
    for (const std::string& folder : outcome.campaign.unknown_folders) {
      complain("the history and logs of a run without a verdict are in " + folder);
    }
  } else {
    print_whole(a, options, outcome);
  }
  // What could not be written is told at the end: what was found comes first.
  for (const std::string& problem : outcome.campaign.problems) {
    if (!outcome.problems_told.contains(problem)) complain(problem);
  }
  for (const Unwritten& one : outcome.unwritten) complain(one.why);
}

ExitCode exit_code_of(const FuzzOutcome& outcome, bool interrupted) {
  const CampaignResult& campaign = outcome.campaign;
  const Verdict verdict = both(campaign.verdict.verdict, outcome.corpus.verdict());
  if (verdict == Verdict::kBreaks) return ExitCode::kBreaks;
  // What we started may have been interrupted with us.
  if (campaign.failure)
    return interrupted ? exit_code_of_interrupt() : exit_code_of(*campaign.failure);
  if (campaign.interrupted) return exit_code_of_interrupt();
  if (!outcome.unwritten.empty()) return outcome.unwritten.front().code;
  return exit_code_of(verdict);
}

}  // namespace causalcheck::cli
