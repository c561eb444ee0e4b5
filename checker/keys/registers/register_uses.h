#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "checker/keys/judgement.h"

namespace causalcheck::keys {

/// What one operation did to one key, as one step of a register.
struct RegisterUse {
  /// Stands for no condition in `sees`, and for no write in `leaves`.
  static constexpr Value kAny = kUnconditional;

  Position called = 0;
  Position ended = kNever;
  Value sees = kAny;
  Value leaves = kAny;
  OperationIndex operation = 0;
  bool sees_other = false;  // it found anything but `sees`
  bool optional = false;    // of unknown outcome: it may never have happened
  bool follows = false;     // comes after the use in front of it, whatever the times say
  bool returns = false;     // a write that may take effect again, at any time after it did once
  /// For an append: a value that it may find, and what it then leaves in place of `leaves`.
  std::vector<std::pair<Value, Value>> extends{};
};

/// Looks for one order of the steps, which respects the time between them, in which each sees what
/// the last one before it left; at first there is nothing (Wing and Gong 1993, with the memory of
/// Lowe 2017). Returns the operation that no order gets past, or kNoOperation.
///
/// `steps_left` is how many more steps may be tried, and remembered: one that takes much memory
/// counts for several. At 0 the answer is not known.
OperationIndex find_impossible_use(const std::vector<RegisterUse>& uses, std::size_t& steps_left);

}  // namespace causalcheck::keys
