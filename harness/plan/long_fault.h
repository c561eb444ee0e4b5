#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "harness/plan/plan.h"
#include "harness/refusal.h"

namespace causalcheck {

/// The names of LongFault::Target in plan files.
inline constexpr std::array<std::string_view, 6> kLongFaultTargets{
    "leader", "follower", "minority", "one-way", "bridge", "all"};

/// Gives `plan` a long fault, if its seed is one of those that have one, and arms its kind.
void draw_long_fault(const LongFaultOptions& options, Plan& plan);

/// Whether a run of `plan` has a long fault: the shrinker may have disarmed its kind.
[[nodiscard]] bool has_long_fault(const Plan& plan);

/// Errors: a kind that no node can undergo, a target that does not fit it, a time out of range.
[[nodiscard]] Attempt<void> validate(const LongFault& fault);

}  // namespace causalcheck
