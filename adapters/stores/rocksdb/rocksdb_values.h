#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "harness/key_value_store.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The plain keys of a RocksDB database in `folder`, made if it is not there; `index` is that of
/// the value of `write`. It compares and sets by optimistic transactions, gets many, and
/// transacts. Errors: kUnavailable.
[[nodiscard]] Result<std::unique_ptr<KeyValueStore>> open_rocksdb_values(const std::string& folder,
                                                                         std::size_t index);

}  // namespace causalcheck
