#include "harness/campaign/machine_load.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <string>

#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/machine_limits.h"

namespace causalcheck {
namespace {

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

}  // namespace causalcheck
