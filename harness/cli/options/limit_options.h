#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/run/run.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// The flags that set RunLimits, as they were typed.
struct LimitWords {
  std::string max_error_rate{};
  std::string call_timeout{};
  std::string stall_timeout{};
  bool strict = false;
  std::vector<std::string> untested{};
};

/// --call-timeout and --stall-timeout.
void add_timeout_options(CLI::App& command, LimitWords& words);
/// --max-error-rate, --strict and --untested.
void add_verdict_options(CLI::App& command, LimitWords& words);

/// Errors: the flag whose value does not fit, and what to write.
[[nodiscard]] Attempt<RunLimits> parse_limits(const LimitWords& words);

/// Errors: a limit that cannot apply to a backend with this execution.
[[nodiscard]] Attempt<void> check_limits(const RunLimits& limits, Execution execution);

}  // namespace causalcheck::cli
