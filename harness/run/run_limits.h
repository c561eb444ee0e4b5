#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

/// The limits that a user may set. Each has a default.
struct RunLimits {
  static constexpr std::uint32_t kDefaultMaxErrorPpm = 10'000;
  /// How many in a million calls of one type may end in errors that no injected fault explains.
  std::optional<std::uint32_t> max_error_ppm{};
  /// On threads: how long a call may take, and how long a store may need to recover from a fault.
  std::optional<Time> call_timeout{};
  /// How long a run may go without a successful call.
  std::optional<Time> stall_timeout{};
  /// Whether a campaign is unknown if it has a gap (docs/reference/unknown.md) other than those in
  /// `untested`.
  bool strict = false;
  std::vector<std::string> untested{};

  /// The stall timeout if one is set, else three call timeouts if that is set.
  [[nodiscard]] std::optional<Time> stall() const {
    if (stall_timeout || !call_timeout) return stall_timeout;
    return 3 * *call_timeout;
  }
  bool operator==(const RunLimits&) const = default;
};

}  // namespace causalcheck
