#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

#include "harness/campaign/evidence.h"
#include "harness/campaign/subject.h"

namespace causalcheck {

inline constexpr std::chrono::seconds kDefaultTime{10};
inline constexpr std::chrono::minutes kDefaultMaxTime{2};

/// Gives `options` the budget of a campaign that names none.
void use_default_budget(CampaignOptions& options);

/// If more time would give `result` a verdict, adds how much to its reason. Its runs took `spent`.
void estimate_time_needed(CampaignResult& result, std::chrono::nanoseconds spent);

/// Decides when a job makes an aimed run, and whether it goes on after its budget. Thread-safe.
///
/// Aimed runs come on top of the ordinary seeds, and never replace one. A timed campaign of a table
/// begins with them. Other timed campaigns make them after a quarter of the time, and a campaign
/// with counted runs after its last seed. The aim with the fewest attempts goes first.
/// Between them, small programs keep up with the work of all other runs, and runs without faults
/// get a share of the time of a store whose crashes are slow.
class EvidencePlanner {
 public:
  enum class Phase : std::uint8_t {
    kEarly,  // less than a quarter of the time is over, or there is no time limit
    kUnderWay,
    kOvertime,  // between CampaignOptions::time and max_time
    kAfterSeeds,
  };
  struct Step {
    std::optional<std::uint64_t> aimed_seed{};
    bool needs_more_seeds = false;  // only ordinary runs can still bring required evidence
  };

  /// `options` outlives this object.
  explicit EvidencePlanner(const CampaignOptions& options)
      : options_(options), jobs_(options.jobs) {}

  /// What the job `number` does next. An aimed run is counted in its `summary`.
  [[nodiscard]] Step next(std::uint32_t number, AimSupport support, Phase phase,
                          CampaignSummary& summary);

 private:
  using Clock = std::chrono::steady_clock;
  struct Job {
    CampaignSummary summary{};    // as last seen; needs `mutex_`
    std::uint64_t next_look = 0;  // the number of its runs at which it looks at the evidence again
    bool has_just_aimed = false;
    std::optional<Clock::time_point> began_without_faults{};  // of its current run
    Clock::duration time_without_faults{};
  };
  struct Candidate {
    Aim aim{};
    std::uint64_t attempts_max = 0;
  };

  [[nodiscard]] bool wants_small_program(Phase phase, const CampaignSummary& summary) const;
  [[nodiscard]] bool wants_no_faults(const Job& job, Phase phase,
                                     const CampaignSummary& summary) const;
  [[nodiscard]] Step next_for_evidence(std::uint32_t number, AimSupport support, Phase phase,
                                       CampaignSummary& summary);
  [[nodiscard]] std::vector<Candidate> candidates(const CampaignSummary& all, AimSupport support,
                                                  Phase phase) const;

  const CampaignOptions& options_;
  const Clock::time_point began_ = Clock::now();
  std::mutex mutex_{};
  std::vector<Job> jobs_;
};

}  // namespace causalcheck
