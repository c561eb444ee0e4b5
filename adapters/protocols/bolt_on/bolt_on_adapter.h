#pragma once

#include <memory>

#include "adapters/protocols/bolt_on/bolt_on_store.h"
#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& bolt_on_adapter();

/// `bolt-on`: a causal shim over an eventually consistent store, after Bailis et al. 2013,
/// simulated or over Redis (docs/reference/protocols.md).
///
/// Errors: kRejected for an address or a setting it does not know; kUnavailable without Redis.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_bolt_on_backend(const BackendUrl& url);

/// The settings in `url`, which takes no address. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<BoltOnSettings> read_bolt_on_settings(const BackendUrl& url);

}  // namespace causalcheck
