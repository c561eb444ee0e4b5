#pragma once

#include "checker/consistency.h"
#include "checker/model/table_offer.h"
#include "harness/store/contract_in_effect.h"
#include "harness/store/settings.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The declaration that a run of `plan` is checked against: what the backend has `declared`, as the
/// `offer` of a table, the plan and the settings change them.
[[nodiscard]] inline Declaration checked_in(const Plan& plan, const SettingsOverride& settings,
                                            const BackendDeclaration& declared,
                                            const Datum& offer) {
  const Datum contract = contract_in_effect(offer, declared);
  Declaration promises = with_contract(promises_of(declared), contract);
  const bool declares_scope = !contract.is_null() && ContractTerms(contract).declares_scope;
  // The log checker's tables would grow with the square of a long life's keys.
  const bool follows_contract = plan.topics <= kPlanTopicsMax;
  if (plan.topics_apart && !(declares_scope && follows_contract)) promises.scope = Scope::kTopic;
  Declaration checked = apply(settings, promises);
  if (plan.converges && !replaces_claims(settings, promises))
    checked.claims.insert(Guarantee::kConvergence);
  return checked;
}

}  // namespace causalcheck
