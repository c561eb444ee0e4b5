#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// A text of a check, which is written for a log, with the words of a key-value store. Quoted
/// values, code, and the store's own error at its end stay as they are.
[[nodiscard]] std::string in_words_of_keys(std::string_view text);

}  // namespace causalcheck
