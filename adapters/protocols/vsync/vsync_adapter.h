#pragma once

#include <memory>

#include "adapters/protocols/vsync/view_group.h"
#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& vsync_adapter();

/// `vsync`: a virtually synchronous group over simulated links (docs/reference/protocols.md).
///
/// Errors: kRejected for an address or a setting it does not know.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_vsync_backend(const BackendUrl& url);

/// The settings in `url`, which takes no address. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<VsyncSettings> read_vsync_settings(const BackendUrl& url);

}  // namespace causalcheck
