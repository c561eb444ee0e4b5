#include "harness/cli/commands/fuzz/jobs_for_load.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <numeric>
#include <sstream>
#include <string>

namespace causalcheck::cli {

std::chrono::duration<double> JobsForLoad::busy_time() {
  cpu_set_t allowed{};
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return {};
  double ticks = 0;
  std::ifstream statistics("/proc/stat");
  for (std::string line; std::getline(statistics, line) && line.starts_with("cpu");) {
    if (line.starts_with("cpu ")) continue;
    std::istringstream fields(line.substr(3));
    std::size_t processor = 0;
    std::array<double, 8> spent{};  // the fourth and fifth are idle and iowait
    fields >> processor;
    for (double& one : spent) fields >> one;
    if (CPU_ISSET(processor, &allowed))
      ticks += std::accumulate(spent.begin(), spent.end(), 0.0) - spent[3] - spent[4];
  }
  return std::chrono::duration<double>(ticks / static_cast<double>(::sysconf(_SC_CLK_TCK)));
}

std::uint32_t JobsForLoad::jobs() {
  constexpr std::chrono::seconds kSampleLeast{4};
  constexpr double kShareOfProcessors = 0.7;  // elections and bulk writes need the rest
  constexpr double kBytesOfAJobLeast = 512 << 20;
  const std::lock_guard lock(mutex_);
  const Clock::time_point now = Clock::now();
  if (now - since_ < kSampleLeast) return jobs_;
  const std::chrono::duration<double> busy = busy_time();
  if (busy <= busy_then_) return jobs_;
  const double by_time =
      kShareOfProcessors * usable_processors() * jobs_ * ((now - since_) / (busy - busy_then_));
  const auto memory = static_cast<double>(usable_memory());
  const double bytes_of_job =
      std::max(kBytesOfAJobLeast,
               (static_cast<double>(first_memory_) - memory) / std::max(1U, jobs_ - first_jobs_));
  const auto bearable = static_cast<std::uint32_t>(
      std::min({by_time, jobs_ + memory / (2 * bytes_of_job), 2.0 * jobs_}));
  if (bearable <= jobs_) return jobs_;
  since_ = now;
  busy_then_ = busy;
  return jobs_ = bearable;
}

}  // namespace causalcheck::cli
