#pragma once

#include <vector>

#include "checker/history.h"

namespace causalcheck::reference {

/// What docs/spec/semantics.md, "Groups", says of a history with views.
struct GroupFacts {
  bool breaks_synchrony = false;
  bool stayer_lacks = false;  // a message of somebody who stays with it to the end
  bool stalled = false;
  std::vector<History> views{};  // each on its own, as a feed that everybody leaves
};
[[nodiscard]] GroupFacts group_facts(const History& history);

}  // namespace causalcheck::reference
