#pragma once

#include <vector>

#include "checker/keys/registers/register_uses.h"

namespace causalcheck::keys {

/// Makes each whole list a value of the register, for a key whose elements repeat, so that the last
/// element does not tell a list. False, and nothing changes, unless each use is a transaction of
/// its own.
[[nodiscard]] bool use_whole_lists(const KeyedHistory& history, std::vector<RegisterUse>& uses);

}  // namespace causalcheck::keys
