#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace causalcheck::s3 {

/// Rewrites a text of one run so that it is the same in a replay. The run's name becomes "run", and
/// each word that looks random or like a timestamp gets a number, in the order of their appearance.
class StableNames {
 public:
  explicit StableNames(std::string run = {}) : run_(std::move(run)) {}

  [[nodiscard]] std::string numbered(std::string_view text);
  /// The same, but a word that has no number yet gets none.
  [[nodiscard]] std::string masked(std::string_view text) const;

 private:
  template <class Number>
  [[nodiscard]] std::string rewritten(std::string_view text, Number number_of) const;

  std::string run_;
  std::map<std::string, std::size_t, std::less<>> numbers_{};
};

}  // namespace causalcheck::s3
