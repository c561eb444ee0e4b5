#include "checker/datum.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>

#include "checker/verdict.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kBriefTextBytes = 32;
constexpr std::size_t kBriefEndBytes = 6;
constexpr std::size_t kBriefItems = 6;
constexpr std::size_t kOrderedBytes = 6;  // a double holds so many exactly

const Datum& null_datum() {
  static const Datum kNull;
  return kNull;
}

/// Texts are in the order of these numbers, unless those are equal.
double order_of_text(std::string_view text) {
  std::int64_t order = 0;
  for (std::size_t i = 0; i < kOrderedBytes; ++i)
    order = 256 * order + (i < text.size() ? static_cast<unsigned char>(text[i]) : 0);
  return static_cast<double>(order);
}

std::size_t bytes_before_escape(std::string_view text) {
  const auto escapes = [](char c) {
    return static_cast<int>(c == '"') | static_cast<int>(c == '\\') |
           static_cast<int>(static_cast<unsigned char>(c) < 0x20);
  };
  // A loop of fixed length without a branch becomes vector instructions.
  constexpr std::size_t kBlock = 64;
  std::size_t plain = 0;
  for (; plain + kBlock <= text.size(); plain += kBlock) {
    std::uint8_t found = 0;
    for (std::size_t i = 0; i < kBlock; ++i)
      found |= static_cast<std::uint8_t>(escapes(text[plain + i]));
    if (found != 0) break;
  }
  while (plain < text.size() && escapes(text[plain]) == 0) ++plain;
  return plain;
}

void append_quoted(std::string_view text, std::string& out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  out += '"';
  while (!text.empty()) {
    const std::size_t plain = bytes_before_escape(text);
    out.append(text.substr(0, plain));
    if (plain == text.size()) break;
    const auto c = static_cast<unsigned char>(text[plain]);
    if (c >= 0x20 || c == '\n') {
      out += {'\\', c == '\n' ? 'n' : text[plain]};
    } else {
      out.append("\\u00") += {kDigits[c >> 4U], kDigits[c & 15U]};
    }
    text.remove_prefix(plain + 1);
  }
  out += '"';
}

void append_number_of(double number, std::string& out) {
  constexpr double kWholeMax = 1e15;
  std::array<char, 32> digits{};
  char* const first = digits.data();
  const bool is_whole = std::abs(number) < kWholeMax && number == std::trunc(number);
  const auto written =
      is_whole ? std::to_chars(first, first + digits.size(), static_cast<std::int64_t>(number))
               : std::to_chars(first, first + digits.size(), number);
  out.append(first, written.ptr);
}

/// A long text has its start, its end and a hash, so that different ones look different.
std::string brief_string(const std::string& text) {
  const std::string_view start = utf8_start(text, kBriefTextBytes);
  std::string literal;
  append_quoted(start, literal);
  if (start.size() == text.size()) return visible(literal);
  // The end has no blank, so that it adds no word to the fingerprint of an error that quotes it.
  const std::size_t end = std::max(
      {start.size(), utf8_start(text, text.size() - kBriefEndBytes).size(), text.rfind(' ') + 1});
  append_quoted(std::string_view(text).substr(end), literal += "...");
  return visible(literal) + " (#" + fingerprint({text}).substr(2) + ", " +
         std::to_string(text.size()) + " bytes)";
}

}  // namespace

Datum::Datum(std::string text)
    : kind_(Kind::kText), number_(order_of_text(text)), text_(std::move(text)) {
  constexpr std::size_t kCopiedBytesMax = 256;
  if (text_.size() <= kCopiedBytesMax) return;
  std::vector<Datum> holder(1);
  holder.front().text_.swap(text_);
  parts_ = std::make_shared<const std::vector<Datum>>(std::move(holder));
}

Datum::Datum(const char* text) : Datum(std::string(text)) {}

Datum Datum::of_boolean(bool value) {
  Datum made;
  made.kind_ = Kind::kBoolean;
  made.number_ = value ? 1 : 0;
  return made;
}

Datum Datum::of_number(double value) {
  Datum made;
  made.kind_ = Kind::kNumber;
  made.number_ = value;
  return made;
}

Datum Datum::of_list(std::vector<Datum> items) {
  Datum made;
  made.kind_ = Kind::kList;
  if (!items.empty()) made.parts_ = std::make_shared<const std::vector<Datum>>(std::move(items));
  return made;
}

Datum Datum::of_object(Members members) {
  const auto by_name = [](const auto& a, const auto& b) { return a.first < b.first; };
  if (!std::ranges::is_sorted(members, by_name)) std::ranges::stable_sort(members, by_name);
  std::vector<Datum> parts;
  parts.reserve(2 * members.size());
  for (auto& [name, value] : members) {
    parts.emplace_back(std::move(name));
    parts.push_back(std::move(value));
  }
  Datum made = of_list(std::move(parts));
  made.kind_ = Kind::kObject;
  return made;
}

const std::vector<Datum>& Datum::items() const {
  static const std::vector<Datum> kNone;
  return is_list() && parts_ != nullptr ? *parts_ : kNone;
}

