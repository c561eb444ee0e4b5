#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// How many threads of the whole machine run or wait for a processor now, the caller included.
[[nodiscard]] std::optional<int> runnable_threads();

inline constexpr std::uint32_t kAutomaticJobsMax = 8;
/// One job for each idle processor within the limits of the cgroup, and at least one.
[[nodiscard]] std::uint32_t automatic_jobs();

/// The share of a processor that a thread gets now. A little contention does not count, since a
/// campaign causes that by itself.
[[nodiscard]] double share_of_processor();

/// The time that the default budget, or a part of it, gets on top, so that a busy machine does not
/// weaken a test. A longer budget gets none, nor does one without `max_time`. Thread-safe.
class LoadAllowance {
 public:
  explicit LoadAllowance(const CampaignOptions& options,
                         std::function<double()> share = share_of_processor);

  /// Each call takes a sample of the load, unless the last one is recent.
  [[nodiscard]] std::chrono::nanoseconds after(std::chrono::nanoseconds elapsed) const;

 private:
  const std::chrono::nanoseconds time_;
  const std::chrono::nanoseconds most_;
  const std::function<double()> share_;
  mutable std::mutex mutex_{};
  mutable std::chrono::nanoseconds sampled_at_{};
  mutable std::chrono::nanoseconds lost_{};
};

}  // namespace causalcheck
