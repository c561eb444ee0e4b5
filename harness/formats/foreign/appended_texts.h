#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/keys/keyed_history.h"

namespace causalcheck::foreign {

/// Finds again in one text the pieces that clients appended to it one after another.
class AppendedTexts {
 public:
  /// A piece that somebody appended, or put in place of what was there. One without text is none.
  void add(std::string_view piece, keys::Value value);

  enum class Ways { kNone, kOne, kSeveral };
  struct Split {
    Ways ways = Ways::kNone;
    std::vector<keys::Value> pieces{};  // for kOne
  };
  /// In how many ways `text` is made of pieces, and which. Time grows with what is new in it: it
  /// remembers the last text, which most begin with.
  const Split& split(std::string_view text);

 private:
  std::map<std::string, keys::Value, std::less<>> pieces_{};
  std::vector<std::size_t> lengths_{};  // of all pieces, each once
  std::string last_text_{};
  Split last_{};
};

}  // namespace causalcheck::foreign
