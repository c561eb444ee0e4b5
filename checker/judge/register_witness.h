#pragma once

#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// The violation to show for a key that is not linearizable. `blamed` are the operations that the
/// key checker names, not empty.
///
/// Where one of them is a stale read: kStaleRead, with the write that it shows (none for the
/// initial state), the operation that proves that write replaced, and the read. Else
/// kNotLinearizable, with `blamed` and the operations next to them.
[[nodiscard]] Violation register_violation(const History& history,
                                           std::vector<OperationIndex> blamed);

}  // namespace causalcheck
