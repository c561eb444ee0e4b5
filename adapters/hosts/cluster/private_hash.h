#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace causalcheck {

/// 16 hexadecimal digits that only this user, on this machine, can compute from `text`. So they may
/// be uploaded although `text` is a short password. The key is made at the first use, and stays in
/// /var/tmp. None if no key can be kept there.
[[nodiscard]] std::optional<std::string> private_hash(std::string_view text);

}  // namespace causalcheck
