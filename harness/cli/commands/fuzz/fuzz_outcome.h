#pragma once

#include <set>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/campaign/corpus.h"
#include "harness/campaign/shards/merge.h"
#include "harness/cli/commands/fuzz/fuzz_arguments.h"
#include "harness/cli/commands/fuzz/fuzz_search.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/print/campaign_page.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// Something that the campaign was to leave and could not. It takes nothing from what was found.
struct Unwritten {
  std::string why{};
  ExitCode code = ExitCode::kInternal;
};

/// What a campaign took over from its checkpoint.
struct Resumed {
  std::uint64_t runs = 0;
  bool finished = false;  // so no seed was run
};

/// What came of a campaign.
struct FuzzOutcome {
  std::string command{};  // that makes it again
  CorpusResult corpus{};  // of the plans that were saved before; empty without --corpus
  CampaignResult campaign{};
  Searched searched{};
  std::vector<CampaignProgress> samples{};  // on the way, for the page of --html
  std::vector<std::string> saved{};         // in the corpus, by this campaign
  std::vector<Unwritten> unwritten{};
  std::vector<ShardEnd> shards{};  // that it was merged from
  std::optional<Resumed> resumed{};
  std::set<std::string> problems_told{};  // on standard error, during the campaign
};

/// Writes the page and the metrics, where they were asked for, and says what it could not.
[[nodiscard]] std::vector<Unwritten> write_views(const FuzzArguments& a,
                                                 const CampaignOptions& options,
                                                 const FuzzOutcome& outcome, Stage stage);

/// The same at the end, with the JUnit file and the annotations for GitHub Actions. Notes in
/// `outcome` what could not be written.
void write_reports(const FuzzArguments& a, const CampaignOptions& options, FuzzOutcome& outcome);

/// Adds `entries` to the corpus, and notes in `outcome` how that went.
void write_corpus(const FuzzArguments& a, const std::vector<CorpusEntry>& entries,
                  FuzzOutcome& outcome);

/// Writes all files that were asked for and notes in `outcome` those that could not be written.
void write_files(const FuzzArguments& a, const CampaignOptions& options, FuzzOutcome& outcome);

/// Prints verdict, findings and summary, and the commands that show the findings again.
void print_campaign(const FuzzArguments& a, const CampaignOptions& options,
                    const FuzzOutcome& outcome);

/// Prints what a person or a program is told of it.
void print_outcome(const FuzzArguments& a, const CampaignOptions& options,
                   const FuzzOutcome& outcome);

/// What `fuzz` ends with; `interrupted`: somebody asked it to stop.
[[nodiscard]] ExitCode exit_code_of(const FuzzOutcome& outcome, bool interrupted);

}  // namespace causalcheck::cli
