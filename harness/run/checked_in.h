#pragma once

#include "checker/declaration.h"
#include "harness/plan/plan.h"
#include "harness/settings.h"

namespace causalcheck {

/// The declaration that a run of `plan` is checked against: the backend's `promises`, as the plan
/// and the settings change them.
[[nodiscard]] inline Declaration checked_in(const Plan& plan, const SettingsOverride& settings,
                                            Declaration promises) {
  if (plan.topics_apart) promises.scope = Scope::kTopic;
  Declaration checked = apply(settings, promises);
  const bool claims_replaced = (settings.claims && !settings.claim_all) || settings.claim_offered;
  if (plan.converges && !claims_replaced) checked.claims.insert(Guarantee::kConvergence);
  return checked;
}

}  // namespace causalcheck
