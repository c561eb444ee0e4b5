#pragma once

#include <optional>
#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// The violation in `report` that is explained first. Null if there is none.
[[nodiscard]] const Violation* main_violation(const Report& report, const History& history);

/// The read whose result `violation` refutes. None if no single read is to blame.
[[nodiscard]] std::optional<OperationIndex> wrong_read_of(const Violation& violation,
                                                          const History& history);

/// The writes of its key that no acknowledged write had replaced when `read` began, the latest
/// first. A null element stands for the key before any write.
[[nodiscard]] std::vector<const Operation*> latest_writes_for(const Operation& read,
                                                              const History& history);

/// The last crash or power loss between the write that the wrong read missed and that read.
[[nodiscard]] const FaultWindow* crash_within(const Violation& violation, const History& history);

}  // namespace causalcheck
