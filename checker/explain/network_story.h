#pragma once

#include <string>
#include <vector>

#include "checker/explain/counterexample.h"
#include "checker/history.h"

// What a counterexample shows of a simulated network: its faults, and the few messages that matter.
namespace causalcheck {

/// `calls` are those of a failure that shows before the position `until`. This gives them their
/// nodes and times, and adds the faults.
void add_network_faults(const History& history, Position until, std::vector<ShownCall>& calls);

/// Adds the messages that carry the writes of `calls`, and at least one that each fault has met.
void add_network_messages(const History& history, Position until, std::vector<ShownCall>& calls);

/// What the user can declare, if the failure needs a fault that the store need not survive.
[[nodiscard]] std::vector<std::string> advice_on_network(const History& history);

}  // namespace causalcheck
