#include "harness/run/page_cache.h"

#include <algorithm>

#include "checker/model/contract.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

bool suits_model_of_map(const ScriptEntry& entry) {
  using enum ApiGroup;
  const ApiGroup group = row_of(entry.invocation.verb).group;
  return !entry.is_call() ||
         (entry.is(Verb::kInvoke) && group != kQueue && group != kWatch && group != kOwn);
}

bool may_show_data(const ScriptEntry& entry) {
  if (entry.is(Verb::kInvoke)) return !row_of(entry.invocation.verb).returns_nothing();
  return entry.has_operations() && !entry.is(Verb::kPut) && !entry.is(Verb::kDelete);
}

}  // namespace

bool can_keep_page_cache(const Plan& plan, const OffersApi* api, const Declaration& declared) {
  if (!faults_of(plan.faults).contains(FaultKind::kPowerLoss)) return false;
  const model::Contract contract = model::contract_of(
      api != nullptr && is_of_api(plan.script) ? offer_of_last_run(*api) : TableOffer(), declared);
  if (is_claimed(declared, Guarantee::kRealTime) && !contract.needs_sync) return true;
  if (plan.script.empty()) return false;
  if (contract.sees_latest() && std::ranges::all_of(plan.script, &suits_model_of_map)) return true;
  bool follows_kill = false;
  bool has_shown = false;
  for (const ScriptEntry& entry : plan.script) {
    if (may_show_data(entry)) {
      if (entry.start != 0) return false;  // it overlaps others, and so has no fixed place
      has_shown = has_shown || follows_kill;
    }
    for (const ScriptFault& fault : entry.faults) {
      if (fault.kind != FaultKind::kPowerLoss) {
        follows_kill = follows_kill || kFaultsOfFolder.contains(fault.kind);
      } else if (has_shown) {
        return false;
      }
    }
  }
  return true;
}

}  // namespace causalcheck
