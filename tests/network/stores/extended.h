#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

#include "adapters/folder/store_test.h"

// Each store has two tests. `Holds` runs the basic protocol, and has the bugs of bugs.txt.
// `Extended` adds syncs, maintenance and tolerated failures, and has those of extended_bugs.txt.

/// Only for `scripts/network-benchmark peer`. No node reads it.
inline std::uint64_t messages_received = 0;

/// The environment variable NO_SHRINK turns shrinking off.
inline void expect_extended_holds(const causalcheck::MakeApiTable& make) {
  causalcheck::StoreOptions options{.disposable = true};
  if (std::getenv("NO_SHRINK") != nullptr) options.shrink_time = {};
  messages_received = 0;
  causalcheck::expect_store_holds(make, options);
  testing::Test::RecordProperty("messages", std::to_string(messages_received));
}
