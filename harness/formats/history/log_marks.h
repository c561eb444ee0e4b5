#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// What a word in an event's text can say of it: "#send=ID", "#receive=ID", "#write=RESOURCE".
enum class MarkKind : std::uint8_t { kSend, kReceive, kWrite };

[[nodiscard]] std::string_view to_string(MarkKind kind);

/// One such word.
struct LogMark {
  MarkKind kind = MarkKind::kSend;
  std::string_view name{};  // what it names; may be empty
  std::string_view word{};  // as it stands in the text
  /// The word is none of the three but nearly is one, as "#writes=x": `kind` is a guess.
  bool is_guess = false;
  bool operator==(const LogMark&) const = default;
};

/// The marks in `text`, in order, and what nearly is one. Case does not matter, nor do brackets,
/// quotes and the punctuation of a sentence around a mark, nor blanks around its "=". A "#" inside
/// of a word begins none.
[[nodiscard]] std::vector<LogMark> marks_in(std::string_view text);

/// The mark that somebody who wrote `word` probably meant; nullopt when none is near.
[[nodiscard]] std::optional<MarkKind> nearest_mark(std::string_view word);

}  // namespace causalcheck
