#pragma once

#include <vector>

#include "checker/explain/counterexample.h"

namespace causalcheck {

/// The lines of a table's run that its failure shows. A short run shows all. A long one shows the
/// involved calls, the faults between them, the latest writes to their keys, and a few lines before
/// the failure. The rest is folded.
[[nodiscard]] std::vector<ShownCall> failure_slice(std::vector<ShownCall> calls);

/// What `fault` may have to do with a failure. `hits_involved_call` is of a fault of one call.
[[nodiscard]] ShownCall::Bearing bearing_of(const FaultWindow& fault, bool hits_involved_call);

}  // namespace causalcheck
