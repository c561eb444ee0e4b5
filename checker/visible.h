#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace causalcheck {

/// The bytes of the well-formed UTF-8 sequence that `text` begins with, or 0 when it begins with
/// none. `text` is not empty.
[[nodiscard]] std::size_t utf8_length(std::string_view text);

enum class LineFeeds : std::uint8_t { kShown, kKept };

/// `text` as people should see it, on a terminal, in a picture or on a page: control characters,
/// marks that turn the direction of writing, and characters without width are written out as
/// "<U+202E>", and bytes that are no UTF-8 become U+FFFD. Names come from files and backends, and
/// one of them must not be able to rearrange the sentence it stands in, or the lines below it.
[[nodiscard]] std::string visible(std::string_view text, LineFeeds line_feeds = LineFeeds::kShown);

[[nodiscard]] bool is_utf8(std::string_view bytes);
/// `bytes` with U+FFFD for each one that is not part of a character.
[[nodiscard]] std::string as_utf8(std::string_view bytes);
/// The start of `text`, of at most `bytes` bytes, without half a character at its end.
[[nodiscard]] std::string_view utf8_start(std::string_view text, std::size_t bytes);

}  // namespace causalcheck
