#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "harness/support/files/byte_input.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// No line may be longer: it has to be in memory as a whole.
inline constexpr std::size_t kLineBytesMax = std::size_t{512} << 20U;
/// How many bytes behind a line can be read, as simdjson wants them.
inline constexpr std::size_t kLinePadding = 64;

/// Reads a text file that a person saved, line by line, as UTF-8: the one way in for every format.
///
/// Taken as they come: gzip and zstd, UTF-16 with its byte order mark, UTF-8 with or without one,
/// lines that end in LF, CRLF or CR. Refused, with the place: a NUL byte, any other encoding, a
/// line past the limit. Memory: one line, and a block of the file. Move-only.
///
///     Attempt<TextInput> input = TextInput::open(path);
///     if (!input) return input.error();
///     while (true) {
///       const auto line = input->next();
///       if (!line) return line.error();
///       if (!*line) break;
///       if (!fits(**line)) return input->refusal("must be ..., found ...");
///     }
class TextInput {
 public:
  /// The file at `path`, or standard input for "-". Errors: as ByteInput.
  [[nodiscard]] static Attempt<TextInput> open(const std::string& path);
  /// `text` as if it were a file without a name.
  [[nodiscard]] static Attempt<TextInput> of(std::string text);

  TextInput(TextInput&&) noexcept;
  TextInput& operator=(TextInput&&) noexcept;
  ~TextInput();

  /// The next line without its end, nullopt behind the last one; valid until the next call. An
  /// empty file has no line. Errors: complete, as `refusal` makes them.
  [[nodiscard]] Attempt<std::optional<std::string_view>> next();

  /// The line that `next` is going to return: to find out what a file is.
  [[nodiscard]] Attempt<std::optional<std::string_view>> peek();

  /// All that `next` has not returned, its lines ended by LF alone, with kLinePadding reserved
  /// behind it: for formats that are not made of lines. The lines count as returned.
  [[nodiscard]] Attempt<std::string> rest();

  /// The number of the line returned last, from 1; 0 before the first.
  [[nodiscard]] std::uint64_t line_number() const;

  /// `what` is wrong in the line returned last: "run.jsonl: line 7: what", or for a text without a
  /// name "line 7: what". With a column, counted from 1: "line 7, column 3: what".
  [[nodiscard]] Refusal refusal(std::string_view what, std::size_t column = 0) const;
  /// The same for another line.
  [[nodiscard]] Refusal refusal_at(std::uint64_t line, std::string_view what) const;
  /// The same for the file as a whole: "run.jsonl: what".
  [[nodiscard]] Refusal refusal_of_file(std::string_view what) const;

 private:
  class Impl;
  [[nodiscard]] static Attempt<TextInput> begun(ByteInput bytes);
  explicit TextInput(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// All of the file at `path` as TextInput::rest gives it.
[[nodiscard]] Attempt<std::string> read_text(const std::string& path);

}  // namespace causalcheck
