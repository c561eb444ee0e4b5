#pragma once

#include <cstdlib>

namespace causalcheck {

/// Set in each process that the S3 endpoint starts. Its value is the name of the store that `hello`
/// makes; any other store is named by the `run` of its reset.
inline constexpr const char* kS3ClientVariable = "CAUSALCHECK_S3_CLIENT";

[[nodiscard]] inline bool is_client_of_s3_endpoint() {
  return std::getenv(kS3ClientVariable) != nullptr;
}

}  // namespace causalcheck
