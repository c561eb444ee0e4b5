#pragma once

#include <chrono>
#include <functional>
#include <mutex>

#include "harness/campaign/campaign.h"
#include "harness/campaign/machine_load.h"

namespace causalcheck {

/// The one clock by which a campaign plans its runs. Thread-safe.
///
/// A default budget is work, so its clock runs slower on a busy machine, which then makes the same
/// test later. So does the clock of counted runs. A time that the user has set is obeyed, and its
/// work is the real time.
class WorkClock {
 public:
  /// A test replaces these.
  struct Machine {
    std::function<Time()> now = [] { return std::chrono::steady_clock::now().time_since_epoch(); };
    std::function<double()> share = share_of_processor;
  };

  WorkClock(const CampaignOptions& options, Machine machine);
  explicit WorkClock(const CampaignOptions& options) : WorkClock(options, Machine()) {}

  /// As if it had begun so much earlier. Only before other threads use it.
  void go_on_from(Time earlier);

  /// The real time since it was made.
  [[nodiscard]] Time elapsed() const { return machine_.now() - began_; }
  /// Each call takes a sample of the load, unless the last one is recent.
  [[nodiscard]] Time work() const;

 private:
  const Machine machine_;
  const bool follows_load_;
  Time began_ = machine_.now();
  mutable std::mutex mutex_{};
  mutable Time sampled_at_{};
  mutable Time work_at_sample_{};
  mutable double share_ = 1;
};

}  // namespace causalcheck
