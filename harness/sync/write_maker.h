#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "harness/sync/plan.h"

namespace causalcheck::documents {

/// The key that a put writes to: "k2", or "text2" for a text.
[[nodiscard]] std::string key_put_by(const Step& step);

/// One write, as the engine is asked for it and as the history records it.
struct MadeWrite {
  Write write{};
  Event event{};
};

/// Turns the steps of one run into writes. No item, value or character is written twice.
class WriteMaker {
 public:
  WriteMaker(Shape shape, std::vector<std::string> replicas);

  /// What `step` comes to in `document`; none where it finds nothing to work on.
  [[nodiscard]] std::optional<MadeWrite> make(const Step& step, const View& document);

 private:
  bool add_entry(const Step& step, const View& view, Write& write);
  std::string new_characters(const Step& step);

  Shape shape_;
  std::vector<std::string> replicas_;
  std::vector<std::size_t> values_;       // written so far, by replica
  std::array<char32_t, 2> characters_{};  // written so far: plain, astral
};

}  // namespace causalcheck::documents
