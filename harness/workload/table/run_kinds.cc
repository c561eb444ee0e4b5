#include "harness/workload/table/run_kinds.h"

#include <algorithm>
#include <array>
#include <vector>

#include "harness/workload/plan/aim.h"
#include "harness/workload/table/burst_draws.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/network/network_draws.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {
namespace {

/// One in so many seeds of a table that needs cascades stays one.
std::uint64_t seeds_per_cascade(const Plan& plan, const ApiMenu& menu) {
  const FaultSet armed = faults_of(plan.faults);
  if (plan.long_fault) return 2;  // only they compare its replicas afterwards
  // A cascade takes as long as many scripts. It pays where calls race or go to replicas.
  if (!armed.empty()) return 4;
  const std::uint64_t seeds = menu.offer.connects ? 4 : is_synchronous(menu.offer) ? 256 : 16;
  // A run of transactions is ten times as short as other scripts.
  return menu.contract.is_serializable ? 16 * seeds : seeds;
}

/// Whether the run has an ordered map to itself, and no faults that would make each call slow.
bool is_tree_in_memory(const Plan& plan, const StoreTraits& store) {
  if (store.table == nullptr || !plan.faults.empty()) return false;
  const model::Contract& contract = store.table->contract;
  const bool scans =
      std::ranges::count(store.table->methods, ApiVerb::kScan, &Invocation::verb) > 0;
  return (contract.is_sorted || scans) && contract.is_owned && contract.is_one_session &&
         contract.sees_latest() && !contract.is_in_folder && !contract.evicts && !contract.capacity;
}

bool has_virtual_network(const StoreTraits& store) {
  return store.table != nullptr && store.table->offer.network &&
         !store.table->offer.network->is_real_time;
}

/// Each kind at scale gets one in so many seeds. The numbers are odd, so that all other kinds give
/// up some. A simulation, or a store whose process is killed, has time for only a few dozen.
std::uint64_t seeds_per_scale(FaultSet faults, const StoreTraits& store) {
  if (store.table != nullptr && store.table->offer.library.has_storage_calls) return 15;
  if (store.table != nullptr && !menu_has(*store.table, ApiVerb::kReopen)) return 255;
  return (faults & kFaultsOfFolder).empty() ? 29 : 15;
}

struct ScriptShare {
  KindOfRun kind{};
  bool applies = false;
  std::uint32_t weight = 0;
};

/// The kinds of script of every table, also of nodes.
std::array<ScriptShare, 8> script_shares(const ApiMenu& menu, const Plan& plan, bool is_calm) {
  using enum KindOfRun;
  const model::Contract& contract = menu.contract;
  const bool is_set = menu.offer.network && menu.offer.network->is_grow_only;
  const bool is_map = !is_set && menu_has(menu, ApiVerb::kPut) && menu_has(menu, ApiVerb::kGet);
  const bool transacts =
      menu_has(menu, ApiVerb::kTransact) && menu.offer.overlaps && plan.clients > 1 &&
      (contract.is_serializable || (contract.has_step("get") && contract.has_step("put")));
  const bool may_lag = !contract.sees_latest();
  return {{
      {kMap, is_map, 3},
      {kQueue, menu_has(menu, ApiVerb::kEnqueue), 2},
      {kOperations, menu_has(menu, ApiVerb::kOperation), 2},
      // Without a claim of isolation they check only that transactions are atomic.
      {kTransactions, transacts && !plan.long_fault,
       !contract.claims_isolation ? 1U
       : is_calm                  ? 45U
                                  : 3U},
      {kWatches, is_map && WatchDraws::is_offered(menu), 3},
      {kChains, is_map && (may_lag || !contract.is_one_session), may_lag ? 6U : 1U},
      {kEffects, is_map && may_lag && menu.offer.library.settles && !plan.long_fault,
       contract.reads_own_writes || !is_calm ? 1U : 3U},
      {kSet, is_set, 1},
  }};
}

}  // namespace

bool restarts_after_writes(const ApiMenu& menu, std::uint64_t seed) {
  return menu.offer.network && !menu.offer.network->is_real_time && menu.contract.restarts &&
         !aim_of(seed) && seed % 24 == 9;
}

