#include "harness/campaign/machine_load.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <string>
#include <utility>

#include "harness/campaign/evidence_planner.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/machine_limits.h"

namespace causalcheck {
namespace {

std::chrono::nanoseconds most_allowance(const CampaignOptions& options) {
  if (!options.max_time || !options.time || *options.time > kDefaultTime) return {};
  return std::min(3 * *options.time, *options.max_time - *options.time);
}

// The load average would still count a build or a campaign that has just ended.
std::uint32_t idle_processors() {
  constexpr std::chrono::milliseconds kSampleInterval{5};
  cpu_set_t allowed{};
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return 0;
  std::array<int, 9> runnable{};  // threads, this one included
  for (int& sample : runnable) {
    SteadyRuntime().sleep_until(kSampleInterval);
    const std::optional<int> now = runnable_threads();
    if (!now) return 0;
    sample = *now;
  }
  std::ranges::sort(runnable);
  const int others = std::max(0, runnable[runnable.size() / 2] - 1);
  // The others share the machine with us, and not our quota.
  return std::min(usable_processors(),
                  static_cast<std::uint32_t>(std::max(0, CPU_COUNT(&allowed) - others)));
}

}  // namespace

std::optional<int> runnable_threads() {
  std::ifstream load("/proc/loadavg");
  std::string average;
  int runnable = 0;
  if (!(load >> average >> average >> average >> runnable)) return std::nullopt;
  return runnable;
}

std::uint32_t automatic_jobs() { return std::clamp(idle_processors(), 1U, kAutomaticJobsMax); }

double share_of_processor() {
  static const auto kRoom = static_cast<double>(::sysconf(_SC_NPROCESSORS_ONLN) + 1);
  return kRoom / std::max<double>(kRoom, runnable_threads().value_or(0));
}

LoadAllowance::LoadAllowance(const CampaignOptions& options, std::function<double()> share)
    : time_(options.time.value_or(std::chrono::nanoseconds())),
      most_(most_allowance(options)),
      share_(std::move(share)) {}

std::chrono::nanoseconds LoadAllowance::after(std::chrono::nanoseconds elapsed) const {
  constexpr std::chrono::milliseconds kSampleInterval{50};
  const std::lock_guard lock(mutex_);
  // A budget that is over must not begin again.
  const bool is_over = sampled_at_ >= time_ + lost_;
  if (lost_ < most_ && !is_over && elapsed - sampled_at_ >= kSampleInterval) {
    const auto since = elapsed - std::exchange(sampled_at_, elapsed);
    lost_ += std::chrono::duration_cast<std::chrono::nanoseconds>(since * (1 - share_()));
  }
  return std::min(lost_, most_);
}

}  // namespace causalcheck
