#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "harness/store/simulated.h"

namespace causalcheck {

/// The steps of one run. They are kept as they came, and put into words when somebody asks.
class Transcript {
 public:
  /// `run` is the prefix of this run's keys.
  void begin(std::string run);
  /// The text of a call and of a return is its line of the exec protocol. Returns its index.
  std::size_t add(SimulatedStep step);
  [[nodiscard]] std::size_t size() const { return raw_.size(); }
  /// REQUIRES: first <= size().
  void drop_from(std::size_t first) { raw_.resize(first); }
  void set_result(std::size_t index, std::string result);
  /// The lists that a table returns are raw here. In a user's store they may have rows of others.
  void hide_lists(bool hides) { hides_lists_ = hides; }
  [[nodiscard]] const std::vector<SimulatedStep>& steps() const;

 private:
  [[nodiscard]] std::string readable(std::string text) const;

  std::string run_{};
  bool hides_lists_ = false;
  std::vector<SimulatedStep> raw_{};
  mutable std::vector<SimulatedStep> worded_{};
};

}  // namespace causalcheck
