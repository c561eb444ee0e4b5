#pragma once

#include "checker/datum.h"
#include "harness/backend.h"

namespace causalcheck {

/// The contract in the `offer` of a table. With several connections it is linearizable, unless it
/// or the adapter has `declared` something that only a store with stale reads would.
[[nodiscard]] inline Datum contract_in_effect(const Datum& offer,
                                              const BackendDeclaration& declared) {
  using enum Guarantee;
  const Datum& contract = offer["contract"];
  const Declaration& promises = declared.promises;
  const bool has_connections = offer["connects"].is_true() || offer["network"].is_object();
  const bool is_silent = contract["consistency"].is_null() && contract["scope"].is_null() &&
                         !contract["siblings"].is_true() && declared.lag_max == Time::zero() &&
                         promises.scope == Scope::kAll && is_claimed(promises, kCausal) &&
                         is_claimed(promises, kReadYourWrites) &&
                         is_claimed(promises, kMonotonicReads) &&
                         is_claimed(promises, kNoLostUpdates);
  return has_connections && is_silent ? contract.with("consistency", "linearizable") : contract;
}

}  // namespace causalcheck
