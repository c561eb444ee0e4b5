#include "harness/workload/table/network/network_offer.h"

#include <fmt/format.h>

#include <array>
#include <cmath>

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

constexpr double kNetworkTimeMsMax = 3'600'000;

/// By ContractTerms::Links. All links have delays and partitions.
constexpr std::array<FaultSet, 6> kFaultsOfLinks{{
    {FaultKind::kLoss, FaultKind::kReorder, FaultKind::kDuplicate},
    {FaultKind::kLoss},
    {FaultKind::kReorder, FaultKind::kDuplicate},
    {FaultKind::kReorder},
    {},
    {FaultKind::kReset},
}};

Attempt<void> validate_protocol_terms(const TableOffer& offer) {
  const ContractTerms& contract = offer.contract;
  for (const Datum& ways : {contract.ways_with_node, contract.removing_ways}) {
    for (const Datum& way : ways.items()) {
      if (offer.verbs.lists(Invocation{ApiVerb::kMaintain, way.text()}.method())) continue;
      return Refusal::because(
          fmt::format("the contract says that the way {} of maintain takes a node, but the table "
                      "has no such way",
                      brief_text(way)));
    }
  }
  if (contract.tolerates >= offer.network->nodes ||
      contract.tolerates != std::floor(contract.tolerates)) {
    return Refusal::because(
        fmt::format("the contract's tolerates is {}; it takes a whole number below that of the "
                    "nodes, which is {}",
                    contract.tolerates, offer.network->nodes));
  }
  if (contract.kept_needs_sync && !contract.restarts) {
    return Refusal::because(
        "only a restart can test kept_needs_sync; remove it or restarts: false from the contract");
  }
  if (contract.kept_needs_sync && !offer.library.checks_events) {
    return Refusal::because(
        "kept_needs_sync needs the library that comes with this program; update the one that the "
        "test uses");
  }
  return {};
}

}  // namespace

Datum as_network_offer(const Datum& offer) {
  if (!offer["network"].is_object()) return offer;
  Datum made = offer.with("stretches", "overlapping").with("owned", offer["disposable"]);
  for (const char* const name : {"connects", "overlaps", "apart"})
    made = made.with(name, Datum::of_boolean(true));
  for (const char* const name : {"cascade", "clock", "probes", "in_memory"})
    made = made.with(name, {});
  return made.with("drains", Datum::of_boolean(false));
}

Attempt<void> validate_network(const TableOffer& offer) {
  const ContractTerms& contract = offer.contract;
  if (!offer.network) {
    for (const char* const field :
         {"kept_needs_sync", "tolerates", "takes_node", "removes_node", "raft"}) {
      if (offer.json["contract"][field].is_null()) continue;
      return Refusal::because(fmt::format(
          "the contract's {} needs nodes on a simulated network (docs/reference/networks.md)",
          field));
    }
    return {};
  }
  const std::uint32_t least = offer.network->is_real_time ? 1 : 2;
  const std::uint32_t most = offer.network->is_real_time ? kRealTimeNodesMax : kNodesMax;
  if (offer.network->nodes < least || offer.network->nodes > most) {
    return Refusal::because(fmt::format("a network has from {} to {} nodes", least, most));
  }
  if (!offer.is_disposable && !is_disposable_by_flag()) {
    return Refusal::because(
        "nodes need the option disposable: each run starts new ones, and may destroy all data that "
        "they can reach");
  }
  if (contract.needs_sync || contract.ttl_ms > 0) {
    return Refusal::because(
        R"(nodes cannot have durability "sync" or ttl_ms in their contract; test those on one node, as a table)");
  }
  if (contract.has_concurrent_close || contract.has_stable_results) {
    return Refusal::because(
        "nodes cannot have concurrent_close or stable_results in their contract; test those on one "
        "node, as a table");
  }
  if (std::max({contract.skew_ms, contract.failover_ms.value_or(0), contract.lag_ms}) >
      kNetworkTimeMsMax) {
    return Refusal::because("skew_ms, failover_ms and lag_ms of nodes can be at most an hour");
  }
  return validate_protocol_terms(offer);
}

// Each call makes many messages, so keys are few. A value that repeats hides a lost write, which is
// how most bugs of protocols show. The network makes calls overlap by itself.
HostShares shares_of_nodes(const NetworkOffer& network) {
  return {.readers = network.nodes,
          .runs_per_overlap = 10,
          .runs_per_varied_values = 8,
          .few_keys_max = 1,
          .takes_many_keys = false,
          .takes_faults_and_waits = false,
          .always_settles = true,
          .may_leave_calls_open = true};
}

std::string_view why_not_on_network(FaultKind kind, const TableOffer& offer) {
  using enum FaultKind;
  if (!kFaultsOfNetworks.contains(kind)) return "it is a set of nodes on a simulated network";
  if (kind == kCrash) return offer.contract.restarts ? "" : "its contract has restarts: false";
  if (kind == kSkew) {
    if (offer.network->is_real_time) return "its nodes read the real clock";
    return offer.contract.skew_ms >= 2 ? "" : "its contract's skew_ms allows none";
  }
  if (offer.network->nodes == 1 && kind != kPause) return "one node has no links";
  if (kind == kDelay || kind == kPartition || kind == kPause) return "";
  if (kFaultsOfLinks.at(static_cast<std::size_t>(offer.contract.links)).contains(kind)) return "";
  return kind == kReset ? R"(that needs links: "tcp" in its contract)"
                        : "its contract's links rule that out";
}

FaultSet default_network_faults(const TableOffer& offer) {
  FaultSet kinds;
  for (std::uint32_t i = 0; i < kFaultsOfNetworks.size(); ++i) {
    if (why_not_on_network(kFaultsOfNetworks.nth(i), offer).empty())
      kinds.insert(kFaultsOfNetworks.nth(i));
  }
  // Few programs of Maelstrom keep anything on disk, and it never repeats a message.
  if (offer.network->is_real_time) {
    kinds.erase(FaultKind::kCrash);
    kinds.erase(FaultKind::kDuplicate);
  }
  return kinds;
}

bool delivers_all(const ContractTerms& contract) {
  using enum ContractTerms::Links;
  return contract.links == kAtLeastOnce || contract.links == kReliable || contract.links == kFifo;
}

bool holds_messages(FaultKind kind, const ContractTerms& contract) {
  using enum FaultKind;
  if (kind == kPartition)
    return delivers_all(contract) || contract.links == ContractTerms::Links::kTcp;
  return kind == kCrash ? delivers_all(contract) : kind != kLoss && kind != kReset && kind != kSkew;
}

bool is_called_on_network(ApiVerb verb) {
  const ApiGroup group = row_of(verb).group;
  return group != ApiGroup::kExpiry && group != ApiGroup::kWatch &&
         group != ApiGroup::kTransaction && verb != ApiVerb::kReopen && verb != ApiVerb::kSubscribe;
}

}  // namespace causalcheck
