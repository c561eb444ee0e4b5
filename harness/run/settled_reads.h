#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "harness/run/agreement.h"
#include "harness/run/ending.h"
#include "harness/run/record/recorder.h"
#include "harness/store/offers_api.h"
#include "harness/store/simulated.h"

namespace causalcheck {

/// Returns the calls that were made. One that hangs is the last. Errors: of make_calls.
[[nodiscard]] Result<std::vector<ApiCall>> make_in_sequence(std::vector<ApiCall> calls,
                                                            OffersApi& api);

/// Makes and records the end of a script: `entries` are ApiVerb::kSettle and the reads after it.
///
/// Replicas may lag, and nodes may still be recovering, so the reads are repeated within `limits`
/// until they agree and succeed. Only the last round is recorded. Without a claim of convergence,
/// nothing says how long replicas may take, and their reads are left out. `simulation` is null in
/// real time. Errors: of make_calls.
[[nodiscard]] Result<void> make_settled_reads(std::span<const ScriptEntry> entries, OffersApi& api,
                                              Recorder& recorder, const AgreementLimits& limits,
                                              Simulated* simulation);

/// Makes the calls of `ending` on new connections, until they work or its limit is reached. Returns
/// a sentence on one that never worked. No history records them.
[[nodiscard]] std::optional<std::string> call_that_keeps_failing(
    const EndingRule& ending, OffersApi& api, Simulated* simulation,
    const std::function<bool()>& goes_on);

/// One write of whatever the table has, on a new connection of one of the first `clients`. No
/// history records it. Errors: that of the first client's write.
[[nodiscard]] Result<void> probe_table(OffersApi& api, std::size_t clients);

}  // namespace causalcheck
