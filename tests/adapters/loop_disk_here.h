#pragma once

#include <unistd.h>

#include <cstdlib>

#include "adapters/support/servers/loop_disk.h"

namespace causalcheck {

/// Whether a machine that has all it takes lacks nothing but a package: that is an omission.
inline bool must_have_loop_disk() {
  return std::getenv("CAUSALCHECK_CI") != nullptr && ::geteuid() == 0 &&
         ::access("/dev/loop-control", R_OK | W_OK) == 0;
}

}  // namespace causalcheck

/// Skips the test where no disk can lose its power, and says why.
#define NEEDS_A_LOOP_DISK()                                             \
  do {                                                                  \
    const auto lacks_loop_disk = causalcheck::LoopDisk::lacks();        \
    if (!lacks_loop_disk) break;                                        \
    if (causalcheck::must_have_loop_disk()) FAIL() << *lacks_loop_disk; \
    GTEST_SKIP() << *lacks_loop_disk;                                   \
  } while (false)
