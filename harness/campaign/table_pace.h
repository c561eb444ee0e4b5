#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "harness/campaign/campaign.h"
#include "harness/workload/table/run_kinds.h"

namespace causalcheck {

/// Keeps one job of a slow table within the time of its campaign. The trials that find the store's
/// limits get half of that time. A drawn script is shortened before it runs, and not while it does,
/// so a saved plan is what ran.
class TablePace {
 public:
  /// `options` outlives this object.
  explicit TablePace(const CampaignOptions& options) : options_(options) {}

  void begin_trial() { trial_began_ = Clock::now(); }
  void end_trial();
  [[nodiscard]] bool are_trials_late() const;

  /// A run or a trial has taken this time.
  void note(const History& history, std::chrono::nanoseconds took);
  /// Drops the calls of `plan` that would outlast the campaign even at the best pace so far. Its
  /// final reads stay. On a network, it limits the events to a share of the time instead.
  void fit(std::chrono::nanoseconds elapsed, Plan& plan) const;

  /// Whether `plan` is a long script that has to wait. Short ones come first, since they find most
  /// bugs sooner and shrink better. They also make up the minimum of runs after the time is over.
  [[nodiscard]] bool postpones(std::chrono::nanoseconds elapsed, const Plan& plan);

  /// Whether the next seed may be a run of this kind. Each kind at scale has a small share of the
  /// time, which it uses until `end_seed`.
  [[nodiscard]] bool admits(KindOfRun kind, std::chrono::nanoseconds elapsed);
  void end_seed();

 private:
  using Clock = std::chrono::steady_clock;
  [[nodiscard]] std::chrono::nanoseconds time_in_trials() const;
  [[nodiscard]] std::uint32_t events_of_a_run() const;
  /// Counted runs and shards have to make all of their seeds.
  [[nodiscard]] bool may_skip_seeds() const {
    return options_.time && !options_.runs && options_.shards == 1;
  }

  const CampaignOptions& options_;
  std::uint64_t seeds_ = 0;
  std::chrono::nanoseconds in_past_trials_{};
  std::optional<Clock::time_point> trial_began_{};
  std::optional<std::chrono::nanoseconds> of_a_call_{};
  std::uint64_t runs_with_events_ = 0;
  std::uint64_t events_ = 0;
  std::chrono::nanoseconds in_events_{};
  std::map<KindOfRun, std::chrono::nanoseconds> at_scale_{};
  std::optional<std::pair<KindOfRun, Clock::time_point>> admitted_{};
};

}  // namespace causalcheck
