#include "harness/support/files/text_input.h"

#include <fmt/format.h>
#include <iconv.h>
#include <simdjson.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <stdexcept>
#include <utility>

#include "checker/visible.h"

namespace causalcheck {
namespace {

using namespace std::string_view_literals;

static_assert(kLinePadding >= simdjson::SIMDJSON_PADDING);

constexpr std::size_t kTextBlock = std::size_t{1} << 18U;
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

/// UTF-16 to UTF-8, piece by piece.
class FromUtf16 {
 public:
  explicit FromUtf16(const char* order) : state_(::iconv_open("UTF-8", order)) {
    if (state_ == reinterpret_cast<iconv_t>(-1)) {  // iconv's own way to say no
      throw std::runtime_error("the C library cannot convert UTF-16");
    }
  }
  FromUtf16(const FromUtf16&) = delete;
  FromUtf16& operator=(const FromUtf16&) = delete;
  ~FromUtf16() { ::iconv_close(state_); }

  /// Takes from the front of `given` what is whole and appends it; false at half a character that
  /// is followed by something else.
  bool convert(std::string& given, std::string& text) {
    std::string converted(given.size() * 2 + 4, '\0');  // two bytes become three at most
    char* from = given.data();
    std::size_t left = given.size();
    char* to = converted.data();
    std::size_t room = converted.size();
    const bool whole = ::iconv(state_, &from, &left, &to, &room) != static_cast<std::size_t>(-1);
    const bool fits = whole || errno == EINVAL;  // EINVAL: ends inside a character
    text.append(converted.data(), converted.size() - room);
    given.erase(0, given.size() - left);
    return fits;
  }

 private:
  iconv_t state_;
};

/// How many bytes at the end of `text` are the beginning of a character.
std::size_t begun_at_end(std::string_view text) {
  for (std::size_t back = 1; back <= std::min<std::size_t>(3, text.size()); ++back) {
    const auto byte = static_cast<unsigned char>(text[text.size() - back]);
    if (byte < 0x80) return 0;
    if (byte >= 0xC0) return (byte >= 0xF0 ? 4U : byte >= 0xE0 ? 3U : 2U) > back ? back : 0;
  }
  return 0;
}

std::size_t characters_in(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) >> 6U != 2; }));
}

}  // namespace

class TextInput::Impl {
 public:
  explicit Impl(ByteInput bytes) : bytes_(std::move(bytes)) {
    text_.reserve(kTextBlock + kLinePadding);
  }

  /// Finds out how the text is encoded.
  Attempt<void> begin() {
    constexpr std::size_t kMarkBytes = 4;
    while (text_.size() < kMarkBytes) {
      const auto count = read_bytes(text_);
      if (!count) return count.error();
      if (*count == 0) break;
    }
    if (text_.starts_with("\xFF\xFE\0\0"sv) || text_.starts_with("\0\0\xFE\xFF"sv)) {
      return refusal_of_file("is UTF-32: save it as UTF-8");
    }
    const bool little = text_.starts_with("\xFF\xFE");
    if (little || text_.starts_with("\xFE\xFF")) {
      from_utf16_ = std::make_unique<FromUtf16>(little ? "UTF-16LE" : "UTF-16BE");
      raw_ = text_.substr(2);
      text_.clear();
      convert();
    } else if (text_.starts_with(kByteOrderMark)) {
      begin_ = searched_ = checked_ = kByteOrderMark.size();
    }
    // CR alone ends the lines of a file that has no other line end.
    const std::size_t first = text_.find('\r');
    cr_ends_lines_ =
        first != std::string::npos && first + 1 < text_.size() && !text_.contains('\n');
    check(begin_);
    return {};
  }

  Attempt<std::optional<std::string_view>> next() {
    if (peeked_) return std::exchange(peeked_, std::nullopt);
    while (true) {
      const std::string_view open = std::string_view(text_).substr(searched_);
      if (const std::size_t length = open.find('\n'); length != open.npos) {
        return line(searched_ + length, 1);
      }
      searched_ = text_.size();
      if (bad_at_ || (at_end_ && begin_ < text_.size())) return line(text_.size(), 0);
      if (at_end_) return std::optional<std::string_view>();
      if (text_.size() - begin_ > kLineBytesMax) {
        return refusal_at(number_ + 1, 0, fmt::format("is longer than {} bytes", kLineBytesMax));
      }
      if (const auto filled = fill(); !filled) return filled.error();
    }
  }

  Attempt<std::optional<std::string_view>> peek() {
    if (!peeked_) {
      const auto line = next();
      if (!line) return line.error();
      peeked_ = *line;
    }
    return peeked_;
  }

  Attempt<std::string> rest() {
    std::string text;
    while (true) {
      const auto line = next();
      if (!line) return line.error();
      if (!*line) break;
      text += **line;
      if (line_ended_) text += '\n';
    }
    Attempt<std::string> whole = std::move(text);
    whole->reserve(whole->size() + kLinePadding);
    return whole;
  }

  [[nodiscard]] std::uint64_t line_number() const { return peeked_ ? number_ - 1 : number_; }

  [[nodiscard]] Refusal refusal_at(std::uint64_t line, std::size_t column,
                                   std::string_view what) const {
    const std::string& name = bytes_.name();
    return Refusal::because(fmt::format("{}{}line {}{}: {}", name, name.empty() ? "" : ": ", line,
                                        column == 0 ? "" : fmt::format(", column {}", column),
                                        what));
  }
  [[nodiscard]] Refusal refusal_of_file(std::string_view what) const {
    const std::string& name = bytes_.name();
    return Refusal::because(name.empty() ? std::string(what) : fmt::format("{}: {}", name, what));
  }

