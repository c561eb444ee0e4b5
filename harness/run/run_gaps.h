#pragma once

#include "checker/history.h"
#include "checker/model/table_offer.h"
#include "harness/run/coverage.h"

namespace causalcheck {

/// Adds what the results of a table's run have kept from being checked to `coverage.left_out`.
void note_run_gaps(const History& history, const TableOffer& offer, Coverage& coverage);

}  // namespace causalcheck
