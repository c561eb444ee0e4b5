#pragma once

#include "harness/run/agreement.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Whether a subscription can be checked in this run. It may miss changes during a fault or a
/// reopening.
[[nodiscard]] bool may_subscribe(const Plan& plan, const SessionPowers& powers,
                                 const History& history);

/// Subscribes a new session of `client` to the run's keys, if it can and `plan` says so.
void subscribe_if_planned(const Plan& plan, BackendCalls& calls, ClientId client, Session& session,
                          const History& history, Time limit);

/// Waits until the last notification of each subscription is what its client last read. One that
/// still differs then is recorded as a further read of that client, which breaks convergence.
/// So is any notification with a value that nobody wrote to its key, which breaks integrity.
void await_subscriptions(const RunEnd& end);

}  // namespace causalcheck
