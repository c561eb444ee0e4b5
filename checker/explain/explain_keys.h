#pragma once

#include <string>

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// The sentence for the reasons from kStaleRead on, which the key checker finds.
std::string key_sentence(const Violation& violation, const History& history);

/// The cycle of `violation`, an indented line for each edge; empty when it has none.
std::string cycle_lines(const Violation& violation, const History& history);

}  // namespace causalcheck
