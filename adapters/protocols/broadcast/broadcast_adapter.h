#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& broadcast_adapter();

/// `broadcast`: a causal-broadcast group after Birman, Schiper and Stephenson over simulated links.
///
/// Errors: kRejected for an address or a setting it does not know.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_broadcast_backend(const BackendUrl& url);

}  // namespace causalcheck
