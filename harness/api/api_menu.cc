#include "harness/api/api_menu.h"

#include <utility>

#include "harness/api/offer.h"
#include "harness/api/store_access.h"
#include "harness/api/watch_draws.h"

namespace causalcheck {

ApiMenu menu_of(Datum offer, const Declaration& declared, Pools pools) {
  ApiMenu menu{std::move(offer), {}, {}, std::move(pools)};
  menu.contract = model::contract_of(menu.offer, declared);
  const StoreAccess access = StoreAccess::recorded_in(menu.offer);
  menu.pools.moves_clock = menu.pools.moves_clock && access.is_owned;
  menu.pools.left_out.merge(access.other_gaps());
  for (Invocation& method : methods_in(menu.offer)) {
    if (const char* const obstacle = access.obstacle_to(method)) {
      menu.pools.left_out[method.method()] = obstacle + ("; " + access.remedy());
    } else {
      menu.methods.push_back(std::move(method));
    }
  }
  if (WatchDraws::is_offered(menu) && menu.contract.declared["watch"].is_null()) {
    menu.pools.left_out["order, gaps and duplicates of notifications"] =
        "list what the store promises in the contract's watch (docs/watches.md)";
  }
  const bool has_policy = menu.contract.declared["eviction"].is_text();
  if ((has_policy || menu.contract.capacity) && !menu.contract.follows_eviction()) {
    menu.pools.left_out["which keys are evicted"] =
        has_policy ? "that needs a capacity and a new store for each run, without evicts, ttl_ms "
                     "or connect"
                   : R"(declare eviction: "lru" or "fifo", if the cache promises either)";
  }
  menu.methods.push_back({ApiVerb::kWait});
  if (menu.contract.declared["persistent"].is_true() || menu.contract.is_in_folder) {
    menu.methods.push_back({ApiVerb::kReopen});
  }
  return menu;
}

}  // namespace causalcheck
