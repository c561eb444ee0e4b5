#pragma once

#include <cstdint>
#include <optional>

#include "checker/judge/keyed_view.h"
#include "checker/keys/judgement.h"
#include "checker/verdict.h"

namespace causalcheck {

/// How many committed transactions overlap an earlier committed one in time, such that one of the
/// two writes a key that the other reads beside other steps. Without any, a store that isolates
/// nothing would pass.
[[nodiscard]] std::uint64_t contended_transactions(const keys::KeyedHistory& keyed);

/// The cycle of ww, wr and rw edges in `finding`, with every operation of its transactions. Nothing
/// for a finding of another kind. The caller sets the guarantee.
[[nodiscard]] std::optional<Violation> dependency_cycle(const keys::Finding& finding,
                                                        const KeyedView& view);

}  // namespace causalcheck
