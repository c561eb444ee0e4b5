#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace causalcheck {

/// `bytes` in the digits of RFC 4648, section 4, padded.
std::string to_base64(std::string_view bytes);

/// The bytes that `text` stands for; nullopt when it is not of whole groups, or has other digits.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace causalcheck
