#pragma once

#include <cstddef>

namespace causalcheck {

/// The inaccessible memory below each fiber's stack: large, so that a big frame cannot skip it.
inline constexpr std::size_t kStackGuardBytes = 1U << 20U;

/// From here on a fault in the guard at `guard` is named as a stack overflow on standard error,
/// before it ends the process as it would have. The stack above it has `stack_bytes`.
void watch_stack_guard(const void* guard, std::size_t stack_bytes);
void forget_stack_guard(const void* guard);
/// Gives the calling thread a stack for that report, unless it has one for signals.
void prepare_thread_for_overflow();
/// Whether `signal` has no handler, or only the one that makes that report.
[[nodiscard]] bool has_default_action(int signal);

}  // namespace causalcheck
