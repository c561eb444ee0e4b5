#pragma once

#include <optional>
#include <string>

namespace causalcheck {

/// Optional power: a backend that simulates power losses, and knows when one missed the data.
class HasBlindSpots {
 public:
  virtual ~HasBlindSpots() = default;
  /// Why the power losses of this run prove nothing, if they do not.
  [[nodiscard]] virtual std::optional<std::string> blind_spot() const = 0;
};

}  // namespace causalcheck
