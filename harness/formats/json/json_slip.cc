#include "harness/formats/json/json_slip.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/formats/json/json_text.h"

namespace causalcheck {
namespace {

using Json = nlohmann::json;

/// Takes nothing from the text but the place at which it stops being JSON, and what is open there.
class SlipFinder final : public Json::json_sax_t {
 public:
  bool null() override { return value(); }
  bool boolean(bool) override { return value(); }
  bool number_integer(number_integer_t) override { return value(); }
  bool number_unsigned(number_unsigned_t) override { return value(); }
  bool number_float(number_float_t, const string_t&) override { return value(); }
  bool string(string_t&) override { return value(); }
  bool binary(binary_t&) override { return value(); }
  bool start_object(std::size_t) override { return opened('{'); }
  bool start_array(std::size_t) override { return opened('['); }
  bool end_object() override { return closed(); }
  bool end_array() override { return closed(); }
  bool key(string_t&) override {
    behind_name = true;
    return true;
  }
  bool parse_error(std::size_t position, const std::string& /*last_token*/,
                   const nlohmann::detail::exception& /*why*/) override {
    read = position;
    return false;
  }

  std::size_t read = 0;      // so many bytes, the wrong one with them
  std::string open{};        // the brackets that are not closed
  bool behind_name = false;  // the last thing read was the name of a member
  bool any = false;          // a value, or the beginning of one, was read

 private:
  bool value() {
    behind_name = false;
    return any = true;
  }
  bool opened(char bracket) {
    open += bracket;
    return value();
  }
  bool closed() {
    open.pop_back();
    return true;
  }
};

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '-' || c == '+' || c == '.' || c == '$';
}

bool is_json_space(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

/// What stands at the front of `text`: a word, or one character.
std::string found(std::string_view text) {
  const auto end = std::find_if_not(text.begin(), text.end(), is_word_character);
  const auto length = static_cast<std::size_t>(end - text.begin());
  if (length > 0) return shown(text.substr(0, length));
  std::size_t bytes = 1;
  while (bytes < text.size() && static_cast<unsigned char>(text[bytes]) >> 6U == 2) ++bytes;
  return shown(text.substr(0, bytes));
}

/// Where the string begins in which `text` ends, if it ends in one.
std::optional<std::size_t> open_string(std::string_view text) {
  std::optional<std::size_t> begin;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') begin = begin ? std::nullopt : std::optional(i);
    if (begin && text[i] == '\\') ++i;
  }
  return begin;
}

std::string slip_in_string(std::string_view text, std::size_t at) {
  if (at >= text.size()) return "a string is not closed";
  if (text[at] == '\n' || text[at] == '\r') return "a string is not closed on its line";
  if (static_cast<unsigned char>(text[at]) < 0x20) {
    return "a control character in a string must be escaped";
  }
  return "a string holds an escape that means nothing";
}

/// A word where a value or a name must stand.
std::string wrong_word(const std::string& word) {
  std::string plain;
  for (const char c : word) plain += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (plain == "true" || plain == "false") return "found " + word + ", which JSON writes " + plain;
  if (plain == "none" || plain == "nil" || plain == "undefined") {
    return "found " + word + ", which JSON writes null";
  }
  const std::string sign_less = plain.substr(plain.find_first_not_of("+-") == 1 ? 1 : 0);
  if (sign_less == "nan" || sign_less == "inf" || sign_less == "infinity") {
    return "found " + word + ", a number that JSON does not have";
  }
  const bool is_number = plain.find_first_of("0123456789") < 2 && !plain.empty();
  if (is_number) return "found " + word + ", which is not a JSON number";
  return "found " + word + ", and names and strings need double quotes";
}

/// Why JSON ends at `at`, where something else begins than it must.
std::string slip_at(std::string_view text, std::size_t at, const SlipFinder& finder) {
  const std::string_view rest = text.substr(at);
  std::string_view before = text.substr(0, at);
  while (!before.empty() && is_json_space(before.back())) before.remove_suffix(1);
  const char last = before.empty() ? '\0' : before.back();
  const char open = finder.open.empty() ? '\0' : finder.open.back();
  if (rest.empty()) {
    if (open == '\0') return "there is nothing";
    return fmt::format("it ends too early: a {} is not closed", open);
  }
  const char next = rest.front();
  const bool closes = next == '}' || next == ']';
  if (next == '#' || rest.starts_with("//") || rest.starts_with("/*")) {
    return "a comment, which JSON does not have";
  }
  for (const std::string_view quote : {"'", "\u2018", "\u2019", "\u201C", "\u201D", "`"}) {
    if (rest.starts_with(quote)) {
      return fmt::format("found {}, and JSON has straight double quotes", quote);
    }
  }
  if (open == '\0' && finder.any) return "something follows its end: " + found(rest);
  if (last == ',' && (closes || next == ',')) return fmt::format("an extra comma before {}", next);
  if (next == ',' && (last == '{' || last == '[')) {
    return fmt::format("an extra comma after {}", last);
  }
  if (last == ':' && (closes || next == ',')) return fmt::format("no value before {}", next);
  if (finder.behind_name && last == '"') {
    return fmt::format("found {} where a colon was expected", found(rest));
  }
  if (last == '{' || last == '\0' || last == '[' || last == ':' || last == ',') {
    return is_word_character(next) ? wrong_word(found(rest)) : "found " + found(rest);
  }
  if (!closes && next != ';' && next != '=' && next != ':') {
    return fmt::format("a comma is missing before {}", found(rest));
  }
  return fmt::format("found {} where a comma or {} was expected", found(rest),
                     open == '{' ? '}' : ']');
}

JsonSlip placed(std::string_view text, std::size_t at, std::string what) {
  const std::string_view before = text.substr(0, std::min(at, text.size()));
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const std::size_t feed = before.rfind('\n');
  const std::string_view in_line = feed == before.npos ? before : before.substr(feed + 1);
  const auto column = std::count_if(in_line.begin(), in_line.end(), [](char c) {
    return static_cast<unsigned char>(c) >> 6U != 2;
  });
  return {static_cast<std::size_t>(line), static_cast<std::size_t>(column) + 1, std::move(what),
          at >= text.size()};
}

}  // namespace

std::optional<JsonSlip> find_json_slip(std::string_view text) {
  SlipFinder finder;
  if (Json::sax_parse(text, &finder)) return std::nullopt;
  // The wrong byte, or the end.
  std::size_t at = std::min(finder.read == 0 ? 0 : finder.read - 1, text.size());
  if (const auto string = open_string(text.substr(0, at))) {
    const bool is_closed = at < text.size() && text[at] == '"';
    if (!is_closed || !Json::accept(text.substr(*string, at + 1 - *string))) {
      return placed(text, at, slip_in_string(text, at));
    }
    return placed(text, *string, slip_at(text, *string, finder));
  }
  // Back to where the word begins that is wrong, be it only at its end: `nul}`, `1.]`.
  std::size_t begin = at;
  while (begin > 0 && is_word_character(text[begin - 1])) --begin;
  const bool inside = at < text.size() && is_word_character(text[at]);
  if (inside || (begin < at && !Json::accept(text.substr(begin, at - begin)))) at = begin;
  while (at < text.size() && is_json_space(text[at])) ++at;
  return placed(text, at, slip_at(text, at, finder));
}

}  // namespace causalcheck
