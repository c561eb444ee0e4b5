#pragma once

#include <string>
#include <vector>

#include "checker/explain/call_text.h"

namespace causalcheck {

/// Every call and fault of a run of the whole API, up to its `violation` if that is not null.
[[nodiscard]] std::vector<ShownCall> calls_of_table(const Violation* violation,
                                                    const History& history);

/// The counterexample of a run of the whole API. `found` is of `model` or of `availability`.
[[nodiscard]] Counterexample model_counterexample(const Violation& found, const History& history);

/// Its sentence alone, which is quicker for a long run.
[[nodiscard]] std::string model_sentence(const Violation& violation, const History& history);

/// The counterexample of an `error` that no fault explains.
[[nodiscard]] Counterexample model_counterexample(const RecordedCall& error,
                                                  const History& history);

}  // namespace causalcheck
