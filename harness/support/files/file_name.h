#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "harness/support/text/hex_hash.h"

namespace causalcheck {

/// A user's `name` as one part of a path in the output folder. GitHub's upload refuses the whole
/// folder for one of these characters, and leaves out hidden files. A name that has to change gets
/// a hash, so that it stays distinct.
[[nodiscard]] inline std::string uploadable_name(std::string_view name) {
  constexpr std::size_t kHashDigits = 6;
  const auto is_refused = [](char c) { return std::string_view("/\"*:<>?|\r\n").contains(c); };
  std::string plain(name);
  std::ranges::replace_if(plain, is_refused, '_');
  if (plain.starts_with('.')) plain.front() = '_';
  return plain == name ? plain : plain + '-' + hex_hash(name).substr(0, kHashDigits);
}

}  // namespace causalcheck
