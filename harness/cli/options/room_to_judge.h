#pragma once

#include <optional>

#include "checker/history.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// Why `history` cannot be judged here, with the figures: it takes more memory than there is.
/// Nothing when it fits.
std::optional<Refusal> no_room_to_judge(const History& history);

}  // namespace causalcheck::cli
