#pragma once

#include <memory>
#include <string>

#include "harness/api_store.h"

namespace causalcheck {

/// The backend of a process whose store is in `folder`. It makes no store before it is reset or
/// asked for its offer, which throws AdapterMisuse for a table that is not valid.
[[nodiscard]] std::unique_ptr<Backend> api_backend_in(std::string folder, MakeApiTable make);

}  // namespace causalcheck
