#include "harness/campaign/planner/work_clock.h"

#include <utility>

#include "harness/campaign/planner/default_budget.h"

namespace causalcheck {

// The longer default budgets are those of real servers, whose runs mostly wait.
WorkClock::WorkClock(const CampaignOptions& options, Machine machine)
    : machine_(std::move(machine)),
      follows_load_(!options.time || (options.max_time && *options.time <= kDefaultTime)) {
  if (follows_load_) share_ = machine_.share();
}

void WorkClock::go_on_from(Time earlier) {
  began_ -= earlier;
  sampled_at_ += earlier;
  work_at_sample_ += earlier;
}

Time WorkClock::work() const {
  constexpr std::chrono::milliseconds kSampleInterval{50};
  if (!follows_load_) return elapsed();
  const std::lock_guard lock(mutex_);
  const Time now = elapsed();
  const Time work =
      work_at_sample_ + std::chrono::duration_cast<Time>((now - sampled_at_) * share_);
  if (now - sampled_at_ >= kSampleInterval) {
    sampled_at_ = now;
    work_at_sample_ = work;
    share_ = machine_.share();
  }
  return work;
}

}  // namespace causalcheck
