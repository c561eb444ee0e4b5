#pragma once

#include <chrono>

#include "harness/shrink/shrink.h"

namespace causalcheck {

/// Options for a test that asserts what shrinking reaches. The default time limit would make the
/// result depend on the machine's speed; this one is longer than any test may run.
inline ShrinkOptions untimed_shrink() {
  ShrinkOptions options;
  options.time = std::chrono::hours(1);
  return options;
}

}  // namespace causalcheck
