#include "harness/formats/history/log_marks.h"

#include <algorithm>
#include <array>
#include <utility>

#include "harness/support/text/slips.h"

namespace causalcheck {
namespace {

constexpr std::array<MarkKind, 3> kMarkKinds{MarkKind::kSend, MarkKind::kReceive, MarkKind::kWrite};

/// Other forms and short forms, further from the word than a slip.
constexpr std::pair<std::string_view, MarkKind> kForms[] = {
    {"sent", MarkKind::kSend},        {"sending", MarkKind::kSend},
    {"recv", MarkKind::kReceive},     {"rcv", MarkKind::kReceive},
    {"recvd", MarkKind::kReceive},    {"received", MarkKind::kReceive},
    {"receives", MarkKind::kReceive}, {"receiving", MarkKind::kReceive},
    {"wrote", MarkKind::kWrite},      {"written", MarkKind::kWrite},
    {"writing", MarkKind::kWrite},
};

/// Words of their own that are near to one.
constexpr std::string_view kNoMarks[] = {"bend", "end",  "lend",  "mend", "relieve", "sand",
                                         "seed", "site", "spend", "tend", "trite",   "white"};

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

std::string lower(std::string_view word) {
  std::string text;
  for (const char c : word) text += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

/// Whether a mark may begin behind `before`: not in the middle of a word or an address.
bool may_begin_behind(char before) {
  return !is_letter(before) && !is_digit(before) && before != '_' && before != '/' &&
         before != '&' && before != '#' && static_cast<unsigned char>(before) < 0x80;
}

std::size_t count(std::string_view text, char c) {
  return static_cast<std::size_t>(std::count(text.begin(), text.end(), c));
}

/// `name` without the punctuation of the sentence around it: "price)." is price, and "f(x)" itself.
std::string_view without_punctuation(std::string_view name) {
  constexpr std::pair<char, char> kBrackets[] = {{'(', ')'}, {'[', ']'}, {'{', '}'}, {'<', '>'}};
  while (!name.empty()) {
    const char last = name.back();
    const bool ends_sentence = std::string_view(".,;:!?").contains(last);
    const bool ends_quote =
        (last == '"' || last == '\'' || last == '`') && count(name, last) % 2 != 0;
    const bool ends_bracket =
        std::any_of(std::begin(kBrackets), std::end(kBrackets), [&](const auto& pair) {
          return last == pair.second && count(name, last) > count(name, pair.first);
        });
    if (!ends_sentence && !ends_quote && !ends_bracket) break;
    name.remove_suffix(1);
  }
  return name;
}

/// The name that `text` begins with: up to a blank or the next mark, or what its quotes hold.
std::string_view name_at(std::string_view text) {
  if (!text.empty() && (text.front() == '"' || text.front() == '\'' || text.front() == '`')) {
    const std::size_t end = text.find(text.front(), 1);
    if (end != text.npos) return text.substr(1, end - 1);
  }
  std::size_t end = 0;
  while (end < text.size() && !is_blank(text[end]) &&
         !(text[end] == '#' && end > 0 && may_begin_behind(text[end - 1]))) {
    ++end;
  }
  return without_punctuation(text.substr(0, end));
}

}  // namespace

std::string_view to_string(MarkKind kind) {
  switch (kind) {
    case MarkKind::kSend:
      return "send";
    case MarkKind::kReceive:
      return "receive";
    case MarkKind::kWrite:
      return "write";
  }
  return "";
}

std::optional<MarkKind> nearest_mark(std::string_view given) {
  const std::string word = lower(given);
  for (const auto& [form, kind] : kForms) {
    if (word == form) return kind;
  }
  if (std::ranges::contains(kNoMarks, word)) {
    return std::nullopt;
  }
  for (const MarkKind kind : kMarkKinds) {
    const std::string_view known = to_string(kind);
    if (slips(word, known) <= (known.size() < 6 ? 1U : 2U)) return kind;
  }
  return std::nullopt;
}

std::vector<LogMark> marks_in(std::string_view text) {
  std::vector<LogMark> marks;
  std::size_t next = 0;
  for (std::size_t at = text.find('#'); at != text.npos; at = text.find('#', next)) {
    next = at + 1;
    if (at > 0 && !may_begin_behind(text[at - 1])) continue;
    std::size_t end = at + 1;
    while (end < text.size() && (is_letter(text[end]) || text[end] == '_' || text[end] == '-'))
      ++end;
    const std::string_view word = text.substr(at + 1, end - at - 1);
    while (end < text.size() && is_blank(text[end])) ++end;
    if (word.empty() || end == text.size() || (text[end] != '=' && text[end] != ':')) continue;
    const bool is_colon = text[end] == ':';
    ++end;
    while (end < text.size() && is_blank(text[end])) ++end;
    const std::string_view name = name_at(text.substr(end));
    const std::string plain = lower(word);
    const auto known = std::find_if(kMarkKinds.begin(), kMarkKinds.end(),
                                    [&](MarkKind kind) { return to_string(kind) == plain; });
    const std::optional<MarkKind> kind = known != kMarkKinds.end() ? *known : nearest_mark(word);
    if (!kind) continue;
    next = std::max(end + name.size(), next);
    marks.push_back({*kind, name, text.substr(at, end + name.size() - at),
                     known == kMarkKinds.end() || is_colon});
  }
  return marks;
}

}  // namespace causalcheck
