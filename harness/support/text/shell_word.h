#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// `text` as one word of a POSIX shell; as it is when nothing in it needs quoting.
[[nodiscard]] std::string shell_word(std::string_view text);

}  // namespace causalcheck
