#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapters/hosts/cluster/guest_messages.h"
#include "adapters/hosts/virtual_time/simulator.h"

namespace causalcheck {

/// `outcome` as the line of JSON with which `causalcheck virtual-time` ends its standard error.
[[nodiscard]] std::string outcome_to_json(const virtual_time::SimulatorOutcome& outcome);

struct SimulatedRequest {
  virtual_time::SimulatorOutcome outcome{};
  /// None if the simulation has stopped early, as `outcome` then explains.
  std::optional<GuestReply> reply{};
};

/// Runs a guest in a simulator of its own, and asks `goes_on` several times a second. The
/// `command` and the `parent` of `options` are not used.
[[nodiscard]] SimulatedRequest simulate_request(const GuestRequest& request,
                                                virtual_time::SimulatorOptions options,
                                                const std::function<bool()>& goes_on);

}  // namespace causalcheck
