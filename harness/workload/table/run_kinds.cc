#include "harness/workload/table/run_kinds.h"

#include <algorithm>
#include <array>

#include "harness/workload/plan/aim.h"
#include "harness/workload/table/burst_draws.h"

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

}  // namespace

KindOfRun kind_of_run(const PlanOptions& options, const Plan& plan, const StoreTraits& store) {
  if (const std::optional<Aim> aim = aim_of(plan.seed)) {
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
      store.table == nullptr || store.table->offer.needs_cascades || options.workload;
  const bool contends = is_varied && variety.events && !plan.long_fault && store.table != nullptr &&
                        has_bursts(*store.table);
  const std::array<Share, 6> shares{{
      {KindOfRun::kCrashImages, 4, 4, on_disk && !(faults & kWithImages).empty()},
      {KindOfRun::kIoErrors, 4, 3, on_disk && faults.contains(FaultKind::kIoError)},
      {KindOfRun::kLife, kSeedsPerLife, 6, on_disk && variety.events},
      {KindOfRun::kLife, 64, 38, is_varied && variety.events && is_tree_in_memory(plan, store)},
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

bool is_synchronous(const TableOffer& offer) {
  return !offer.connects && (offer.is_synchronous || !offer.overlaps);
}

}  // namespace causalcheck
