#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// The one of `words` that somebody who typed `word` most likely meant: a slip or two away from it
/// (a letter too many, too few, another one, or two swapped), or going on from it. None when none
/// is near.
[[nodiscard]] std::optional<std::string> nearest_word(std::string_view word,
                                                      const std::vector<std::string>& words);

/// "; did you mean 'feed'?", to go behind what is wrong with a `word` that is none of `words`;
/// empty when none is near.
[[nodiscard]] std::string did_you_mean(std::string_view word, const std::vector<std::string>& words,
                                       char quote = '\'');

}  // namespace causalcheck
