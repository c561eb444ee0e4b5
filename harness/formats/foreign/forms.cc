#include "harness/formats/foreign/forms.h"

#include <algorithm>
#include <array>

namespace causalcheck::foreign {
namespace {

constexpr std::array<bool, 256> table_of(std::string_view characters) {
  std::array<bool, 256> table{};
  for (const char c : characters) table[static_cast<unsigned char>(c)] = true;
  return table;
}

constexpr std::array<bool, 256> kSpace = table_of(" \t\r\n\f\v,");
constexpr std::array<bool, 256> kEndsWord = table_of(" \t\r\n\f\v,()[]{}\";");

bool is(const std::array<bool, 256>& table, char c) { return table[static_cast<unsigned char>(c)]; }

constexpr std::string_view kNotClosed =
    "the text ends before a bracket is closed; is the file complete?";

char closing(char open) { return open == '(' ? ')' : open == '[' ? ']' : '}'; }

void append_utf8(std::string& out, std::uint32_t code) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  const int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  constexpr std::array<std::uint32_t, 4> kLead{0, 0xC0, 0xE0, 0xF0};
  out += static_cast<char>(kLead[static_cast<std::size_t>(more)] | (code >> (6 * more)));
  for (int left = more - 1; left >= 0; --left) {
    out += static_cast<char>(0x80 | ((code >> (6 * left)) & 0x3F));
  }
}

/// The four hex digits at `at` as a number; 0 when they are none.
std::uint32_t hex4(std::string_view text, std::size_t at) {
  std::uint32_t code = 0;
  if (at + 4 > text.size()) return 0;
  for (const char c : text.substr(at, 4)) {
    const char lower = static_cast<char>(c | 0x20);
    const bool digit = c >= '0' && c <= '9';
    if (!digit && (lower < 'a' || lower > 'f')) return 0;
    code = code * 16 + static_cast<std::uint32_t>(digit ? c - '0' : lower - 'a' + 10);
  }
  return code;
}

/// A whole number without the signs of its type: 7N, +7 and 7.0 are 7. Anything else is as it was.
std::string_view plain_number(std::string_view word) {
  std::string_view number = word;
  if (number.front() == '+') number.remove_prefix(1);
  if (number.ends_with('N') || number.ends_with('M')) number.remove_suffix(1);
  const std::size_t point = number.find('.');
  if (point != std::string_view::npos && point + 1 < number.size() &&
      number.find_first_not_of('0', point + 1) == std::string_view::npos) {
    number = number.substr(0, point);
  }
  const std::size_t digits = number.starts_with('-') ? 1 : 0;
  const bool is_number = number.size() > digits &&
                         std::all_of(number.begin() + static_cast<std::ptrdiff_t>(digits),
                                     number.end(), [](char c) { return c >= '0' && c <= '9'; });
  return is_number ? number : word;
}

}  // namespace

const Form* member(const std::vector<Form>& forms, std::size_t map, std::string_view key) {
  if (forms[map].kind != Form::Kind::kMap) return nullptr;
  for (std::size_t at = map + 1; at < forms[map].next;) {
    const Form& value = forms[forms[at].next];
    if (forms[at].text == key) return &value;
    at = value.next;
  }
  return nullptr;
}

std::string text_of(const std::vector<Form>& forms, std::size_t at) {
  const Form& form = forms[at];
  if (form.is_atom()) return std::string(form.text);
  if (form.kind == Form::Kind::kNil) return "nil";
  std::string text(form.is_list() ? "[" : "{");
  for (std::size_t inside = at + 1; inside < form.next; inside = forms[inside].next) {
    if (text.size() > 1) text += ' ';
    text += text_of(forms, inside);
  }
  return text + (form.is_list() ? ']' : '}');
}

bool FormReader::fail(std::string_view problem) {
  if (problem_.empty()) {
    problem_ = problem;
    value_at_ = std::min(at_, text_.size());
  }
  return false;
}

std::size_t FormReader::line() {
  if (value_at_ > lines_until_) {
    const std::string_view passed = text_.substr(lines_until_, value_at_ - lines_until_);
    line_ += static_cast<std::size_t>(std::count(passed.begin(), passed.end(), '\n'));
    lines_until_ = value_at_;
  }
  return line_;
}

void FormReader::skip_space() {
  while (at_ < text_.size()) {
    if (is(kSpace, text_[at_])) {
      ++at_;
    } else if (text_[at_] == ';') {
      at_ = std::min(text_.find('\n', at_), text_.size());
    } else if (text_[at_] == '#' && text_.substr(at_, 2) == "#_") {
      at_ += 2;
      if (!skip_value()) return;
    } else {
      return;
    }
  }
}

bool FormReader::skip_value() {
  const std::size_t kept = forms_.size();
  if (!read_value()) return false;
  forms_.resize(kept);
  return true;
}

bool FormReader::at_end() {
  skip_space();
  return at_ >= text_.size();
}

void FormReader::skip_colon() {
  // JSON has a colon behind a key. A keyword loses its own, which changes nothing.
  if (!entered_.empty() && entered_.back() == '}' && comes(':')) ++at_;
}

bool FormReader::enter() {
  skip_colon();
  if (at_end() || (text_[at_] != '[' && text_[at_] != '(' && text_[at_] != '{')) return false;
  entered_ += closing(text_[at_++]);
  return true;
}

