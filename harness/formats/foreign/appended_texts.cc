#include "harness/formats/foreign/appended_texts.h"

#include <algorithm>
#include <cstdint>

namespace causalcheck::foreign {

void AppendedTexts::add(std::string_view piece, keys::Value value) {
  if (piece.empty() || !pieces_.emplace(piece, value).second) return;
  if (!std::ranges::contains(lengths_, piece.size())) {
    lengths_.push_back(piece.size());
  }
}

const AppendedTexts::Split& AppendedTexts::split(std::string_view text) {
  const bool goes_on = last_.ways == Ways::kOne && text.starts_with(last_text_);
  const std::size_t known = goes_on ? last_text_.size() : 0;
  if (!goes_on) last_ = {};
  const std::string_view rest = text.substr(known);
  // For each place in `rest`: in how many ways one comes there, and the length of the last piece.
  std::vector<std::uint8_t> ways(rest.size() + 1, 0);
  std::vector<std::size_t> length(rest.size() + 1, 0);
  ways[0] = 1;
  for (std::size_t at = 0; at < rest.size(); ++at) {
    if (ways[at] == 0) continue;
    for (const std::size_t size : lengths_) {
      if (at + size > rest.size() || !pieces_.contains(rest.substr(at, size))) continue;
      ways[at + size] = static_cast<std::uint8_t>(std::min(2, ways[at + size] + ways[at]));
      length[at + size] = size;
    }
  }
  last_.ways = ways.back() == 0 ? Ways::kNone : ways.back() == 1 ? Ways::kOne : Ways::kSeveral;
  if (last_.ways != Ways::kOne) {
    last_text_.clear();
    last_.pieces.clear();
    return last_;
  }
  const auto before = static_cast<std::ptrdiff_t>(last_.pieces.size());
  for (std::size_t at = rest.size(); at > 0; at -= length[at]) {
    last_.pieces.push_back(pieces_.find(rest.substr(at - length[at], length[at]))->second);
  }
  std::reverse(last_.pieces.begin() + before, last_.pieces.end());
  last_text_ = text;
  return last_;
}

}  // namespace causalcheck::foreign
