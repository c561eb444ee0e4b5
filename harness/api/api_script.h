#pragma once

#include <vector>

#include "checker/model/contract.h"
#include "harness/api/pools.h"
#include "harness/plan/plan.h"

namespace causalcheck {

/// What runs of a store with one choice of options can draw.
struct ApiMenu {
  Datum offer{};
  model::Contract contract{};
  std::vector<Invocation> methods{};  // that may be called
  Pools pools{};
};

/// The menu of a valid `offer`, for a store that is checked against `declared`.
[[nodiscard]] ApiMenu menu_of(Datum offer, const Declaration& declared, Pools pools);

/// Whether `plan`, as draw_plan made it, stays a cascade although the store has `menu`.
[[nodiscard]] bool stays_a_cascade(const Plan& plan, const ApiMenu& menu);
/// Draws the store's own options into `plan`.
void draw_options(const Datum& offer, Plan& plan);
/// Gives `plan` a script of calls from `menu`, with faults of the kinds that it has armed.
void draw_api_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan);

}  // namespace causalcheck
