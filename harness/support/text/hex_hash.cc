#include "harness/support/text/hex_hash.h"

#include <fmt/format.h>

#define XXH_INLINE_ALL
#define XXH_NO_INLINE_HINTS 1  // under -Og, g++ rejects the forced inlining of current xxHash
#include <xxhash.h>

namespace causalcheck {

std::string hex_hash(std::string_view text) {
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

}  // namespace causalcheck
