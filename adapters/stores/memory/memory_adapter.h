#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& memory_adapter();

/// `memory`: an object log in the memory of this process, or a plain store of keys
/// (MemoryValues), right in every respect. The reference, and what the harness itself is tested
/// with.
///
/// Errors: kRejected for an address or a setting it does not know.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_memory_backend(const BackendUrl& url);

}  // namespace causalcheck
