#pragma once

#include <cstdint>
#include <optional>

namespace causalcheck {

/// How many threads of the whole machine run or wait for a processor now, the caller included.
[[nodiscard]] std::optional<int> runnable_threads();

inline constexpr std::uint32_t kAutomaticJobsMax = 8;
/// One job for each idle processor within the limits of the cgroup, and at least one.
[[nodiscard]] std::uint32_t automatic_jobs();

/// The share of a processor that a thread gets now. A little contention does not count, since a
/// campaign causes that by itself.
[[nodiscard]] double share_of_processor();

}  // namespace causalcheck
