#include "harness/campaign/machine_load.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <utility>

#include "harness/campaign/evidence_planner.h"

namespace causalcheck {
namespace {

std::chrono::nanoseconds most_allowance(const CampaignOptions& options) {
  constexpr std::chrono::nanoseconds kMost = 3 * kDefaultTime;
  if (options.time != kDefaultTime || !options.max_time) return {};
  return std::min(kMost, *options.max_time - kDefaultTime);
}

}  // namespace

std::optional<int> runnable_threads() {
  std::ifstream load("/proc/loadavg");
  std::string average;
  int runnable = 0;
  if (!(load >> average >> average >> average >> runnable)) return std::nullopt;
  return runnable;
}

double share_of_processor() {
  static const auto kRoom = static_cast<double>(::sysconf(_SC_NPROCESSORS_ONLN) + 1);
  return kRoom / std::max<double>(kRoom, runnable_threads().value_or(0));
}

LoadAllowance::LoadAllowance(const CampaignOptions& options, std::function<double()> share)
    : most_(most_allowance(options)), share_(std::move(share)) {}

std::chrono::nanoseconds LoadAllowance::after(std::chrono::nanoseconds elapsed) const {
  constexpr std::chrono::milliseconds kSampleInterval{50};
  const std::lock_guard lock(mutex_);
  // A budget that is over must not begin again.
  const bool is_over = sampled_at_ >= kDefaultTime + lost_;
  if (lost_ < most_ && !is_over && elapsed - sampled_at_ >= kSampleInterval) {
    const auto since = elapsed - std::exchange(sampled_at_, elapsed);
    lost_ += std::chrono::duration_cast<std::chrono::nanoseconds>(since * (1 - share_()));
  }
  return std::min(lost_, most_);
}

}  // namespace causalcheck
