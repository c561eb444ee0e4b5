#pragma once

#include <gtest/gtest.h>

#include <cstdlib>

#include "adapters/support/servers/programs.h"

/// Ends the calling test when a server's program is not here: with a failure where everything has
/// to run (CAUSALCHECK_CI), else as skipped, with the line that names the package. First in a test,
/// or in a fixture's SetUp.
#define CAUSALCHECK_NEEDS_PROGRAM(...)                                                  \
  if (const auto needed = causalcheck::find_program(__VA_ARGS__); needed.has_error()) { \
    if (std::getenv("CAUSALCHECK_CI") != nullptr) FAIL() << needed.error().text;        \
    GTEST_SKIP() << needed.error().text;                                                \
  }
