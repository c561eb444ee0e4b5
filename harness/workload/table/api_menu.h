#pragma once

#include <map>
#include <string>
#include <vector>

#include "checker/model/contract.h"
#include "harness/workload/table/host_shares.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {

/// How long a set of nodes takes, in the time of its network. Each is 0 where it does not apply.
struct NetworkPace {
  std::uint32_t start_ms = 0;  // until the first write succeeds
  std::uint32_t call_ms = 0;
  std::uint32_t failover_ms = 0;  // until a node that is cut off is replaced, or a write has spread
  std::uint32_t shortest_timer_ms = 0;
  std::uint32_t longest_timer_ms = 0;
  bool reads_everywhere = false;  // no node rejects reads for good

  /// How long to wait for a call that no fault meets.
  [[nodiscard]] std::uint32_t patience_ms() const { return 1000 + 2 * (call_ms + failover_ms); }
};

/// What runs of a store with one choice of options can draw.
struct ApiMenu {
  TableOffer offer{};
  model::Contract contract{};
  std::vector<Invocation> methods{};  // that may be called
  Pools pools{};
  NetworkPace network{};
  std::map<std::string, std::vector<Invocation>> methods_of_handles{};  // by their opener
  /// The ways of commit, rollback and cursor moves, by `handle_path`. Only where one has a name.
  std::map<std::string, std::vector<Invocation>> ways_of_handles{};
  HostShares host{};
};

/// The menu of a valid `offer`, for a store that is checked against `declared`.
[[nodiscard]] ApiMenu menu_of(TableOffer offer, const Declaration& declared, Pools pools);

}  // namespace causalcheck
