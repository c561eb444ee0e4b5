#pragma once

#include <string>

#include "harness/object_store.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Tries whether `store` keeps what a log of objects rests on: a fresh key can be created and read
/// back, a second create of it is refused, and of several creates of one key at once exactly one
/// wins. Works below keys that nobody else has, and removes them.
///
/// Returns what it found to be otherwise, as one sentence; empty when all is well.
/// Errors: as the store gives them for the first key; it cannot be used at all then.
[[nodiscard]] Result<std::string> probe_conditional_creates(ObjectStore& store);

}  // namespace causalcheck
