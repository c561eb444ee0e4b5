#pragma once

#include "checker/verdict.h"

namespace causalcheck::cli {

/// What the program ends with (docs/reference/commands.md, "Commands").
enum class ExitCode : int {
  kHolds = 0,
  kBreaks = 1,
  kUnknown = 2,
  kBadArguments = 3,  // also: a file that does not fit its format
  kBackend = 4,       // could not be started, or the adapter misused the interface
  kInternal = 5,
  kSkipped = 77,  // only of the command `test`
  // And 128 with the number of the signal that cut the work off (harness/cli/interrupt.h).
};

constexpr ExitCode exit_code_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::kHolds:
      return ExitCode::kHolds;
    case Verdict::kBreaks:
      return ExitCode::kBreaks;
    case Verdict::kUnknown:
      return ExitCode::kUnknown;
  }
  return ExitCode::kInternal;
}

}  // namespace causalcheck::cli
