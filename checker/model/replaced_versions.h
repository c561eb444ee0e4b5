#pragma once

#include <cstddef>
#include <vector>

#include "checker/model/accesses.h"

// Which versions must be gone once the replicas have converged. Both functions return a Replacement
// for each of Accesses::writes.

namespace causalcheck::model {

/// Calls, by their index. 0 stands for none.
struct Replacement {
  std::size_t by = 0;
  std::size_t witness = 0;  // it shows that the version was there before `by`
};

/// At any level, a write replaces the versions that every replica had when it began: the initial
/// state, and whatever was acknowledged before a wait that outlasted the lag.
[[nodiscard]] std::vector<Replacement> replaced_everywhere(const History& history,
                                                           const Accesses& accesses);

/// The versions whose key a client wrote after it had written or read them.
[[nodiscard]] std::vector<Replacement> replaced_knowingly(const History& history,
                                                          const Accesses& accesses);

/// As KeyRead::may_show, but increments and appends do not explain a value that they left as it
/// was.
[[nodiscard]] bool may_result_from(const KeyRead& read, const KeyWrite& write,
                                   const Accesses& accesses);

}  // namespace causalcheck::model
