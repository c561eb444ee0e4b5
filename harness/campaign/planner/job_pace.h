#pragma once

#include <optional>

#include "harness/campaign/campaign.h"
#include "harness/campaign/planner/work_clock.h"

namespace causalcheck {

/// Tells the worker of one job how much time it has. The planner of a campaign gives each seed its
/// time; a worker outside a campaign has no limit but that of its options.
class JobPace {
 public:
  /// `options` outlives this object.
  explicit JobPace(const CampaignOptions& options) : options_(options) {}

  /// From now on it reads `clock`, which outlives all runs.
  void follow(const WorkClock& clock) { clock_ = &clock; }
  [[nodiscard]] Time now() const { return clock_->work(); }

  /// The runs of the next seed should end within `time`, which trial calls do not use up.
  void begin_seed(std::optional<Time> time, bool prefers_short_scripts);
  [[nodiscard]] std::optional<Time> time_of_seed() const { return time_of_seed_; }
  [[nodiscard]] bool prefers_short_scripts() const { return prefers_short_scripts_; }
  /// The work since `begin_seed`, without trial calls.
  [[nodiscard]] Time spent_on_seed() const { return now() - seed_began_ - trials_of_seed(); }
  [[nodiscard]] Time trials_of_seed() const { return time_in_trials() - trials_before_seed_; }
  [[nodiscard]] bool is_seed_over() const {
    return is_past_cap() || (time_of_seed_ && spent_on_seed() > *time_of_seed_);
  }

  /// Whether the campaign was stopped, or has reached the real time that it may not exceed.
  [[nodiscard]] bool is_past_cap() const;
  /// The same, or both the seed and the budget have had their time.
  [[nodiscard]] bool is_over() const;

  /// The trial calls that find a store's limits get half of the time up to the cap.
  void begin_trial() { trial_began_ = {now(), clock_->elapsed()}; }
  void end_trial();
  [[nodiscard]] bool are_trials_late() const;
  [[nodiscard]] Time time_in_trials() const { return in_trials().work; }

 private:
  struct Times {
    Time work{};
    Time real{};
  };
  [[nodiscard]] Times in_trials() const;

  const CampaignOptions& options_;
  const WorkClock own_clock_{options_};
  const WorkClock* clock_ = &own_clock_;
  std::optional<Time> time_of_seed_{};
  bool prefers_short_scripts_ = false;
  Time seed_began_{};
  Time trials_before_seed_{};
  Times in_past_trials_{};
  std::optional<Times> trial_began_{};
};

}  // namespace causalcheck