 private:
  /// The line from `begin_` to `end`, behind which `feed` bytes end it.
  Attempt<std::optional<std::string_view>> line(std::size_t end, std::size_t feed) {
    std::string_view found = std::string_view(text_).substr(begin_, end - begin_);
    if (bad_at_ && *bad_at_ <= end) return bad_character();
    if (found.ends_with('\r')) found.remove_suffix(1);
    begin_ = searched_ = end + feed;
    line_ended_ = feed > 0;
    ++number_;
    return std::optional(found);
  }

  Refusal bad_character() const {
    const std::string_view before =
        std::string_view(text_).substr(begin_, *bad_at_ - std::min(begin_, *bad_at_));
    const std::size_t column = characters_in(before) + 1;
    const auto at = [&](std::string_view what) { return refusal_at(number_ + 1, column, what); };
    if (*bad_at_ == text_.size()) {
      return at("half a character of UTF-16: is the file whole? Save it as UTF-8");
    }
    if (text_[*bad_at_] == '\0') {
      const bool wide = number_ == 0 && column <= 2;
      return at(wide ? "holds a NUL byte, as UTF-16 does: save it as UTF-8" : "holds a NUL byte");
    }
    return at(fmt::format(
        "the byte 0x{:02X} is not valid UTF-8: save the file as UTF-8 if it is in another encoding "
        "(Windows-1252, Latin-1)",
        static_cast<unsigned char>(text_[*bad_at_])));
  }

  /// Appends what the file has next.
  Attempt<std::size_t> read_bytes(std::string& to) {
    const std::size_t had = to.size();
    to.reserve(had + kTextBlock + kLinePadding);
    to.resize(had + kTextBlock);
    const auto count = bytes_.read(to.data() + had, kTextBlock);
    to.resize(had + (count ? *count : 0));
    return count;
  }

  Attempt<void> fill() {
    text_.erase(0, begin_);
    checked_ -= begin_;
    searched_ -= begin_;
    begin_ = 0;
    const std::size_t had = text_.size();
    const auto count = read_bytes(from_utf16_ ? raw_ : text_);
    if (!count) return count.error();
    at_end_ = *count == 0;
    if (from_utf16_) convert();
    check(had);
    return {};
  }

  void convert() {
    const bool fits = from_utf16_->convert(raw_, text_);
    if (!fits || (at_end_ && !raw_.empty())) bad_at_ = text_.size();
  }

  /// Looks at what came in behind `had`.
  void check(std::size_t had) {
    if (cr_ends_lines_) {
      std::replace(text_.begin() + static_cast<std::ptrdiff_t>(had), text_.end(), '\r', '\n');
    }
    if (bad_at_) return;
    const std::string_view fresh = std::string_view(text_).substr(checked_);
    const std::size_t whole = fresh.size() - (at_end_ ? 0 : begun_at_end(fresh));
    const bool has_nul = std::memchr(fresh.data(), '\0', whole) != nullptr;
    if (!has_nul && simdjson::validate_utf8(fresh.data(), whole)) {
      checked_ += whole;
      return;
    }
    std::size_t at = checked_;
    while (text_[at] != '\0') {
      const std::size_t length = utf8_length(std::string_view(text_).substr(at));
      if (length == 0) break;
      at += length;
    }
    bad_at_ = at;
  }

  ByteInput bytes_;
  std::unique_ptr<FromUtf16> from_utf16_{};
  std::string raw_{};         // UTF-16 that is not yet converted
  std::string text_{};        // what is converted and not yet given away, and the line given last
  std::size_t begin_ = 0;     // of the next line
  std::size_t searched_ = 0;  // there is no line end before it
  std::size_t checked_ = 0;   // the text before it is known to be UTF-8
  std::optional<std::size_t> bad_at_{};
  bool at_end_ = false;
  bool cr_ends_lines_ = false;
  bool line_ended_ = false;  // the last line did
  std::uint64_t number_ = 0;
  std::optional<std::string_view> peeked_{};
};

TextInput::TextInput(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TextInput::TextInput(TextInput&&) noexcept = default;
TextInput& TextInput::operator=(TextInput&&) noexcept = default;
TextInput::~TextInput() = default;

Attempt<TextInput> TextInput::open(const std::string& path) {
  auto bytes = ByteInput::open(path);
  if (!bytes) return bytes.error();
  return begun(*std::move(bytes));
}

Attempt<TextInput> TextInput::of(std::string text) {
  auto bytes = ByteInput::of(std::move(text));
  if (!bytes) return bytes.error();
  return begun(*std::move(bytes));
}

Attempt<TextInput> TextInput::begun(ByteInput bytes) {
  auto impl = std::make_unique<Impl>(std::move(bytes));
  if (const auto begun = impl->begin(); !begun) return begun.error();
  return TextInput(std::move(impl));
}

Attempt<std::optional<std::string_view>> TextInput::next() { return impl_->next(); }
Attempt<std::optional<std::string_view>> TextInput::peek() { return impl_->peek(); }
Attempt<std::string> TextInput::rest() { return impl_->rest(); }
std::uint64_t TextInput::line_number() const { return impl_->line_number(); }

Refusal TextInput::refusal(std::string_view what, std::size_t column) const {
  return impl_->refusal_at(line_number(), column, what);
}
Refusal TextInput::refusal_at(std::uint64_t line, std::string_view what) const {
  return impl_->refusal_at(line, 0, what);
}
Refusal TextInput::refusal_of_file(std::string_view what) const {
  return impl_->refusal_of_file(what);
}

Attempt<std::string> read_text(const std::string& path) {
  auto input = TextInput::open(path);
  if (!input) return input.error();
  return input->rest();
}

}  // namespace causalcheck