KindOfRun kind_of_script(const ApiMenu& menu, const Plan& plan, bool is_calm, ShapeDraws& draws) {
  if (!is_calm && restarts_after_writes(menu, plan.seed) && can_run(KindOfRun::kMap, menu, plan))
    return KindOfRun::kEffects;
  if (!is_calm && has_absence(menu, plan.seed) && can_run(KindOfRun::kMap, menu, plan))
    return KindOfRun::kAbsence;
  std::vector<KindOfRun> lots;
  for (const ScriptShare& share : script_shares(menu, plan, is_calm))
    lots.insert(lots.end(), share.applies ? share.weight : 0, share.kind);
  return lots.empty() ? KindOfRun::kScript : draws.pick(lots);
}

bool can_run(KindOfRun kind, const ApiMenu& menu, const Plan& plan) {
  return std::ranges::any_of(script_shares(menu, plan, true), [kind](const ScriptShare& share) {
    return share.kind == kind && share.applies;
  });
}

KindOfRun kind_of_run(const PlanOptions& options, const Plan& plan, const StoreTraits& store) {
  if (const std::optional<Aim> aim = aim_of(plan.seed)) {
    if (aim->goal == Aim::Goal::kSmallProgram && store.table != nullptr)
      return KindOfRun::kSmallProgram;
    const bool is_cascade =
        aim->goal == Aim::Goal::kCascade || (aim->is_at_client_faults() && store.table == nullptr);
    return is_cascade && store.takes_strings ? KindOfRun::kCascade : KindOfRun::kScript;
  }
  // Seeds are dealt out in turn and not drawn, so that a short campaign has every kind.
  struct Share {
    KindOfRun kind{};
    std::uint64_t one_in = 1;
    std::uint64_t first_seed = 0;
    bool applies = false;
  };
  const Variety variety = options.variety.value_or(Variety{});
  const FaultSet faults = faults_of(options.faults);
  const bool is_varied = variety.keys && !options.workload && options.clients > 1;
  const bool on_disk = store.is_in_folder && is_varied;
  const bool has_cascades =
      store.table == nullptr || store.table->offer.library.needs_cascades || options.workload;
  const bool contends = is_varied && variety.events && !plan.long_fault && store.table != nullptr &&
                        has_bursts(*store.table);
  const auto at_scale = [&](KindOfRun kind, std::uint64_t first_seed) {
    const bool is_wanted = is_varied && variety.events && !plan.long_fault &&
                           (variety.values || kind == KindOfRun::kGenerations);
    return Share{
        kind, seeds_per_scale(faults, store), first_seed,
        is_wanted && (store.table != nullptr ? can_scale(kind, *store.table) : store.is_table)};
  };
  const std::array<Share, 9> shares{{
      at_scale(KindOfRun::kGenerations, 69),
      at_scale(KindOfRun::kBlockEnds, 70),
      at_scale(KindOfRun::kSizes, 71),
      {KindOfRun::kCrashImages, 4, 4, on_disk && !(faults & kWithImages).empty()},
      {KindOfRun::kIoErrors, 4, 3, on_disk && faults.contains(FaultKind::kIoError)},
      {KindOfRun::kLife, kSeedsPerLife, 6, on_disk && variety.events},
      {KindOfRun::kLife, 64, 38,
       is_varied && variety.events &&
           (is_tree_in_memory(plan, store) || has_virtual_network(store))},
      {KindOfRun::kBurst, faults.empty() ? 8U : 16U, 5, contends},
      {KindOfRun::kCascade, store.table == nullptr ? 1 : seeds_per_cascade(plan, *store.table), 2,
       store.takes_strings && has_cascades},
  }};
  for (const Share& share : shares) {
    if (share.applies && plan.seed % share.one_in == share.first_seed % share.one_in) {
      return share.kind;
    }
  }
  return KindOfRun::kScript;
}

bool can_scale(KindOfRun kind, const ApiMenu& menu) {
  if (menu.offer.network || !menu_has(menu, ApiVerb::kPut) || !menu_has(menu, ApiVerb::kGet))
    return false;
  if (kind == KindOfRun::kGenerations)
    return menu_has(menu, ApiVerb::kReopen) || menu.offer.library.has_storage_calls;
  // Large values could fill the store of a user, and a cache may count bytes.
  const model::Contract& contract = menu.contract;
  if (!contract.is_owned || contract.evicts || contract.capacity ||
      longest_value(menu.pools) < 4096)
    return false;
  return has_blocks(menu) || (kind == KindOfRun::kSizes && menu.pools.has_huge_values);
}

bool has_blocks(const ApiMenu& menu) {
  return menu_has(menu, ApiVerb::kReopen) && !menu.offer.library.has_storage_calls;
}

bool is_synchronous(const TableOffer& offer) {
  return !offer.connects && (offer.is_synchronous || !offer.overlaps);
}

}  // namespace causalcheck