bool FormReader::next() {
  forms_.clear();
  unescaped_.clear();
  source_ = {};
  if (has_problem()) return false;
  if (at_end()) {
    if (entered_.empty()) return false;
    return fail(kNotClosed);
  }
  value_at_ = at_;
  if (!entered_.empty() && text_[at_] == entered_.back()) {
    entered_.pop_back();
    ++at_;
    return false;
  }
  skip_colon();
  if (!read_value() || has_problem()) return false;
  source_ = text_.substr(value_at_, at_ - value_at_);
  return true;
}

bool FormReader::finish() {
  while (!entered_.empty() && !has_problem()) next();
  if (has_problem() || at_end()) return !has_problem();
  value_at_ = at_;
  return fail("something follows the end of the history");
}

void FormReader::add_atom(Form::Kind kind, std::string_view text) {
  forms_.push_back({kind, static_cast<std::uint32_t>(forms_.size() + 1), text});
}

bool FormReader::read_value() {
  if (depth_ >= kDepthMax) return fail("brackets are nested more than 64 deep");
  ++depth_;
  const bool read = read_value_here();
  --depth_;
  return read;
}

bool FormReader::read_value_here() {
  if (at_end()) return fail("the text ends where a value should be; is the file complete?");
  const char c = text_[at_];
  switch (c) {
    case '"':
      return read_string();
    case '[':
    case '(':
      return read_collection(Form::Kind::kList);
    case '{':
      return read_collection(Form::Kind::kMap);
    case ')':
    case ']':
    case '}':
      return fail("a bracket is closed that was not open");
    case '^':
    case '#': {
      const char behind = at_ + 1 < text_.size() ? text_[at_ + 1] : ' ';
      if (c == '#' && behind == '#') return read_word();  // ##NaN
      ++at_;
      if (c == '#' && behind == '{') return read_collection(Form::Kind::kSet);
      // A tag or metadata, and then the value.
      return skip_value() && read_value();
    }
    default:
      return read_word();
  }
}

bool FormReader::read_collection(Form::Kind kind) {
  const std::size_t index = forms_.size();
  const char close = closing(text_[at_++]);
  forms_.push_back({kind, 0, {}});
  for (bool is_key = kind == Form::Kind::kMap;; is_key = !is_key && kind == Form::Kind::kMap) {
    if (at_end()) return fail(kNotClosed);
    if (text_[at_] == close) {
      if (kind == Form::Kind::kMap && !is_key) return fail("a map has a key without a value");
      break;
    }
    const std::size_t before = forms_.size();
    if (!read_value()) return false;
    if (!is_key || forms_[before].kind != Form::Kind::kText) continue;
    // JSON has a colon behind a key. A keyword there loses its own, which changes nothing.
    skip_space();
    if (at_ < text_.size() && text_[at_] == ':') ++at_;
  }
  ++at_;
  forms_[index].next = static_cast<std::uint32_t>(forms_.size());
  return true;
}

bool FormReader::read_string() {
  const std::size_t begin = ++at_;
  bool escaped = false;
  for (;; ++at_) {
    at_ = text_.find_first_of("\"\\", at_);
    if (at_ == std::string_view::npos) {
      at_ = begin;
      return fail("a string is not closed; is the file complete?");
    }
    if (text_[at_] == '"') break;
    escaped = true;
    ++at_;
  }
  const std::string_view raw = text_.substr(begin, at_++ - begin);
  add_atom(Form::Kind::kText, escaped ? unescaped(raw) : raw);
  return true;
}

std::string_view FormReader::unescaped(std::string_view raw) {
  std::string& out = unescaped_.emplace_back();
  for (std::size_t at = 0; at < raw.size(); ++at) {
    if (raw[at] != '\\' || at + 1 == raw.size()) {
      out += raw[at];
      continue;
    }
    constexpr std::string_view kNames = "ntrbf";
    constexpr std::string_view kMeant = "\n\t\r\b\f";
    const char name = raw[++at];
    if (name != 'u') {
      const std::size_t known = kNames.find(name);
      out += known == std::string_view::npos ? name : kMeant[known];
      continue;
    }
    std::uint32_t code = hex4(raw, at + 1);
    at = std::min(at + 4, raw.size() - 1);
    // Two halves make one character beyond the first 65536.
    if (code >= 0xD800 && code < 0xDC00 && raw.substr(at + 1, 2) == "\\u") {
      const std::uint32_t low = hex4(raw, at + 3);
      if (low >= 0xDC00 && low < 0xE000) {
        code = 0x10000 + ((code - 0xD800) << 10U) + (low - 0xDC00);
        at += 6;
      }
    }
    append_utf8(out, code >= 0xD800 && code < 0xE000 ? 0xFFFD : code);
  }
  return out;
}

bool FormReader::read_word() {
  const std::size_t begin = at_;
  if (text_[at_] == '\\') at_ += 2;  // a character, which may be a bracket
  while (at_ < text_.size() && !is(kEndsWord, text_[at_])) ++at_;
  at_ = std::min(at_, text_.size());
  std::string_view word = text_.substr(begin, at_ - begin);
  if (word.front() == ':') word.remove_prefix(1);
  const char last = word.empty() ? ' ' : word.back();
  if (last == '0' || last == 'N' || last == 'M' || (!word.empty() && word.front() == '+')) {
    word = plain_number(word);
  }
  const bool nothing = at_ - begin == word.size() && (word == "nil" || word == "null");
  add_atom(nothing ? Form::Kind::kNil : Form::Kind::kWord, nothing ? std::string_view() : word);
  return true;
}

}  // namespace causalcheck::foreign
