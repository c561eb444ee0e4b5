#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "harness/key_value_store.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The plain keys of a LevelDB database in `folder`, made if it is not there; `index` is that of
/// the value of `sync`. It gets many, from one snapshot, and transacts: reads of a snapshot, or a
/// batch of writes. LevelDB has no compare-and-set. Errors: kUnavailable.
[[nodiscard]] Result<std::unique_ptr<KeyValueStore>> open_leveldb_values(const std::string& folder,
                                                                         std::size_t index);

}  // namespace causalcheck
