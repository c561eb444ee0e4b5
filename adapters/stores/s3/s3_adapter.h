#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& s3_adapter();

/// `s3://HOST:PORT/BUCKET`: a log of objects in a bucket (S3Backend), reached by plain HTTP.
/// `s3?server=miniflare` and `s3?server=s3rver`: in a store that is started for it (StartedS3).
///
/// Errors: kRejected for a setting, an address or credentials that make no sense, kUnavailable for
/// a store that is not reached, cannot be started or fails a strict probe.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_s3_backend(const BackendUrl& url);

}  // namespace causalcheck
