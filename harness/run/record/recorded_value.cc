#include "harness/run/record/recorded_value.h"

#include <algorithm>
#include <sstream>

#include "checker/visible.h"
#include "harness/run/record/shaped_value.h"

namespace causalcheck {
namespace {

// Enough for the fields at the start of a payload.
constexpr std::size_t kValueStartBytes = 96;
constexpr std::uint64_t kRemadeBytesMax = std::uint64_t{1} << 21U;

/// The length of the longest start of `bytes` that is UTF-8 and has at most `limit` bytes.
std::size_t text_length(std::string_view bytes, std::size_t limit) {
  if (bytes.size() <= limit && is_utf8(bytes)) return bytes.size();
  std::size_t length = 0;
  while (length < bytes.size()) {
    const std::size_t next = utf8_length(bytes.substr(length));
    if (next == 0 || length + next > limit) break;
    length += next;
  }
  return length;
}

}  // namespace

RecordedValue recorded_value(std::string_view bytes, std::string_view shape) {
  if (text_length(bytes, kWholeValueBytesMax) == bytes.size()) {
    return {std::string(bytes), bytes.size(), {}, std::string(shape)};
  }
  return {std::string(bytes.substr(0, text_length(bytes, kValueStartBytes))), bytes.size(),
          payload_digest(bytes, false), std::string(shape)};
}

std::optional<std::string> whole_value(const RecordedValue& value) {
  if (value.digest.empty()) return value.text;
  const std::size_t start = value.text.find("causalcheck ");
  if (start == std::string::npos || value.bytes > kRemadeBytesMax) return std::nullopt;
  std::istringstream words(value.text.substr(start));
  std::string magic;
  std::string label;
  std::uint64_t run = 0;
  char kind = 'w';
  PayloadFields fields;
  words >> magic >> std::hex >> run >> fields.number >> kind >> label >> std::dec >> fields.step;
  fields.label = label;
  fields.is_delete = kind == 'd';

  std::string made;
  const auto shape = std::ranges::find(kValueKindNames, value.shape);
  if (shape != kValueKindNames.end()) {
    made = shaped_value(RunTag(run), fields,
                        {static_cast<ValueKind>(shape - kValueKindNames.begin()),
                         static_cast<std::uint32_t>(value.bytes)});
  } else if (value.shape == kFillerShape) {
    std::string bare;
    append_payload(bare, RunTag(run), fields, 0);
    append_payload(made, RunTag(run), fields, std::max(value.bytes, bare.size()) - bare.size());
  }
  if (payload_digest(made, false) != value.digest) return std::nullopt;
  return made;
}

}  // namespace causalcheck
