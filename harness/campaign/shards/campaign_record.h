#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/campaign/corpus.h"

namespace causalcheck {

/// Identifies the code that a campaign tested.
struct SubjectVersion {
  std::string program{};      // version and commit of causalcheck
  std::string build{};        // size and date of its executable
  std::string sources{};      // hash of the adapter's scripts; empty for a built-in backend
  std::string executables{};  // hashes of the adapter's programs
};

/// What one shard of a campaign was asked for, and how far it has come.
struct CampaignRecord {
  std::string command{};  // that makes this shard again
  std::string kind{};     // equal where two campaigns make and judge a seed alike
  bool seed_was_named = false;

  // As in CampaignOptions.
  PlanOptions plan{};
  SettingsOverride settings{};
  Grounding grounding = Grounding::kHappenedBefore;
  std::string known_file{};
  std::uint64_t first_seed = 0;
  std::optional<std::uint64_t> runs{};
  std::optional<std::chrono::nanoseconds> time{};
  std::uint64_t shard = 0;
  std::uint64_t shards = 1;
  OnViolation on_violation = OnViolation::kStop;

  bool finished = false;  // else nothing in `result` is shrunk yet
  CorpusResult corpus{};
  CampaignResult result{};
  std::vector<CampaignProgress> samples{};

  SubjectKind subject_kind = SubjectKind::kBackend;
  std::string subject_flags{};
  RunLimits limits{};
  std::string corpus_place{};  // the value of --corpus
  SubjectVersion version{};
};

/// The record of a campaign that has not begun.
[[nodiscard]] CampaignRecord record_of(const CampaignOptions& options);
/// Enough of its options to tell of it; not to run it.
[[nodiscard]] CampaignOptions options_of(const CampaignRecord& record);

/// Whether both are shards of one campaign. Where nobody named a seed, each has drawn its own.
[[nodiscard]] bool of_one_campaign(const CampaignRecord& a, const CampaignRecord& b);

/// "campaign-memory-2-of-5.json": its name in the folder of the artifacts.
[[nodiscard]] std::string record_name(const CampaignOptions& options);
[[nodiscard]] bool is_record_name(std::string_view name);

/// Writes the file wholly or not at all. Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<void> write_record(const std::string& path, const CampaignRecord& record);

/// Reads it. Artifacts are looked for beside it, wherever it was written.
/// Errors, with the path: it is damaged, too large, or of a later format.
[[nodiscard]] Attempt<CampaignRecord> read_record(const std::string& path);
/// `asked` with the counts of the file at `path`, if that is a search bookmark of version 1.
[[nodiscard]] std::optional<CampaignRecord> read_old_bookmark(const std::string& path,
                                                              CampaignRecord asked);
inline constexpr std::uintmax_t kRecordBytesMax = std::uintmax_t{256} << 20U;

}  // namespace causalcheck