const Datum& Datum::at(std::size_t index) const {
  const std::vector<Datum>& all = items();
  return index < all.size() ? all[index] : null_datum();
}

Datum::Members Datum::members() const {
  Members all;
  if (!is_object() || parts_ == nullptr) return all;
  all.reserve(parts_->size() / 2);
  for (std::size_t i = 0; i < parts_->size(); i += 2) {
    all.emplace_back((*parts_)[i].text(), (*parts_)[i + 1]);
  }
  return all;
}

const Datum& Datum::operator[](std::string_view name) const {
  if (!is_object() || parts_ == nullptr) return null_datum();
  for (auto part = parts_->begin(); part != parts_->end(); part += 2) {
    if (part->text() == name) return part[1];
  }
  return null_datum();
}

bool Datum::lists(std::string_view word) const {
  return std::ranges::any_of(
      items(), [word](const Datum& item) { return item.is_text() && item.text() == word; });
}

Datum Datum::with(std::string_view name, Datum value) const {
  const std::span<const Datum> old =
      is_object() && parts_ ? std::span(*parts_) : std::span<const Datum>();
  std::vector<Datum> parts;
  parts.reserve(old.size() + 2);
  std::size_t at = 0;
  while (at < old.size() && old[at].text() < name) at += 2;
  parts.insert(parts.end(), old.begin(), old.begin() + static_cast<std::ptrdiff_t>(at));
  while (at < old.size() && old[at].text() == name) at += 2;
  if (!value.is_null()) {
    parts.emplace_back(std::string(name));
    parts.push_back(std::move(value));
  }
  parts.insert(parts.end(), old.begin() + static_cast<std::ptrdiff_t>(at), old.end());
  Datum made = of_list(std::move(parts));
  made.kind_ = Kind::kObject;
  return made;
}

int Datum::compare(const Datum& other) const {
  if (kind_ != other.kind_) return kind_ < other.kind_ ? -1 : 1;
  if (number_ != other.number_) return number_ < other.number_ ? -1 : 1;
  if (is_text()) {
    const std::size_t size = text().size();
    const bool is_same =
        size <= kOrderedBytes ? size == other.text().size() : &text() == &other.text();
    return is_same ? 0 : text().compare(other.text());
  }
  if (parts_ == other.parts_) return 0;
  if (parts_ == nullptr || other.parts_ == nullptr) return parts_ == nullptr ? -1 : 1;
  for (std::size_t i = 0; i < std::min(parts_->size(), other.parts_->size()); ++i) {
    if (const int order = (*parts_)[i].compare((*other.parts_)[i]); order != 0) return order;
  }
  if (parts_->size() == other.parts_->size()) return 0;
  return parts_->size() < other.parts_->size() ? -1 : 1;
}

void Datum::append_json(std::string& out) const {
  if (is_text()) return append_quoted(text(), out);
  if (is_number()) return append_number_of(number_, out);
  if (!is_list() && !is_object()) {
    out += is_null() ? "null" : is_true() ? "true" : "false";
    return;
  }
  out += is_list() ? '[' : '{';
  for (std::size_t i = 0; parts_ != nullptr && i < parts_->size(); ++i) {
    if (i > 0) out += is_object() && i % 2 == 1 ? ':' : ',';
    (*parts_)[i].append_json(out);
  }
  out += is_list() ? ']' : '}';
}

std::string Datum::json() const {
  std::string out;
  append_json(out);
  return out;
}

std::string brief_text(const Datum& datum) {
  if (datum.is_text()) return brief_string(datum.text());
  if (datum["$bytes"].is_text()) return "bytes(" + brief_string(datum["$bytes"].text()) + ')';
  if (datum["$"].is_text()) return visible(datum["$"].text());
  if (!datum.is_list() && !datum.is_object()) return datum.json();
  std::vector<std::string> parts;
  for (const Datum& item : datum.items()) {
    if (parts.size() < kBriefItems) parts.push_back(brief_text(item));
  }
  const Datum::Members members = datum.members();
  for (const auto& [name, value] : members) {
    if (parts.size() < kBriefItems) parts.push_back(visible(name) + ": " + brief_text(value));
  }
  const std::size_t left_out = datum.items().size() + members.size() - parts.size();
  if (left_out > 0) parts.push_back("and " + std::to_string(left_out) + " more");
  std::string text(1, datum.is_list() ? '[' : '{');
  for (const std::string& part : parts) text.append(text.size() > 1 ? ", " : "").append(part);
  return text + (datum.is_list() ? ']' : '}');
}

bool has_long_text(const Datum& datum) {
  if (datum.is_text()) return datum.text().size() > kBriefTextBytes;
  if (datum["$"].is_text()) return false;
  std::vector<Datum> parts = datum.items();
  for (const auto& [name, value] : datum.members()) parts.push_back(value);
  parts.resize(std::min(parts.size(), kBriefItems));
  return std::ranges::any_of(parts, &has_long_text);
}

}  // namespace causalcheck
