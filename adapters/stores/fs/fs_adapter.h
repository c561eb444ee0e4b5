#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& fs_adapter();

/// `fs:DIR`: an object log in local files (FsStore), in a folder of its own in DIR that goes with
/// it (find_home). Without DIR a temporary folder.
///
/// Errors: kRejected for a setting it does not know and for some that contradict each other,
/// kUnavailable for a DIR that is not there or not writable.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_fs_backend(const BackendUrl& url);

}  // namespace causalcheck
