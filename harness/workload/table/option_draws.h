#pragma once

#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Draws the store's own options into `plan`.
void draw_options(const TableOffer& offer, Plan& plan);

}  // namespace causalcheck
