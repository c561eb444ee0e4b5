#pragma once

#include <memory>

#include "harness/key_value_store.h"
#include "harness/store/table/open_store.h"

namespace causalcheck {

/// Whether a cascade can run on `table`: that takes put, get and delete of strings that stay.
[[nodiscard]] bool takes_cascade(const ApiTable& table);

/// Those verbs of `store`, which outlives the result.
[[nodiscard]] std::unique_ptr<KeyValueStore> plain_store_of(OpenApiStore& store, bool removes_keys);

}  // namespace causalcheck
