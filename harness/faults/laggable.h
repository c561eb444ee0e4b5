#pragma once

#include <string_view>

#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Optional power: a backend that has the links between its nodes in its hand, and can slow them
/// down. As with the powers of harness/backend.h, no call may wait for open operations to end, and
/// `node` is one of Backend::nodes.
class Laggable {
 public:
  virtual ~Laggable() = default;
  /// What goes between `node` and the others takes `delay` longer, until `catch_up`.
  [[nodiscard]] virtual Result<void> slow(std::string_view node, Time delay) = 0;
  /// And what is on its way goes on at once.
  [[nodiscard]] virtual Result<void> catch_up(std::string_view node) = 0;
};

}  // namespace causalcheck
