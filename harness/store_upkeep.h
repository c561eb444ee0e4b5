#pragma once

#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Optional power of KeyValues (harness/key_value_store.h): compaction, vacuum or a checkpoint.
class Maintains {
 public:
  virtual ~Maintains() = default;
  /// Other calls go on meanwhile, but no second `maintain`. It may not change what they read.
  /// Errors: kRejected when the store is busy, which is not counted as an error; any other.
  [[nodiscard]] virtual Result<void> maintain(Runtime& runtime, Time deadline) = 0;
};

/// Optional power of KeyValues: a clean shutdown and a new start.
class Reopens {
 public:
  virtual ~Reopens() = default;
  /// Closes the store cleanly and opens it again. No other call is open. Errors: any.
  [[nodiscard]] virtual Result<void> reopen(Runtime& runtime, Time deadline) = 0;
};

}  // namespace causalcheck
