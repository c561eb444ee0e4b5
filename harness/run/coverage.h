#pragma once

#include <string>
#include <string_view>

#include "checker/history.h"
#include "harness/backend.h"
#include "harness/run/call_outcomes.h"

namespace causalcheck {

class Cascade;
struct Plan;
struct SimulatedWork;

/// The part of Coverage that is the same in all runs of `backend`.
[[nodiscard]] Coverage coverage_of(Backend& backend);

/// Adds the last run of `cascade`, which recorded `history`.
void add_coverage(const Cascade& cascade, const History& history, Coverage& coverage);

/// Adds a simulated run of `plan`.
void add_simulated_work(const Plan& plan, const SimulatedWork& work, Coverage& coverage);

/// The advice for errors of reads that may_find_no_value.
inline constexpr std::string_view kMissingKeyAdvice =
    " (if get throws for a key without a value, let the adapter return null or None instead)";

/// Whether `read` is of a key-value store, and its key may have had no value.
[[nodiscard]] bool may_find_no_value(const History& history, const Operation& read);

}  // namespace causalcheck
