#pragma once

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// What a group owes inside each view, and not from one to the next.
inline constexpr GuaranteeSet kInsideViews{Guarantee::kMonotonicWrites,
                                           Guarantee::kWritesFollowReads,
                                           Guarantee::kFifo,
                                           Guarantee::kCausal,
                                           Guarantee::kTotal,
                                           Guarantee::kDelivery};

/// Whether `history` is judged view by view.
[[nodiscard]] inline bool is_of_a_group(const History& history) {
  return history.declared.reads == Reads::kFeed &&
         !(history.views.empty() && history.stalls.empty());
}

/// Judges the whole history of a group (docs/spec/semantics.md, "Groups"): `virtual-synchrony` and
/// kInsideViews, as far as `report` says that they hold. A group that stalled is cut off, and
/// `report.why` says so.
void judge_views(const History& history, Grounding grounding, Report& report);

}  // namespace causalcheck
