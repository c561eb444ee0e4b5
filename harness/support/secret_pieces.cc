#include "harness/support/secret_pieces.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <sstream>

#include "harness/support/secrets.h"

namespace causalcheck {

std::size_t rest_of_cut_secret(std::string_view text) {
  constexpr std::size_t kRestBytesLeast = 3;  // fewer match by chance, and tell next to nothing
  std::size_t longest = 0;
  for (const std::string& secret : known_secrets()) {
    std::string_view rest = secret;
    while (rest.size() >= kRestBytesLeast && !text.starts_with(rest)) rest.remove_prefix(1);
    if (rest.size() >= kRestBytesLeast) longest = std::max(longest, rest.size());
  }
  return longest;
}

std::vector<std::string> scrub_across_lines(const std::vector<std::string>& lines) {
  std::string text = fmt::format("{}\n", fmt::join(lines, "\n"));
  for (const std::string& secret : known_secrets()) {
    const std::string_view trimmed(secret.data(), secret.find_last_not_of('\n') + 1);
    std::string stars = "***";
    for (const char c : trimmed) stars += c == '\n' ? "\n***" : "";
    if (trimmed.contains('\n')) boost::replace_all(text, trimmed, stars);
  }
  std::vector<std::string> scrubbed(lines.size());
  std::istringstream stream(text);
  for (std::string& line : scrubbed) std::getline(stream, line);
  return scrubbed;
}

}  // namespace causalcheck
