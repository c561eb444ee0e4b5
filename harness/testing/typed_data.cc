#include "harness/testing/typed_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace causalcheck::typed_data {

Datum of_bytes(const void* bytes, std::size_t count) {
  const auto* const first = static_cast<const std::uint8_t*>(bytes);
  return Datum::of_object({{"$bytes", fmt::format("{:02x}", fmt::join(first, first + count, ""))}});
}

ByteString bytes_in(const Datum& datum) {
  const std::string& hex = datum["$bytes"].text();
  ByteString bytes(hex.size() / 2);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::from_chars(hex.data() + 2 * i, hex.data() + 2 * i + 2, bytes[i], 16);
  }
  return bytes;
}

StepOp op_in(const Datum& step) {
  constexpr std::array<std::string_view, 5> kNames{"put", "delete", "get", "append", "scan"};
  return static_cast<StepOp>(std::ranges::find(kNames, step["op"].text()) - kNames.begin());
}

}  // namespace causalcheck::typed_data
