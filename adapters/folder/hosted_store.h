#pragma once

#include "adapters/folder/store_test.h"

namespace causalcheck {

/// The store of the running test, in this process or in a child, as its options ask.
struct HostedStore {
  BackendMaker make{};
  BackendTestOptions options{};
  Environment environment{};  // for plans
};

/// In the child it serves the store, and never returns. Errors: options that do not go together.
[[nodiscard]] Attempt<HostedStore> host_store(const MakeApiTable& make,
                                              const StoreOptions& options);

}  // namespace causalcheck
