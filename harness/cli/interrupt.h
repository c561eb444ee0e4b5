#pragma once

#include <atomic>
#include <string_view>

#include "harness/cli/exit_code.h"

namespace causalcheck::cli {

/// Turns the first SIGINT, SIGTERM or SIGHUP into a flag, so that what goes on can keep what it
/// found; the second ends the process at once. SIGHUP stays ignored where it is, as under nohup.
/// Until the end of the object's life.
///
/// From then on a pipe whose reader is gone is an error of writing, too, and not the end of the
/// program: what is found has other places to go.
class InterruptGuard {
 public:
  InterruptGuard();
  ~InterruptGuard();
  InterruptGuard(const InterruptGuard&) = delete;
  InterruptGuard& operator=(const InterruptGuard&) = delete;

  [[nodiscard]] const std::atomic<bool>& requested() const;
};

/// What to end with when the work was cut off and nothing was found until then: 128 and the
/// signal's number, as a shell has it. REQUIRES: a signal came.
[[nodiscard]] ExitCode exit_code_of_interrupt();

/// "interrupted by SIGTERM". REQUIRES: a signal came.
[[nodiscard]] std::string_view interrupted_by();

/// Lets no second signal end the process before it has cleaned up. Under a test runner Ctrl-C may
/// arrive twice: from the terminal, and from the runner.
void ignore_repeated_interrupts();

}  // namespace causalcheck::cli
