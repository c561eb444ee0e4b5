#pragma once

#include <string>
#include <string_view>

#include "adapters/support/http/http_client.h"

namespace causalcheck {

/// Who signs. Secret: never part of a message, an artifact or a command.
struct S3Credentials {
  std::string access_key{};
  std::string secret_key{};
  std::string session_token{};  // empty: none
  std::string region = "us-east-1";
  /// Without keys requests go out unsigned.
  [[nodiscard]] bool empty() const { return access_key.empty(); }
};

/// Signs `request` to the S3 at `authority` (HOST:PORT): adds the headers Host, X-Amz-Date,
/// X-Amz-Content-Sha256, X-Amz-Security-Token where there is one, and Authorization, which signs
/// all headers and the body. `timestamp` is the time in UTC, as in "20130524T000000Z"; S3 refuses
/// one that is 15 minutes off. From the documentation of AWS, "Signature Version 4", with the path
/// encoded once, as S3 has it.
void sign_v4(HttpRequest& request, std::string_view authority, const S3Credentials& credentials,
             std::string_view timestamp);

/// The present time as `sign_v4` takes it.
[[nodiscard]] std::string sigv4_timestamp();

}  // namespace causalcheck
