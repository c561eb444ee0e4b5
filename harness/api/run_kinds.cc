#include "harness/api/run_kinds.h"

namespace causalcheck {

bool is_synchronous(const Datum& offer) {
  return !offer["connects"].is_true() &&
         (offer["synchronous"].is_true() || !offer["overlaps"].is_true());
}

bool stays_a_cascade(const Plan& plan, const ApiMenu& menu) {
  const Datum& offer = menu.offer;
  if (!offer["cascade"].is_true()) return false;
  const FaultSet armed = faults_of(plan.faults);
  // Only cascades have these two, and compare the nodes after a long fault.
  const FaultSet of_clients = armed & FaultSet{FaultKind::kOffline, FaultKind::kRestartClient};
  if (plan.long_fault || !of_clients.empty()) return plan.seed % 2 == 0;
  // A cascade takes as long as many scripts. It pays where calls race or go to replicas.
  const std::uint64_t one_in = offer["connects"].is_true() || !armed.empty() ? 4
                               : is_synchronous(offer)                       ? 256
                                                                             : 16;
  // A run of transactions is ten times as short as other scripts.
  const bool transacts = menu.contract.is_serializable && armed.empty();
  return plan.seed % (transacts ? 16 * one_in : one_in) == 2;
}

}  // namespace causalcheck
