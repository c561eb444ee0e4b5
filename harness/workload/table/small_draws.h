#pragma once

// A small program is a short setup and one call, which stops at one of its gates. There it may meet
// a fault, and another client may make whole calls. Most bugs of a library over a store need no
// more, and a long script with faults at random places seldom has all three in one spot.

#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Appends one with the chosen keys and methods. The caller adds the last reads.
void add_small_program(const ScriptDraws& with);

}  // namespace causalcheck
