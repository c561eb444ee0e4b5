#pragma once

#include <utility>
#include <vector>

#include "checker/history.h"
#include "harness/store/call_variant.h"

namespace causalcheck {

/// What follows from a listing that names a key of which a get then finds no value.
struct NamedKey {
  /// The key may have had a value when it was listed. Nothing more can be said.
  bool is_allowed = true;
  /// Otherwise, the latest put that the name can stand for. Null if nobody ever put the key.
  const Operation* deleted_put = nullptr;
};

/// The name stands for some put of the key, and nothing tells for which. So it is wrong only if a
/// read of any of them would be: all were over before a delete that the reader has to see, by
/// read-your-writes or by real time, whichever `history` claims. `listing` is still open.
[[nodiscard]] NamedKey what_name_shows(
    const Operation& listing, const History& history,
    const std::vector<std::pair<OperationIndex, CallVariant>>& variants);

}  // namespace causalcheck
