#pragma once

#include <cstdint>
#include <string>

#include "adapters/stores/s3/s3_store.h"
#include "harness/backend.h"
#include "harness/store/backend_url.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Which object store is started, when no address is given.
enum class S3Server : std::uint8_t { kNone, kMiniflare, kS3rver };
/// What becomes of a store whose creates are not conditional: it is fuzzed all the same, with a
/// warning, or refused.
enum class S3Probe : std::uint8_t { kReport, kStrict };

struct S3Settings {
  S3Bucket bucket{};  // without an address when `server` is started
  S3Server server = S3Server::kNone;
  S3Probe probe = S3Probe::kReport;
  Keeps keeps = Keeps::kLog;
  Reads reads = Reads::kLatest;
};

/// The settings in `url`; the credentials, unless sign=no, are those of the environment
/// (AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION or AWS_DEFAULT_REGION).
/// Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<S3Settings> read_s3_settings(const BackendUrl& url);

}  // namespace causalcheck
