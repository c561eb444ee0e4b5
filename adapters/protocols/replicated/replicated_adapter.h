#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& replicated_adapter();

/// `replicated`: a simulated replicated store in this process (docs/reference/protocols.md).
///
/// Errors: kRejected for an address or a setting it does not know.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_replicated_backend(const BackendUrl& url);

}  // namespace causalcheck
