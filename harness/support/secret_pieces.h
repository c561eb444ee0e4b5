#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Known secrets in a log that is cut, or taken apart into lines. `scrub_secrets` would miss their
// pieces, and still has to follow.
namespace causalcheck {

/// How many bytes at the start of `text`, which is the end of a longer one, are the rest of a
/// secret.
[[nodiscard]] std::size_t rest_of_cut_secret(std::string_view text);

/// The same number of `lines`, with *** for each part of a secret that spans several of them.
[[nodiscard]] std::vector<std::string> scrub_across_lines(const std::vector<std::string>& lines);

}  // namespace causalcheck
