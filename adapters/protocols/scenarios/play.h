#pragma once

#include <optional>

#include "adapters/protocols/broadcast/scenario.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// Plays `scenario` on its protocol. With `order`, in that order instead of its own; judged as
/// before. Errors: an order that the protocol does not have.
[[nodiscard]] Attempt<ScenarioRun> play_scenario(const Scenario& scenario,
                                                 std::optional<DeliveryOrder> order = std::nullopt);

/// The same of a scenario of `vsync`, and of one of `cops` or `bolt-on`.
[[nodiscard]] ScenarioRun play_on_vsync(const Scenario& scenario);
[[nodiscard]] ScenarioRun play_on_sites(const Scenario& scenario, DeliveryOrder order);

}  // namespace causalcheck
