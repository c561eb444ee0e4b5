#pragma once

// A small program is a short setup and one call, which stops at one of its gates. There it may meet
// a fault, and another client may make whole calls. Most bugs of a library over a store need no
// more, and a long script with faults at random places seldom has all three in one spot.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Chooses methods and so many `keys`, and appends one. The caller drains a queue, and compares
/// replicas. Verbs with handles, expiry and namespaces are left to the other runs.
void add_small_program(const ScriptDraws& with, std::size_t keys);

/// A program is drawn before the length of its held call is known, so its hold is at an early gate.
/// Given the `gates` that the call has had, this draws one of all of them. If that is a late one,
/// it moves the hold there and returns true. Most draws go to the gate `commit`, if that is known.
[[nodiscard]] bool hold_later(std::uint32_t gates, bool has_storage_calls, Plan& plan,
                              std::optional<std::uint32_t> commit = std::nullopt);

}  // namespace causalcheck
