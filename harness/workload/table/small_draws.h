#pragma once

// A small program is a short setup and one call, which stops at one of its gates. There it may meet
// a fault, and another client may make whole calls. Most bugs of a library over a store need no
// more, and a long script with faults at random places seldom has all three in one spot.

#include <cstddef>

#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Chooses methods and so many `keys`, and appends one. The caller drains a queue, and compares
/// replicas. Verbs with handles, expiry and namespaces are left to the other runs.
void add_small_program(const ScriptDraws& with, std::size_t keys);

}  // namespace causalcheck
