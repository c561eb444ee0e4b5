#include "checker/datum.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <charconv>
#include <cmath>
#include <cstring>
#include <functional>
#include <new>

#include "checker/verdict.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kBriefTextBytes = 32;
constexpr std::size_t kBriefEndBytes = 6;
constexpr std::size_t kBriefItems = 6;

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

/// The first short texts that the process meets, which stay until it ends. A later one that finds
/// no room is counted like a long one. It takes no lock, so that it is safe after a fork and adds
/// no scheduling point.
class Datum::InternedTexts {
 public:
  /// What a std::string holds without an allocation.
  static constexpr std::size_t kBytesMax = 15;

  /// Null if `text` is too long, or there is no room.
  static const Text* find_or_add(std::uint64_t head, std::string_view text) {
    if (text.size() > kBytesMax) return nullptr;
    std::uint64_t last_bytes = 0;
    if (text.size() > kBytesInHead) std::memcpy(&last_bytes, &text[text.size() - 8], 8);
    for (auto slot = static_cast<std::uint16_t>((head * kMix + last_bytes) * kMix >> 48U);;
         ++slot) {
      std::uint16_t number = slots[slot].load(std::memory_order_acquire);
      if (number == 0) {
        const std::uint16_t added = add(head, text);
        if (added == 0) return nullptr;
        if (slots[slot].compare_exchange_strong(number, added)) number = added;
      }
      const Entry& entry = *std::launder(reinterpret_cast<const Entry*>(entries[number].bytes));
      if (entry.head == head && (text.size() <= kBytesInHead || entry.shared.text == text))
        return &entry.shared;
    }
  }

 private:
  struct Entry {
    std::uint64_t head = 0;
    Text shared{};
  };
  struct Room {
    alignas(Entry) std::byte bytes[sizeof(Entry)];
  };
  static constexpr std::uint64_t kMix = 0x9E37'79B9'7F4A'7C15;
  static constexpr std::size_t kSlots = std::size_t{1} << 16U;
  static constexpr std::size_t kEntries = kSlots / 2;  // so that searches stay short

  /// The number of the new entry, or 0.
  static std::uint16_t add(std::uint64_t head, std::string_view text) {
    if (used.load(std::memory_order_relaxed) >= kEntries) return 0;
    const std::size_t number = 1 + used.fetch_add(1, std::memory_order_relaxed);
    if (number >= kEntries) return 0;
    auto* const entry = new (entries[number].bytes) Entry{head};
    // A store's thread sanitizer would see a memcpy here, but not the atomic that publishes it.
    for (const char byte : text) entry->shared.text.push_back(byte);
    return static_cast<std::uint16_t>(number);
  }

  static inline std::array<std::atomic<std::uint16_t>, kSlots> slots{};  // the numbers of entries
  static inline std::array<Room, kEntries> entries{};
  static inline std::atomic<std::size_t> used{0};
};

Datum::Datum(std::string text)
    : head_(head_of(text)), body_{InternedTexts::find_or_add(head_, text)} {
  if (body_.shared != nullptr) return;
  body_.shared = new Text{{}, std::move(text)};
  head_ |= kIsCounted;
}

Datum Datum::of_text(std::string_view text) {
  const std::uint64_t head = head_of(text);
  if (const Text* const interned = InternedTexts::find_or_add(head, text))
    return {head, {interned}};
  return {head | kIsCounted, {new Text{{}, std::string(text)}}};
}

Datum Datum::of_parts(Kind kind, std::vector<Datum> parts) {
  assert(kind == Kind::kList || parts.size() % 2 == 0);
  if (parts.empty()) return {head_of(kind), Body{}};
  return {head_of(kind) | kHasMore | kIsCounted, {new Parts{{}, std::move(parts)}}};
}

Datum Datum::of_object(Members members) {
  const auto by_name = [](const auto& a, const auto& b) { return a.first < b.first; };
  if (!std::ranges::is_sorted(members, by_name)) std::ranges::stable_sort(members, by_name);
  std::vector<Datum> parts;
  parts.reserve(2 * members.size());
  for (auto& [name, value] : members) {
    parts.push_back(of_text(name));
    parts.push_back(std::move(value));
  }
  return of_names_and_values(std::move(parts));
}

