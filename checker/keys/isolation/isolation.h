#pragma once

#include <cstddef>

#include "checker/keys/isolation/version_chains.h"
#include "checker/keys/judgement.h"

namespace causalcheck::keys {

/// Judges one of kIsolationLevels.
///
/// It holds only with a witness: an order of begins and commits in which every read sees the latest
/// commit before its transaction began, and no two writers of a key overlap. It breaks only if no
/// order of versions and no choice of sources gives one. Beyond a few passes over the history each
/// search takes at most `steps_max` steps, and then the answer is unknown.
[[nodiscard]] Judgement judge_isolation(const IndexedHistory& indexed, Guarantee level,
                                        std::size_t steps_max);

/// Whether a few passes over the history find a witness for `level`.
[[nodiscard]] bool has_quick_witness(const IndexedHistory& indexed, Guarantee level);

}  // namespace causalcheck::keys
