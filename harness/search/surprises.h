#pragma once

#include <cstdint>
#include <vector>

#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// Of a draw among at most so many values a search tries all.
inline constexpr std::uint32_t kValuesTriedMax = 8;

/// What a search answers to `choose(n)`, the usual 0 first. Of a wide range: 0, 1, the middle, the
/// last.
[[nodiscard]] std::vector<std::uint32_t> values_to_try(std::uint32_t n);

/// The same where one of `kinds` may strike, as Guide::fault_may_strike numbers them.
[[nodiscard]] std::vector<std::uint32_t> faults_to_try(FaultSet kinds);

/// Parameters of a fault (DrawnFault), one for each way in which it can strike a backend of so many
/// nodes.
[[nodiscard]] std::vector<std::uint32_t> parameters_to_try(FaultKind kind, std::uint32_t nodes);

}  // namespace causalcheck
