#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "harness/key_value_store.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The plain keys of an LMDB environment in `folder`, made if it is not there; `index` is that of
/// the value of `sync`. Each change is a write transaction, with a read in it to compare and set;
/// to get many is one that reads; and it transacts. Errors: kUnavailable.
[[nodiscard]] Result<std::unique_ptr<KeyValueStore>> open_lmdb_values(const std::string& folder,
                                                                      std::size_t index);

}  // namespace causalcheck
