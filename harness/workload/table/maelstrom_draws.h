#pragma once

#include <cstdint>

#include "checker/judge/maelstrom/workload.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/gap_table.h"

// The calls of Maelstrom's workloads, as checker/judge/maelstrom/requests.h lists them.
namespace causalcheck {

/// Gives `plan` about `events` calls, an ending and its clients, but no timing and no faults.
/// `workload` has requests.
void draw_requests(const MaelstromWorkload& workload, std::uint32_t nodes, std::uint32_t events,
                   Plan& plan);

/// Fits a finished script to the workload: its timing to the rate and the availability, and the
/// arguments of a map's calls to Maelstrom's ranges.
void pace_requests(const MaelstromWorkload& workload, Plan& plan);

/// A write that shows whether a node works, and changes no result of a script's calls. Each
/// `number` gives another value.
[[nodiscard]] Invocation probing_request(const MaelstromWorkload& workload, std::uint32_t number);

/// Whether `request` writes a value that no other request may write.
[[nodiscard]] bool writes_unique_value(const Invocation& request);

void note_gaps_of_requests(const MaelstromWorkload& workload, GapReasons& gaps);

}  // namespace causalcheck
