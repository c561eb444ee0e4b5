#pragma once

#include "checker/model/contract.h"
#include "checker/model/model.h"

namespace causalcheck::model {

/// The models. Each passes over the calls that are not its own.
[[nodiscard]] Result check_map(const History& history, Contract contract);
/// The same in less time, if `history` is a plain one and has no failure. Otherwise none.
[[nodiscard]] std::optional<Result> pass_map_quickly(const History& history,
                                                     const Contract& contract);
[[nodiscard]] Result check_damaged_appends(const History& history, const Contract& contract);
[[nodiscard]] Result check_eviction(const History& history, const Contract& contract);
[[nodiscard]] Result check_queue(const History& history, const Contract& contract);
[[nodiscard]] Result check_watches(const History& history, const Contract& contract);
[[nodiscard]] Result check_log(const History& history, const Contract& contract);
[[nodiscard]] Result check_own(const History& history, const Contract& contract,
                               const OwnModel& own);

/// The search for views is exponential, so it checks only so many calls of a run.
inline constexpr std::size_t kWeakOwnCallsMax = 8;
[[nodiscard]] Result check_weak_own(const History& history, const Contract& contract,
                                    const OwnModel& own);

[[nodiscard]] bool has_only_transactions(const History& history);

/// Whether `call`, which has no answer, had its effect by its end if it ever had one: only the
/// death of the store's process can have kept the answer away.
[[nodiscard]] bool is_settled_by_crash(const ApiCall& call, const History& history,
                                       const Contract& contract);

/// Whether `fault` ends a process of the store.
[[nodiscard]] bool restarts_store(const FaultWindow& fault);

/// A call that never returned lasts for ever.
[[nodiscard]] inline Position end_of(const ApiCall& call) {
  return call.end == 0 ? kNever : call.end;
}

}  // namespace causalcheck::model
