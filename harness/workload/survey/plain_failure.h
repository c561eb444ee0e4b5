#pragma once

#include <functional>
#include <string>
#include <vector>

#include "checker/history.h"
#include "harness/workload/plan/plan.h"

// One bug shows in many reads, after many kinds of write. These functions bring its failures to one
// form, so that they get the same cause.

namespace causalcheck {

/// The calls of `history` up to its wrong result, one after another and without faults, as a plan
/// with the options of `plan`.
[[nodiscard]] Plan in_sequence_up_to_failure(Plan plan, const History& history);

/// Such a plan with fewer calls, with gets in place of its last read, and with plain keys and
/// values, as far as it still `fails`.
[[nodiscard]] Plan plainest_failure(Plan plan, const std::function<bool(const Plan&)>& fails);

/// Puts and deletes that do about what `call` does, or else the first way of its verb.
[[nodiscard]] std::vector<Invocation> as_plain_calls(const Invocation& call);

/// Violation::cause for the failure in `history`, which needs `features` of KnownCauses.
[[nodiscard]] std::string cause_of_wrong_result(const History& history,
                                                const std::string& features);

}  // namespace causalcheck
