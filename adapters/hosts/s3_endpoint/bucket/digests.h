#pragma once

#include <string>
#include <string_view>

#include "adapters/hosts/s3_endpoint/bucket/message.h"

namespace causalcheck::s3 {

/// These two return bytes.
[[nodiscard]] std::string md5(std::string_view bytes);
[[nodiscard]] std::string sha256(std::string_view bytes);
[[nodiscard]] std::string hex(std::string_view bytes);

inline constexpr std::string_view kChecksumHeaders = "x-amz-checksum-crc* x-amz-checksum-sha*";

/// The checksums among `headers` as XML.
[[nodiscard]] std::string checksum_elements(const Fields& headers);

/// Whether Content-MD5 or a checksum in `headers` is not that of `body`.
[[nodiscard]] bool has_wrong_digest(const Fields& headers, std::string_view body);

}  // namespace causalcheck::s3
