#pragma once

#include <string_view>

#include "checker/model/table_offer.h"
#include "harness/support/text/refusal.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/table/host_shares.h"

// What can be done to a set of nodes, given its offer.
namespace causalcheck {

/// `offer`, with what holds for every set of nodes, whatever its library says of plain tables.
[[nodiscard]] Datum as_network_offer(const Datum& offer);

/// Errors: a set of nodes that cannot run, or a field for nodes in the contract of another table.
[[nodiscard]] Attempt<void> validate_network(const TableOffer& offer);

[[nodiscard]] HostShares shares_of_nodes(const NetworkOffer& network);

// The rest needs an offer with `network`.

/// Why the nodes do not get faults of this kind. Empty if they do.
[[nodiscard]] std::string_view why_not_on_network(FaultKind kind, const TableOffer& offer);

/// Those that they get unless the user names others.
[[nodiscard]] FaultSet default_network_faults(const TableOffer& offer);

/// Whether every message has to arrive, so that partitions and crashes only delay it.
[[nodiscard]] bool delivers_all(const ContractTerms& contract);
/// Whether messages can pile up while this fault lasts.
[[nodiscard]] bool holds_messages(FaultKind kind, const ContractTerms& contract);

/// Whether nodes get calls of this verb.
[[nodiscard]] bool is_called_on_network(ApiVerb verb);

}  // namespace causalcheck
