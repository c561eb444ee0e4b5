#include "harness/formats/json/packed_data.h"

#include <algorithm>
#include <bit>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include "checker/visible.h"
#include "harness/formats/json/json_datum.h"

namespace causalcheck {
namespace {

// A count has six bits in each byte, the lowest first.
constexpr unsigned kBitsOfAByte = 6;
constexpr std::uint64_t kCountBits = 0x3F;
constexpr std::uint64_t kLastByte = 0x80;
constexpr std::uint64_t kOtherByte = 0xC0;

// A value begins with a count: its Datum::Kind, and above that its truth or size. A number has its
// bits in a second count, reversed, so that a small whole number is short.
constexpr unsigned kKindBits = 3;

constexpr char kNewlineInText = '\xFF';  // UTF-8 has no such byte

void pack_head(Datum::Kind kind, std::uint64_t size, std::string& out) {
  pack_count(size << kKindBits | static_cast<std::uint64_t>(kind), out);
}

void replace_from(std::size_t first, char byte, char other, std::string& text) {
  for (std::size_t at = text.find(byte, first); at != std::string::npos; at = text.find(byte, at))
    text[at] = other;
}

void pack_text(std::string_view text, std::string& out) {
  if (!is_utf8(text)) return pack_text(as_utf8(text), out);
  pack_head(Datum::Kind::kText, text.size(), out);
  out += text;
  replace_from(out.size() - text.size(), '\n', kNewlineInText, out);
}

void pack_at(const Datum& datum, int depth, std::string& out) {
  if (datum.is_text()) return pack_text(datum.text(), out);
  if (!datum.is_list() && !datum.is_object()) {
    pack_head(datum.kind(), datum.is_true() ? 1 : 0, out);
    if (datum.is_number())
      pack_count(std::byteswap(std::bit_cast<std::uint64_t>(datum.number())), out);
    return;
  }
  if (depth >= kDatumDepthMax) return pack(note_of_depth(), out);
  const std::span<const Datum> parts = datum.is_list() ? datum.items() : datum.names_and_values();
  pack_head(datum.kind(), parts.size(), out);
  for (const Datum& part : parts) pack_at(part, depth + 1, out);
}

[[noreturn]] void refuse_packed_data() {
  throw std::invalid_argument("its packed part is cut off or damaged");
}

}  // namespace

void pack_count(std::uint64_t count, std::string& out) {
  for (; count > kCountBits; count >>= kBitsOfAByte)
    out += static_cast<char>(kOtherByte | (count & kCountBits));
  out += static_cast<char>(kLastByte | count);
}

void pack(const Datum& datum, std::string& out) { pack_at(datum, 0, out); }

std::uint64_t PackedReader::count() {
  std::uint64_t all = 0;
  for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += kBitsOfAByte) {
    const std::uint64_t byte = static_cast<std::uint8_t>(rest_.front());
    if (byte < kLastByte) break;
    rest_.remove_prefix(1);
    all |= (byte & kCountBits) << shift;
    if (byte < kOtherByte) return all;
  }
  refuse_packed_data();
}

Datum PackedReader::datum_at(int depth) {
  using enum Datum::Kind;
  const std::uint64_t head = count();
  const auto kind = static_cast<Datum::Kind>(head % (1U << kKindBits));
  const std::uint64_t size = head >> kKindBits;
  if (kind == kNull) return {};
  if (kind == kBoolean) return Datum::of_boolean(size != 0);
  if (kind == kNumber) return Datum::of_number(std::bit_cast<double>(std::byteswap(count())));
  if (size > rest_.size()) refuse_packed_data();
  if (kind == kText) {
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    if (!bytes.contains(kNewlineInText)) return Datum::of_text(bytes);
    std::string text(bytes);
    replace_from(0, kNewlineInText, '\n', text);
    return text;
  }
  if (depth > kDatumDepthMax || (kind != kList && (kind != kObject || size % 2 != 0)))
    refuse_packed_data();
  std::vector<Datum> parts(size);
  for (Datum& part : parts) part = datum_at(depth + 1);
  return kind == kList ? Datum::of_list(std::move(parts))
                       : Datum::of_names_and_values(std::move(parts));
}

}  // namespace causalcheck
