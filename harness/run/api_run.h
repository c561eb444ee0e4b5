#pragma once

#include <functional>
#include <string_view>

#include "checker/model/table_offer.h"
#include "checker/verdict.h"
#include "harness/run/call_outcomes.h"
#include "harness/run/record/recorder.h"
#include "harness/store/offers_api.h"
#include "harness/workload/plan/plan.h"

// What a run of the whole API needs beside the Replayer.

namespace causalcheck {

struct RunnerOptions;

struct AgreementLimits;

/// How many keys, pairs or steps a call has in its list. 0 if it takes no list.
[[nodiscard]] std::size_t items_in(const ApiCall& call);

/// Records ApiVerb::kOpen, after the backend was reset with the options of `plan`.
void record_opening(const Plan& plan, const OffersApi& api, Recorder& recorder);

/// Cuts off the `report` of a run whose `plan` needs a disposable store and got another.
void note_withheld_calls(const Plan& plan, const History& history, Report& report);

/// Runs the script in a few requests. A drawn script ends early on a slow store, or at a call that
/// the `options` skip. Any script ends once they say that it is late. Errors: of make_calls.
[[nodiscard]] Result<void> run_in_stretches(const Plan& plan, OffersApi& api, Recorder& recorder,
                                            const AgreementLimits& limits,
                                            const RunnerOptions& options);

/// Notes an error, a hang or an exit that neither a fault nor the model accounts for, so
/// that the run is shrunk. `report` is of the run.
/// Returns whether that call was the end of its store.
[[nodiscard]] FatalEnd note_api_error(const Report& report, Recorder& recorder);

}  // namespace causalcheck
