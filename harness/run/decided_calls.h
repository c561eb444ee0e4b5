#pragma once

#include <string>

#include "checker/model/table_offer.h"
#include "harness/run/run.h"

// The count of decided results, from which a campaign's summary and verdict follow. A result is
// decided if a checker could have rejected it.

namespace causalcheck {

/// Stands among the methods for all calls that go to a namespace.
inline constexpr const char* kNamespaceMethod = "namespace";

/// "page=64", as Coverage::decided_by_option has it.
[[nodiscard]] std::string option_label(const std::string& name, const Datum& choice);

/// Counts the results of a run for each method, option and fault. `result` has the run's report
/// and faults. `offer` is that of the store's default options, or null without a table.
void count_decided(const History& history, const TableOffer& offer, RunResult& result);

/// Names a call of `plan` that the store could not make, so that the run proves nothing about its
/// script. Empty if there is none.
[[nodiscard]] std::string missing_call(const Plan& plan, const History& history);

/// Lists the methods and options of `offer` with a count of 0, so that those which no run decides
/// can be named.
void add_offer(const TableOffer& offer, Coverage& coverage);

}  // namespace causalcheck
