#include "harness/workload/table/api_menu.h"

#include <algorithm>
#include <string>
#include <utility>

#include "checker/model/call_errors.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/burst_draws.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/maelstrom_draws.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/store_access.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {
namespace {

/// Names what the checks of replicas leave out.
void add_gaps_of_replicas(ApiMenu& menu) {
  const model::Contract& contract = menu.contract;
  for (const Invocation& method : menu.methods) {
    const ApiVerb verb = method.verb;
    const std::string name(row_of(verb).name);
    const bool updates = row_of(verb).group == ApiGroup::kUpdate;
    const bool has_condition = row_of(verb).group == ApiGroup::kConditional;
    if (contract.reads_own_writes && (updates || verb == ApiVerb::kDequeue)) {
      note_gap(menu.pools.left_out, Gap::kCausalOrder, name);
    }
    if (verb == ApiVerb::kOperation && contract.has_weak_operations()) {
      note_gap(menu.pools.left_out, Gap::kConvergenceOfOperations);
    }
    if (!contract.reads_own_writes && verb == ApiVerb::kExpire) {
      note_gap(menu.pools.left_out, Gap::kEffectOfExpire);
    }
    if (!contract.is_atomic(verb) || !(updates || has_condition)) continue;
    if (contract.may_lose_updates) {
      note_gap(
          menu.pools.left_out, Gap::kAtomicity, name,
          "the declared consistency allows lost updates; --claim no-lost-updates checks for them");
    } else if (has_condition && !contract.is_atomic_across_replicas(verb)) {
      note_gap(menu.pools.left_out, Gap::kAtomicity, name,
               "with connect, list it in the contract's atomic");
    }
  }
}

/// Names the promises of the contract that no script can put to the test.
void add_unreachable_promises(ApiMenu& menu) {
  const model::Contract& contract = menu.contract;
  const bool dequeues = menu_has(menu, ApiVerb::kDequeue);
  if (dequeues && contract.redelivery_ms > 0 && !menu.offer.moves_clock && !menu.offer.network) {
    note_gap(menu.pools.left_out, Gap::kRedelivery);
  }
  if (contract.follows_eviction() && *contract.capacity >= static_cast<double>(kManyKeysMax)) {
    note_gap(menu.pools.left_out, Gap::kFullCache, {}, std::to_string(kManyKeysMax));
  }
}

/// Filling a shared cache would evict the entries of others.
void fit_to_shared_store(const StoreAccess& access, ApiMenu& menu) {
  constexpr std::size_t kSpacesOfARun = 4;
  Pools& pools = menu.pools;
  pools.keys_max = kSharedKeysMax / kSpacesOfARun;
  if (menu.contract.capacity && !access.is_alone && *menu.contract.capacity < 8 * kSharedKeysMax)
    pools.keys_max = kFewKeysMax;
  pools.has_long_lists = pools.has_huge_values = false;
  std::erase_if(pools.unusual_values,
                [](const Datum& value) { return model::bytes_in(value) > kSharedValueBytesMax; });
}

}  // namespace

ApiMenu menu_of(TableOffer offer, const Declaration& declared, Pools pools) {
  ApiMenu menu{std::move(offer), {}, {}, std::move(pools)};
  menu.contract = model::contract_of(menu.offer, declared);
  if (menu.offer.network) menu.host = shares_of_nodes(*menu.offer.network);
  const StoreAccess access = StoreAccess::recorded_in(menu.offer);
  menu.pools.moves_clock = menu.pools.moves_clock && access.is_owned;
  menu.pools.left_out.merge(access.other_gaps());
  if (!access.is_owned) fit_to_shared_store(access, menu);
  for (Invocation& method : methods_in(menu.offer)) {
    if (const char* const obstacle = access.obstacle_to(method)) {
      const bool is_hint = access.veto.empty() && !row_of(method.verb).writes;
      note_gap(menu.pools.left_out, is_hint ? Gap::kSharedRead : Gap::kMethod, method.method(),
               obstacle + ("; " + access.remedy()));
    } else if (menu.offer.network && !is_called_on_network(method.verb)) {
      note_gap(
          menu.pools.left_out, Gap::kMethod, method.method(),
          "nodes on a simulated network do not get this call; test it on one node, as a table");
    } else {
      menu.methods.push_back(std::move(method));
    }
  }
  if (WatchDraws::is_offered(menu) && menu.contract.watch.items().empty()) {
    note_gap(menu.pools.left_out, Gap::kOrderOfNotifications);
  }
  const bool has_policy = menu.contract.eviction != ContractTerms::Eviction::kUndeclared;
  if ((has_policy || menu.contract.capacity) && !menu.contract.follows_eviction()) {
    note_gap(menu.pools.left_out, Gap::kEvictedKeys, {},
             has_policy
                 ? "that needs a capacity and a new store for each run, without evicts, ttl_ms "
                   "or connect"
                 : R"(declare eviction: "lru" or "fifo", if the cache promises either)");
  }
  add_unreachable_promises(menu);
  const auto orders_keys = [](const Invocation& method) {
    return row_of(method.verb).takes(ApiArgument::kPrefix) ||
           is_range(row_of(method.verb).argument());
  };
  if (menu.offer.library.takes_byte_keys && menu.contract.has_default_keys() &&
      std::ranges::any_of(menu.methods, orders_keys)) {
    note_gap(menu.pools.left_out, Gap::kByteKeys);
  }
  if (const auto workload = maelstrom_workload(menu.offer); workload && workload->has_requests()) {
    note_gaps_of_requests(*workload, menu.pools.left_out);
    return menu;
  }
  if (!menu.contract.sees_latest()) add_gaps_of_replicas(menu);
  if (menu.offer.network) return menu;
  if (menu.contract.has_concurrent_close && !has_closing_bursts(menu)) {
    note_gap(menu.pools.left_out, Gap::kConcurrentClose);
  }
  menu.methods.push_back({ApiVerb::kWait});
  if (menu.contract.is_persistent || menu.contract.is_in_folder) {
    menu.methods.push_back({ApiVerb::kReopen});
  }
  return menu;
}

}  // namespace causalcheck