void Datum::destroy() noexcept {
  if (is_text()) {
    delete static_cast<const Text*>(body_.shared);
  } else {
    delete static_cast<const Parts*>(body_.shared);
  }
}

const std::string& Datum::no_text() {
  static const std::string kNone;
  return kNone;
}

const std::vector<Datum>& Datum::no_items() {
  static const std::vector<Datum> kNone;
  return kNone;
}

const Datum& Datum::null() {
  static const Datum kNull;
  return kNull;
}

Datum::Members Datum::members() const {
  const std::span<const Datum> given = names_and_values();
  Members all;
  all.reserve(given.size() / 2);
  for (std::size_t i = 0; i < given.size(); i += 2) all.emplace_back(given[i].text(), given[i + 1]);
  return all;
}

const Datum& Datum::member(std::uint64_t head, std::string_view name) const {
  for (auto part = parts().begin(); part != parts().end(); part += 2) {
    if (part->order() == head && (name.size() <= kBytesInHead || part->text() == name))
      return part[1];
  }
  return null();
}

bool Datum::lists(std::string_view word) const {
  return std::ranges::any_of(
      items(), [word](const Datum& item) { return item.is_text() && item.text() == word; });
}

Datum Datum::with(std::string_view name, Datum value) const {
  const Datum named = of_text(name);
  const std::span<const Datum> old = names_and_values();
  std::size_t first = 0;
  while (first < old.size() && old[first] < named) first += 2;
  std::size_t rest = first;
  while (rest < old.size() && old[rest] == named) rest += 2;
  if (value.is_null() && rest == first && is_object()) return *this;
  std::vector<Datum> parts;
  parts.reserve(old.size() + 2);
  parts.insert(parts.end(), old.begin(), old.begin() + static_cast<std::ptrdiff_t>(first));
  if (!value.is_null()) {
    parts.push_back(named);
    parts.push_back(std::move(value));
  }
  parts.insert(parts.end(), old.begin() + static_cast<std::ptrdiff_t>(rest), old.end());
  return of_names_and_values(std::move(parts));
}

int Datum::compare_bodies(const Datum& other) const {
  if (is_number()) return number() == other.number() ? 0 : number() < other.number() ? -1 : 1;
  if (body_.shared == other.body_.shared) return 0;
  if (is_text()) return text().compare(other.text());
  const std::vector<Datum>& own = parts();
  const std::vector<Datum>& others = other.parts();
  for (std::size_t i = 0; i < std::min(own.size(), others.size()); ++i) {
    if (const int sign = own[i].compare(others[i]); sign != 0) return sign;
  }
  if (own.size() == others.size()) return 0;
  return own.size() < others.size() ? -1 : 1;
}

std::size_t Datum::hash() const {
  std::uint64_t all = order();
  const auto add = [&all](std::uint64_t part) {
    all = (all ^ all >> 29U) * 0xBF58'476D'1CE4'E5B9 + part;
  };
  if (is_number()) {
    add(std::hash<double>()(number()));
  } else if (text().size() > kBytesInHead) {
    add(std::hash<std::string>()(text()));
  } else if (!is_text() && is_counted()) {
    for (const Datum& part : parts()) add(part.hash());
  }
  add(0);
  return all;
}

void Datum::append_json(std::string& out) const {
  if (is_text()) return append_quoted(text(), out);
  if (is_number()) return append_number_of(number(), out);
  if (!is_list() && !is_object()) {
    out += is_null() ? "null" : is_true() ? "true" : "false";
    return;
  }
  out += is_list() ? '[' : '{';
  for (std::size_t i = 0; is_counted() && i < parts().size(); ++i) {
    if (i > 0) out += is_object() && i % 2 == 1 ? ':' : ',';
    parts()[i].append_json(out);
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
