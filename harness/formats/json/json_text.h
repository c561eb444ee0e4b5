#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace causalcheck {

/// Appends `text` to `out` as a JSON string with its quotes.
///
/// The result is always valid JSON and valid UTF-8: quotes, backslashes and control characters are
/// escaped, and each byte that belongs to no well-formed UTF-8 sequence becomes U+FFFD. Two texts
/// that differ only in such bytes come out equal: whoever needs them told apart encodes them first.
void append_json_string(std::string& out, std::string_view text);

/// `text` for a message: on one line, shortened, and without anything a terminal might obey. Each
/// byte that belongs to no well-formed UTF-8 sequence is spelt out as "\xFF".
[[nodiscard]] std::string shown(std::string_view text, std::size_t bytes_max = 40);

/// The same in quotes.
[[nodiscard]] std::string quoted(std::string_view text);

}  // namespace causalcheck
