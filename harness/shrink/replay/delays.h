#pragma once

#include <string>
#include <vector>

#include "harness/shrink/replay/script.h"

namespace causalcheck {

/// `script` with delays around its conflict, in each way that is worth a try, the likeliest first.
/// `lagging` are the nodes whose links can be slowed down. For programs written against earlier
/// releases.
[[nodiscard]] std::vector<Script> delayed_forms(const Script& script,
                                                const std::vector<std::string>& lagging);

/// What a replay of `plan` holds back, a line for each of the first few calls: "A's put in entry 2
/// is sent 2 ms late". `history` is its run.
[[nodiscard]] std::vector<std::string> delays_in_words(const Plan& plan, const History& history);

}  // namespace causalcheck
