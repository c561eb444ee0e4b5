#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/history.h"

namespace causalcheck {

inline constexpr std::size_t kKvNumberBytes = 8;

/// `number`, which is not negative, as bytes that sort as numbers do.
inline std::string kv_number(Slot number) {
  std::string bytes(kKvNumberBytes, '\0');
  auto rest = static_cast<std::uint64_t>(number);
  for (std::size_t at = kKvNumberBytes; at > 0; rest >>= 8U) {
    bytes[--at] = static_cast<char>(rest & 255U);
  }
  return bytes;
}

/// The number that `bytes` are; nullopt when they are none.
inline std::optional<Slot> kv_number_of(std::string_view bytes) {
  if (bytes.size() != kKvNumberBytes || (static_cast<unsigned char>(bytes[0]) & 128U) != 0) {
    return std::nullopt;
  }
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return static_cast<Slot>(number);
}

}  // namespace causalcheck
