#pragma once

// A campaign holds only with evidence: each method has a decided result, each requested fault has
// hit, and each claim could have failed. This file says what is missing; the planner gets
// it.

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/campaign_summary.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {

/// A target gets so many runs in a row. A method that they do not decide counts as a gap.
inline constexpr std::uint64_t kPromptAttempts = 4;
/// What so many runs have not exercised is unlikely to be a matter of time.
inline constexpr std::uint64_t kRunsToGiveUp = 200;

/// A default budget goes on until a table has had so many runs.
inline constexpr std::uint64_t kRunsOfATableMin = 30;
/// A run of a store in a folder may start it a dozen times, so these two together also suffice.
inline constexpr std::uint64_t kImagesOfAFolderMin = 30;
inline constexpr std::uint64_t kDiskFaultsOfAFolderMin = 30;

/// Something that more runs may still test.
struct MissingEvidence {
  std::string what{};             // for people: "has", "the fault crash"
  std::vector<Target> targets{};  // the runs that are likely to test it
  bool is_required = true;        // the verdict is unknown without it
};

[[nodiscard]] std::vector<MissingEvidence> missing_evidence(const CampaignSummary& summary);

/// Whether `fault` acts on messages, and the nodes are programs that have sent each other none.
[[nodiscard]] bool has_nothing_to_hit(const std::string& fault, const CampaignSummary& summary);

[[nodiscard]] std::uint64_t attempts_at(const Target& target, const CampaignSummary& summary);

/// The faults that have hit, and that some verb which writes has not met yet.
[[nodiscard]] FaultSet faults_with_unmet_writes(const CampaignSummary& summary);

/// The runs other than small programs and runs of KindOfRun::kNoFaults, which are too short to
/// count towards a minimum.
[[nodiscard]] std::uint64_t usual_runs(const CampaignSummary& summary);
/// The number of points in the masks of Coverage::points_seen or points_held.
[[nodiscard]] std::uint64_t points_in(const std::map<std::string, std::uint64_t>& masks);

/// Whether a table has had less than that minimum. A cluster's long faults have their own count.
[[nodiscard]] bool has_few_runs(const CampaignSummary& summary);

/// The methods that have no successful call because the time ended.
[[nodiscard]] std::vector<std::string> methods_out_of_time(const CampaignSummary& summary);

/// What keeps the campaign from holding because its time ended. Empty if time would not help.
[[nodiscard]] std::vector<std::string> untested_for_lack_of_time(const CampaignSummary& summary);

/// Estimates how much longer that takes, from the time that the runs of `summary` took.
[[nodiscard]] std::optional<std::chrono::seconds> time_for_evidence(const CampaignSummary& summary,
                                                                    std::chrono::nanoseconds spent);

}  // namespace causalcheck
