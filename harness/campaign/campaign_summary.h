#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/verdict.h"
#include "harness/faults/fault_tally.h"
#include "harness/run/run.h"
#include "harness/workload/cascade/latency.h"

namespace causalcheck {

/// How one guarantee fared over the runs of a campaign.
struct GuaranteeTally {
  std::uint64_t runs_judged = 0;      // in which it held or broke
  std::uint64_t runs_could_fail = 0;  // of them, those in which something could have broken it
  std::uint64_t runs_broken = 0;
  std::uint64_t judged = 0;  // how often, over all runs, it was judged where it could have failed
  std::uint64_t broken = 0;  // and how often it failed
  bool claimed = false;
  std::string why_not{};             // of the first run in which it did not apply
  bool named = false;                // by the user: it is checked, or the verdict is unknown
  std::uint64_t runs_known = 0;      // in which it broke in a way that is accepted
  std::uint64_t runs_undecided = 0;  // in which the checker could not decide it
  /// It broke, and only in ways that are accepted.
  [[nodiscard]] bool is_known() const { return runs_known > 0 && runs_broken == 0; }
  /// "holds", "breaks", "known" or "n/a".
  [[nodiscard]] std::string_view word() const { return is_known() ? "known" : to_string(answer()); }
  /// How it came out over all runs, leaving out known failures.
  [[nodiscard]] Answer answer() const {
    if (!claimed || runs_judged == 0) return Answer::kNotApplicable;
    return runs_broken > 0 ? Answer::kBreaks : Answer::kHolds;
  }
  bool operator==(const GuaranteeTally&) const = default;
};

/// How often one strategy ran, and in how many of these runs something broke.
struct StrategyTally {
  std::uint64_t runs = 0;
  std::uint64_t broke = 0;
  bool operator==(const StrategyTally&) const = default;
};

/// What the queues of a backend that holds messages back went through.
struct HoldTally {
  std::uint64_t runs = 0;  // 0: the backend has no such queues
  HoldMetrics metrics{};
  std::uint64_t stalled = 0;       // messages that still waited when their run ended
  std::uint64_t runs_stalled = 0;  // in which there were any
  std::string first_stall{};       // of the first such run
  bool operator==(const HoldTally&) const = default;
};

/// What the runs of one kind have done (docs/reference/budget.md).
struct KindTally {
  std::uint64_t runs = 0;
  std::uint64_t calls = 0;
  std::uint64_t shortened = 0;  // runs that were cut to fit into their time
  bool operator==(const KindTally&) const = default;
};

inline constexpr std::size_t kStrategyCount = kStrategyKinds.size();

/// What the runs of a campaign exercised and found, summed up. A value; the order in which runs are
/// added does not matter, but for the reasons in words.
struct CampaignSummary {
  std::uint64_t runs = 0;
  std::uint64_t held = 0;
  std::uint64_t broke = 0;
  std::uint64_t vacuous = 0;  // nothing contended; nothing against the backend, nothing for it
  std::uint64_t contaminated = 0;
  std::uint64_t cut_off = 0;
  std::string first_problem{};  // of the first run that was contaminated or cut off
  std::uint64_t events = 0;
  std::uint64_t switches_inside = 0;
  std::uint64_t runs_with_switches = 0;
  std::uint64_t steps = 0;
  Time virtual_time{};
  std::uint64_t compared = 0;  // runs that ran twice, for determinism
  Counts counts{};
  std::array<GuaranteeTally, kGuaranteeCount> guarantees{};
  std::array<StrategyTally, kStrategyCount> strategies{};
  HoldTally holds{};
  FaultTallies faults{};
  Latencies latencies{};  // on threads; as clients saw them, faults included
  AllCallOutcomes calls{};
  std::uint32_t clients = 0;  // the most that a run had
  bool interleaves = false;   // as RunResult has it, like the rest
  std::uint64_t overlaps_inside = 0;
  TestReach reach{};
  std::optional<std::uint32_t> max_error_ppm{};
  // Of sync engines, whose faults are not those of FaultKind.
  std::map<std::string, FaultTally> engine_faults{};
  std::uint64_t doubled_by_moves = 0;  // runs in which concurrent moves left an item twice
  AllValueOutcomes values{};
  LongFaultTally long_faults{};
  Coverage coverage{};
  /// The number of targeted runs, by the name of their target.
  std::map<std::string, std::uint64_t> aimed_runs{};
  /// The time limit ended a campaign that plans its evidence.
  bool ran_out_of_time = false;
  /// Of a table, or a store in a folder: each kind that it can have, by its name.
  std::map<std::string, KindTally> kinds{};
  /// What kept ending runs in the same way, with the number of runs that have left it out.
  std::map<std::string, std::uint64_t> drawn_less{};

  /// These were asked for, as PlanOptions::faults names them.
  void ask_faults(const std::vector<std::string>& names);
  /// The faults that were asked for, each with its name.
  [[nodiscard]] std::vector<std::pair<std::string, FaultTally>> asked_faults() const;
  void add(const RunResult& run);
  void merge(const CampaignSummary& other);
  [[nodiscard]] const GuaranteeTally& operator[](Guarantee id) const {
    return guarantees[static_cast<std::size_t>(id)];
  }
  /// Why nothing was judged of `id`; empty where something was.
  [[nodiscard]] std::string why_not(Guarantee id) const;
  [[nodiscard]] const FaultTally& operator[](FaultKind kind) const {
    return faults[static_cast<std::size_t>(kind)];
  }
  [[nodiscard]] const StrategyTally& operator[](StrategyKind kind) const {
    return strategies[static_cast<std::size_t>(kind)];
  }
  bool operator==(const CampaignSummary&) const = default;
};

/// The verdict of a campaign, and for kUnknown why.
struct CampaignVerdict {
  Verdict verdict = Verdict::kUnknown;
  std::string why{};
  bool operator==(const CampaignVerdict&) const = default;
};

/// Makes `verdict` unknown for the reason `why`, unless something broke.
inline void doubt(std::string why, CampaignVerdict& verdict) {
  if (verdict.verdict != Verdict::kBreaks) verdict = {Verdict::kUnknown, std::move(why)};
}

/// Judges a campaign. This is the only way to `holds`; docs/reference/unknown.md lists the reasons
/// against.
///
/// Breaks if any run broke. Unknown if
///  - nothing ran, or any run was cut off or contaminated;
///  - a type of call never succeeded, or its errors persist or exceed the allowed share, and no
///    injected fault explains them;
///  - a fault that was asked for hit no operation, or nothing contended, in any run;
///  - a guarantee that the user named, or that is claimed and applies, could not have failed in any
///    run (but for `outcome` unless it was named: it takes a fault to break it);
///  - the backend interleaves, and no switch inside an operation happened.
[[nodiscard]] CampaignVerdict judge_campaign(const CampaignSummary& summary);
/// The same, with the summary's `interleaves` and `clients` replaced.
[[nodiscard]] CampaignVerdict judge_campaign(const CampaignSummary& summary, bool interleaves,
                                             std::uint32_t clients);

}  // namespace causalcheck
