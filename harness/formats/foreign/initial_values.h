#pragma once

#include <optional>

#include "checker/keys/keyed_history.h"

namespace causalcheck::foreign {

// The key checker knows one initial state, "nothing". A key that starts with a value has that value
// replaced by kNoValue in all its operations, and KeyedHistory::initial_values remembers it.

/// Takes 0 for the initial state of every key to which nobody wrote 0.
void start_unwritten_zero(keys::KeyedHistory& history);

/// Every key starts with `value`. Where `nothing_differs`, a read that finds nothing does not show
/// the initial state.
void start_with(keys::KeyedHistory& history, keys::Value value, bool nothing_differs);

/// Every key starts with the value that its earliest reads suggest, which may be written again
/// later. Any other value that nobody wrote was there before, too.
void infer_initial_values(keys::KeyedHistory& history);

/// A read of a value before any write of it began, and before any write of its key had ended.
[[nodiscard]] std::optional<OperationIndex> find_read_of_initial_value(
    const keys::KeyedHistory& history);

}  // namespace causalcheck::foreign
