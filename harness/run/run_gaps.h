#pragma once

#include "checker/history.h"
#include "checker/model/table_offer.h"
#include "harness/run/coverage.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Adds what the results of a table's run have kept from being checked to `coverage.left_out`.
void note_run_gaps(const History& history, const TableOffer& offer, Coverage& coverage);

/// Notes bulk writes of `plan` that were left out, because the store was too slow for them.
void note_late_bulk_writes(const Plan& plan, std::size_t left_out, Coverage& coverage);

}  // namespace causalcheck
