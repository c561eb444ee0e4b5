#pragma once

#include <span>
#include <vector>

#include "harness/run/call_outcomes.h"
#include "harness/run/record/recorder.h"
#include "harness/store/offers_api.h"
#include "harness/workload/plan/call_script.h"

// A burst is a few calls that each client repeats in a tight loop, inside the store's process
// (docs/reference/tables.md#contention). The history has each of its calls, like any other.

namespace causalcheck {

/// The calls that `entries` stand for, with those of each client spread evenly over the list. A
/// plain value is new in each round, unless a condition or a sum depends on it.
[[nodiscard]] std::vector<ApiCall> calls_of_burst(std::span<const ScriptEntry> entries);

/// Makes and records these calls. It ends early after `limit`, or once a call has failed. False if
/// the store has exited or hung.
[[nodiscard]] bool run_burst(std::span<const ScriptEntry> entries, OffersApi& api,
                             Recorder& recorder, Time limit, std::size_t listings_max);

/// With more calls than this for each overlap, the clients of a burst have only taken turns.
inline constexpr std::uint64_t kBurstCallsPerOverlap = 100;

/// For a run that had a burst.
void count_burst_overlaps(const History& history, Coverage& coverage);

}  // namespace causalcheck
