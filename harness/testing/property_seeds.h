#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "harness/testing/plan_run.h"

namespace causalcheck {

/// The cases that RapidCheck is to make. It has no time limit, so time is spent in short checks.
struct PropertyBudget {
  std::uint64_t seed = 0;
  std::optional<std::uint64_t> runs{};
  std::optional<std::chrono::nanoseconds> time{};
};

/// The last check that was made. `failure` is empty if it passed.
struct PropertyCheck {
  std::uint64_t seed = 0;
  std::uint64_t runs = 0;
  std::string failure{};

  /// `command` with the variables that repeat it.
  [[nodiscard]] std::string again(const std::string& command) const;
};

/// Checks until the budget is spent, a check fails or the process is interrupted.
[[nodiscard]] PropertyCheck spend_on_property(const PropertyBudget& budget,
                                              const CheckProperty& check);

}  // namespace causalcheck
