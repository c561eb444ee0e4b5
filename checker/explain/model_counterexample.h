#pragma once

#include <string>

#include "checker/explain/counterexample.h"

namespace causalcheck {

/// `scan({gte: "a"})`, `cursor1.next()`, `namespace("a").clear()`
[[nodiscard]] std::string invocation_text(const Invocation& call);

/// The counterexample of a run of the whole API. `violation` is of `model` or of `availability`.
[[nodiscard]] Counterexample model_counterexample(const Violation& violation,
                                                  const History& history);

/// The same for its `error` that no fault explains.
[[nodiscard]] Counterexample model_counterexample(const RecordedCall& error,
                                                  const History& history);

}  // namespace causalcheck
