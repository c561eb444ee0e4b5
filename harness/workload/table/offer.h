#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "checker/invocation.h"
#include "checker/model/table_offer.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// Checks what an adapter says of its store's API. Errors: a verb, a field of the contract or an
/// argument of an operation that does not exist or has the wrong type, and what was likely meant.
[[nodiscard]] Attempt<void> validate_offer(const Datum& json);

/// The verbs of a valid offer, one for each way, and the user's operations. Without arguments.
[[nodiscard]] std::vector<Invocation> methods_in(const TableOffer& offer);

/// The kinds that the `survives` of a valid contract leaves out.
[[nodiscard]] FaultSet faults_not_survived(const ContractTerms& contract);

/// An object with the values that `choices` pick among the options of `offer`.
[[nodiscard]] Datum chosen_options(const TableOffer& offer,
                                   const std::map<std::string, std::uint32_t>& choices);

}  // namespace causalcheck
