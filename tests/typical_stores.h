#pragma once

// What the generator of tables gets to know of a store on each host, without a running store.

#include <string>
#include <vector>

#include "harness/formats/json/json_datum.h"
#include "harness/workload/table/api_script.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {

struct TypicalStore {
  PlanOptions options{};
  ApiMenu menu{};

  [[nodiscard]] KindDeck deck() const {
    return {options, {.table = &menu, .is_in_folder = menu.contract.is_in_folder}};
  }
  /// The plan of an ordinary seed.
  [[nodiscard]] Plan plan(std::uint64_t seed) const {
    Plan drawn = draw_plan(options, seed);
    drawn.kind = to_string(deck().kind_of(seed, drawn.long_fault.has_value()));
    draw_api_script(options, menu, drawn);
    return drawn;
  }
};

/// A disposable map. `members` are more members of its offer, as JSON.
inline TypicalStore typical_store(const std::string& members, std::vector<std::string> faults,
                                  bool is_linearizable = true) {
  const TableOffer offer(parse_datum(
      R"({"owned": true, "settles": true, "overlaps": true, "verbs": ["put", "get", "delete"], )" +
      members + "}"));
  Declaration declared;
  if (is_linearizable) declared.claims.insert(Guarantee::kRealTime);
  return {{.faults = std::move(faults),
           .variety = Variety{.keys = true, .values = true, .events = true}},
          menu_of(offer, declared, pools_for(offer))};
}

inline TypicalStore store_in_folder() {
  return typical_store(R"("folder": true, "stretches": "overlapping", "bursts": true)",
                       {"crash", "delay", "drop-answer", "io-error", "power-loss"});
}

inline TypicalStore set_of_nodes(bool is_linearizable) {
  TypicalStore store = typical_store(R"("connects": true, "points": true, "network": {"nodes": 5})",
                                     {}, is_linearizable);
  store.options.faults = names_of(default_network_faults(store.menu.offer));
  store.menu.network = {.start_ms = is_linearizable ? 200U : 0U,
                        .call_ms = is_linearizable ? 2U : 0U,
                        .failover_ms = 300,
                        .shortest_timer_ms = 100,
                        .longest_timer_ms = 300};
  return store;
}

inline TypicalStore cluster_of_three(bool is_linearizable = true) {
  const std::vector<std::string> kinds{"crash",      "io-error", "partition", "pause",
                                       "power-loss", "shutdown", "slow-disk"};
  TypicalStore store = typical_store(R"("connects": true)", kinds, is_linearizable);
  store.options.long_faults = {.one_in = 1,
                               .kinds = kinds,
                               .failover_ms = 1000,
                               .cuts_links = true,
                               .stops_all = true,
                               .in_sequence = true,
                               .nodes = 3};
  return store;
}

}  // namespace causalcheck
