#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checker/call_failure.h"
#include "checker/explain/counterexample.h"
#include "checker/history.h"

// What a counterexample shows of a simulated network: its faults and its messages.
namespace causalcheck {

/// `calls` are those of a failure that shows before the position `until`. This gives them their
/// nodes and times, and adds the faults.
void add_network_faults(const History& history, Position until, std::vector<ShownCall>& calls);

/// Adds each distinct message once, with its count. If they are too many, it keeps those that carry
/// the writes of `failure`, and the first and the last ones of each shape, and says so in the
/// advice.
void add_network_messages(const History& history, Position until,
                          const std::optional<model::Failure>& failure, Counterexample& shown);

/// Every call, fault and message of a run, for kMessagesFile.
[[nodiscard]] std::string all_messages_text(const History& history);
inline constexpr const char* kMessagesFile = "messages.txt";

/// Whether a message that has not arrived at the time `ms` is neither lost nor held.
[[nodiscard]] bool is_on_its_way(const NetworkEvent& send, double ms, const History& history);

/// What the user can declare, if the failure needs a fault that the store need not survive.
[[nodiscard]] std::vector<std::string> advice_on_network(const History& history);

}  // namespace causalcheck
