#pragma once

#include "checker/history.h"
#include "checker/timeline.h"
#include "checker/verdict.h"

namespace causalcheck {

/// What makes `v` plain though no clause needs it: of a message that never came, the first one that
/// the reader was handed from behind it; of one that is gone, what the durable log has there;
/// of one that was read on the wrong topic, its write; of a read that cannot be decoded, the last
/// write to its topic. kNoOperation where there is none.
[[nodiscard]] OperationIndex decisive_of(const Violation& v, const History& history);

}  // namespace causalcheck
