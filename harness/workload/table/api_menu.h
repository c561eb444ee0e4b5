#pragma once

#include <vector>

#include "checker/model/contract.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {

/// What runs of a store with one choice of options can draw.
struct ApiMenu {
  TableOffer offer{};
  model::Contract contract{};
  std::vector<Invocation> methods{};  // that may be called
  Pools pools{};
};

/// The menu of a valid `offer`, for a store that is checked against `declared`.
[[nodiscard]] ApiMenu menu_of(TableOffer offer, const Declaration& declared, Pools pools);

}  // namespace causalcheck
