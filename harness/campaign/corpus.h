#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/checker.h"
#include "harness/campaign/campaign.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

inline constexpr std::string_view kCorpusFormat = "causalcheck-corpus";
inline constexpr std::uint64_t kCorpusVersion = 1;

/// A plan that failed once, kept to be run again: what it failed with, and what it was judged by.
struct CorpusEntry {
  std::string fingerprint{};  // the class of the violation
  std::string sentence{};     // and the violation in words
  Declaration judged_by{};    // as far as the command line can change it
  Grounding grounding = Grounding::kHappenedBefore;
  Plan plan{};  // with its choices
  /// On threads: a run of it that failed, whose calls are made again in their order.
  std::optional<HistoryFile> run{};
  /// Of a sync engine: the whole file, which is its plan with "class" and "sentence". `plan` then
  /// has only the seed, the engine and the environment.
  std::string sync_plan{};
  /// Of a table: the choices of each option, to which the indices of `plan.options` refer. Null in
  /// entries of earlier releases.
  Datum choices{};
  bool has_contract = false;  // `judged_by` includes what the contract of its table claims
  std::string upgrade{};      // as LoadedPlan::upgrade
};
/// How such a file starts.
inline constexpr std::string_view kSyncEntryHead = R"({"sync_plan":1,"class":)";

/// The entry as a file: one JSON object (docs/reference/campaigns.md). Equal entries give equal
/// bytes.
[[nodiscard]] std::string corpus_entry_to_json(const CorpusEntry& entry);
/// Whether `text` says that it is one: the rest may still not fit.
[[nodiscard]] bool is_corpus_entry(std::string_view text);
/// Reads what corpus_entry_to_json wrote. Nothing is trusted. Errors: the first thing that does not
/// fit, by name; a plan that is not the one that was saved.
[[nodiscard]] Attempt<CorpusEntry> parse_corpus_entry(std::string_view text);
/// "memory-causal-1a2b3c4d.json": the same for the same plan and class.
[[nodiscard]] std::string corpus_entry_name(const CorpusEntry& entry);

/// What became of a saved plan.
enum class CorpusOutcome : std::uint8_t {
  kFailsStill,      // in the class it was saved with
  kFailsOtherwise,  // in another one
  kNotSeen,         // it does not fail
  kNotReplayed,     // it cannot be read, is not what was saved, does not run or has no verdict
};
[[nodiscard]] std::string_view to_string(CorpusOutcome outcome);

struct CorpusReplay {
  std::string path{};
  CorpusOutcome outcome = CorpusOutcome::kNotReplayed;
  std::string fingerprint{};  // of the violation that it shows now
  std::string text{};         // what it shows now, or why it could not be replayed, for people
  bool is_known = false;      // what it shows is accepted (CampaignOptions::known)
  /// The backend that ran it, if the entry spells that differently, as with another interpreter.
  std::string backend{};
  /// The command that runs it again in the same way.
  [[nodiscard]] std::string command() const;
  [[nodiscard]] bool fails() const {
    if (is_known) return false;
    return outcome == CorpusOutcome::kFailsStill || outcome == CorpusOutcome::kFailsOtherwise;
  }
};

/// An entry that did not run, because it was saved for another backend.
struct SkippedEntry {
  std::string path{};
  std::string backend{};  // that it was saved for, without passwords
  /// Why it was skipped and how to run it, for people.
  [[nodiscard]] std::string text() const;
};

/// What replaying a folder came to.
struct CorpusResult {
  std::vector<CorpusReplay> replays{};  // by path
  std::uint64_t of_other_backends = 0;  // passed over
  std::vector<SkippedEntry> skipped{};  // the same, by path
  [[nodiscard]] std::uint64_t count(CorpusOutcome outcome) const;
  /// kBreaks when any fails, else kUnknown when one was not replayed, else kHolds.
  [[nodiscard]] Verdict verdict() const;
};

/// Runs every entry of `folder` (its *.json, by name) that was saved for the campaign's backend,
/// under any interpreter: once each, and on threads until one fails as it was saved, up to
/// kReplaysOnThreads times, with the environment variables that it was saved with. A folder that is
/// not there has no entries. Errors: it cannot be listed; the backend cannot be made.
[[nodiscard]] Attempt<CorpusResult> replay_corpus(const std::string& folder,
                                                  const CampaignOptions& options);

/// The paths of the entries in `folder`, by name. Errors: it is there and cannot be listed.
[[nodiscard]] Attempt<std::vector<std::string>> corpus_files(const std::string& folder);

/// What the campaign found, but for classes that `before` shows still, and for what fails only
/// after other runs.
[[nodiscard]] std::vector<CorpusEntry> corpus_entries(const CampaignOptions& options,
                                                      const CampaignResult& result,
                                                      const CorpusResult& before);

/// Writes `entries` into `folder`, which is made when needed. Others may do so at the same time.
/// Returns the paths. Errors: what cannot be written.
[[nodiscard]] Attempt<std::vector<std::string>> add_to_corpus(
    const std::string& folder, const std::vector<CorpusEntry>& entries);

/// The last two in one.
[[nodiscard]] Attempt<std::vector<std::string>> save_to_corpus(const std::string& folder,
                                                               const CampaignOptions& options,
                                                               const CampaignResult& result,
                                                               const CorpusResult& before);

}  // namespace causalcheck
