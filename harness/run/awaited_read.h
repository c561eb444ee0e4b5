#pragma once

#include <functional>

#include "checker/model/contract.h"
#include "harness/run/agreement.h"
#include "harness/run/record/recorder.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// Whether the last call read a key of the latest write, and did not show that write.
[[nodiscard]] bool lacks_latest_write(const History& history, const model::Contract& contract,
                                      bool is_link);
/// Whether that read is to be repeated for as long as replicas may lag, if no fault is in force.
[[nodiscard]] bool needs_whole_lag(ScriptEntry::Await how, const History& history);

/// Repeats the last recorded call of a table, if it is a read, until it shows the latest write or
/// the time of `how` is over. `read_again` makes and records the call, and returns false if it
/// could not. Only the last try stays in the history; leaving reads out never makes a violation.
void await_latest_write(ScriptEntry::Await how, const AgreementLimits& limits, Runtime& runtime,
                        Recorder& recorder, const std::function<bool()>& read_again);

}  // namespace causalcheck
