#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "checker/visible.h"
#include "harness/campaign/shards/merge.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/commands/fuzz/fuzz_outcome.h"
#include "harness/cli/commands/fuzz/old_reports.h"
#include "harness/cli/output.h"
#include "harness/cli/print/corpus_text.h"
#include "harness/cli/print/json/campaign_json.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/support/files/folders.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

struct MergeArguments {
  std::vector<std::string> folders{};
  FuzzArguments files{.out = "causalcheck-merged"};  // those that say what is written where
};

/// Every entry that a shard has saved or would have, each once.
std::vector<CorpusEntry> all_entries(const ShardFolders& left) {
  std::vector<CorpusEntry> entries;
  std::set<std::string> names;
  const auto take = [&](const std::vector<CorpusEntry>& more) {
    for (const CorpusEntry& entry : more) {
      if (names.insert(corpus_entry_name(entry)).second) entries.push_back(entry);
    }
  };
  take(left.corpus);
  for (const ShardFile& file : left.records) {
    take(corpus_entries(options_of(file.record), file.record.result, file.record.corpus));
  }
  return entries;
}

std::string shards_text(const std::vector<ShardEnd>& shards) {
  std::uint64_t finished = 0;
  std::string others;
  for (const ShardEnd& end : shards) {
    if (end.finished()) {
      ++finished;
    } else {
      others +=
          fmt::format("  {} {}: {}\n    {}\n", end.name(), end.state_name(), end.text, end.command);
    }
  }
  return fmt::format("{} of {} finished\n{}", finished, counted(shards.back().last, "shard"),
                     visible(others, LineFeeds::kKept));
}

void print_merged_json(const CampaignOptions& options, const FuzzOutcome& outcome) {
  nlohmann::ordered_json json = campaign_members(options, outcome.campaign, outcome.command);
  add_corpus(json, outcome.campaign.verdict.verdict, outcome.corpus, outcome.saved);
  for (const ShardEnd& end : outcome.shards) {
    json["shards"].push_back({{"first", end.first},
                              {"last", end.last},
                              {"state", end.state_name()},
                              {"runs", end.runs},
                              {"text", end.text},
                              {"command", end.command}});
  }
  print(json_object(std::move(json)));
}

void print_merged(const FuzzArguments& a, const CampaignOptions& options,
                  const FuzzOutcome& outcome) {
  print(shards_text(outcome.shards));
  if (!outcome.corpus.replays.empty() || !outcome.corpus.skipped.empty())
    print('\n' + corpus_to_text(options, "of the shards", outcome.corpus));
  print_campaign(a, options, outcome);
  if (!outcome.unwritten.empty()) return;
  print(fmt::format("page    {}/index.html\nJUnit   {}\n", a.html, a.junit));
  if (outcome.saved.empty()) return;
  print(fmt::format("corpus  {}, {}\n", a.corpus, counted(outcome.saved.size(), "plan")));
}

ExitCode run_merge(const std::vector<std::string>& folders, FuzzArguments a) {
  if (const Attempt<void> can = expect_writable("--junit", a.junit); !can) {
    return refuse(can.error().text);
  }
  const bool needs_out = a.html.empty() || a.junit.empty();
  if (a.html.empty()) a.html = a.out;
  if (a.junit.empty()) a.junit = (std::filesystem::path(a.out) / "junit.xml").string();
  remove_old_reports(a);
  const ShardFolders left = read_shard_folders(folders);
  const Attempt<MergedCampaign> merged = merge_shards(left);
  if (!merged) return refuse(merged.error().text);
  if (needs_out) {
    if (const Attempt<void> made = make_folders(a.out); !made) {
      return refuse("--out: " + made.error().text);
    }
  }
  if (a.corpus.empty()) a.corpus = (std::filesystem::path(a.out) / "corpus").string();

  FuzzOutcome outcome{.command = merged->command,
                      .corpus = merged->corpus,
                      .campaign = merged->result,
                      .shards = merged->shards};
  write_reports(a, merged->options, outcome);
  write_corpus(a, all_entries(left), outcome);
  if (a.json) {
    print_merged_json(merged->options, outcome);
  } else {
    print_merged(a, merged->options, outcome);
  }
  for (const Unwritten& one : outcome.unwritten) complain(one.why);
  return exit_code_of(outcome, false);
}

}  // namespace

void add_merge(CLI::App& program, Action& action) {
  const auto a = std::make_shared<MergeArguments>();
  CLI::App* command = program.add_subcommand(
      "merge", "Combine the shards of a campaign into one verdict, report and corpus");
  command
      ->add_option("folders", a->folders,
                   "The shards' --out directories, or a directory that contains them")
      ->required()
      ->type_name("DIR");
  command->add_option("--out", a->files.out, "Directory for index.html, junit.xml and corpus")
      ->type_name("DIR")
      ->capture_default_str();
  command->add_option("--html", a->files.html, "Write the HTML report to this directory instead")
      ->type_name("DIR");
  command->add_option("--junit", a->files.junit, "Write the JUnit report to this file instead")
      ->type_name("FILE");
  command
      ->add_option("--corpus", a->files.corpus,
                   "Add the failures to this corpus instead: a directory, or s3://HOST:PORT/BUCKET")
      ->type_name("DIR");
  command->add_flag("--json", a->files.json, "Print one JSON object");
  command->add_flag("--verbose", a->files.verbose,
                    "Print all statistics, and the proof of each failure");
  command->footer(
      "  causalcheck fuzz sqlite --seeds 1..400 --shard 1/2 --out shards/1\n"
      "  causalcheck fuzz sqlite --seeds 1..400 --shard 2/2 --out shards/2\n"
      "  causalcheck merge shards\n\n"
      "Exit code: 0 holds, 1 a shard found a violation, 2 unknown. The verdict cannot be holds "
      "while a shard is missing or unfinished; merge prints the command that finishes it.");
  command->callback([&action, a] { action = [a] { return run_merge(a->folders, a->files); }; });
}

}  // namespace causalcheck::cli
