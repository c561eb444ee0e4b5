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
  void set_result(std::size_t index, std::string result);
  [[nodiscard]] const std::vector<SimulatedStep>& steps() const;

 private:
  [[nodiscard]] std::string readable(std::string text) const;

  std::string run_{};
  std::vector<SimulatedStep> raw_{};
  mutable std::vector<SimulatedStep> worded_{};
};

}  // namespace causalcheck
