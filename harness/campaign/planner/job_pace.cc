#include "harness/campaign/planner/job_pace.h"

#include <algorithm>
#include <chrono>

namespace causalcheck {

void JobPace::begin_seed(std::optional<Time> time, bool prefers_short_scripts) {
  time_of_seed_ = time;
  prefers_short_scripts_ = prefers_short_scripts;
  seed_began_ = now();
  trials_before_seed_ = time_in_trials();
}

bool JobPace::is_past_cap() const {
  return options_.stopped() ||
         (options_.time && clock_->elapsed() > options_.max_time.value_or(*options_.time));
}

bool JobPace::is_over() const {
  if (is_past_cap()) return true;
  return options_.time && now() - time_in_trials() > *options_.time &&
         (!time_of_seed_ || is_seed_over());
}

JobPace::Times JobPace::in_trials() const {
  if (!trial_began_) return in_past_trials_;
  return {in_past_trials_.work + now() - trial_began_->work,
          in_past_trials_.real + clock_->elapsed() - trial_began_->real};
}

void JobPace::end_trial() {
  in_past_trials_ = in_trials();
  trial_began_.reset();
}

bool JobPace::are_trials_late() const {
  constexpr Time kTimeOfAnyTrials = std::chrono::seconds(3);
  if (options_.stopped()) return true;
  return options_.time &&
         in_trials().real >
             std::max(options_.max_time.value_or(*options_.time) / 2, kTimeOfAnyTrials);
}

}  // namespace causalcheck
