#pragma once

#include <cstddef>

#include "checker/keys/judgement.h"
#include "checker/keys/keyed_history.h"

namespace causalcheck::keys {

/// Judges a history of keys: every guarantee of `asked`, by the definitions of docs/spec/keys.md.
///
/// Near-linear where every value was written once and nothing was deleted. What would take too long
/// is unknown, and says so.
[[nodiscard]] Verdicts judge(const KeyedHistory& history, GuaranteeSet asked = kJudgedUnasked);

/// How many steps the search for `real-time` or for an isolation level takes at most, beside some
/// for each operation.
inline constexpr std::size_t kSearchSteps = 15'000'000;

/// The same with another limit than kSearchSteps.
[[nodiscard]] Verdicts judge(const KeyedHistory& history, GuaranteeSet asked,
                             std::size_t search_steps);

}  // namespace causalcheck::keys
