#include "adapters/protocols/scenarios/play.h"

namespace causalcheck {

Attempt<ScenarioRun> play_scenario(const Scenario& scenario, std::optional<DeliveryOrder> order) {
  const DeliveryOrder played = order.value_or(scenario.order);
  if (const Attempt<void> has = expect_order(scenario.protocol, played); !has) return has.error();
  if (scenario.protocol == ScenarioProtocol::kBroadcast) return run_scenario(scenario, played);
  if (scenario.protocol == ScenarioProtocol::kVsync) return play_on_vsync(scenario);
  return play_on_sites(scenario, played);
}

}  // namespace causalcheck
