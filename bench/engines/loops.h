// The tests that an engine's author would write without CausalCheck. Each function makes one run
// on a new engine, and throws if the engine is wrong.
#pragma once

#include <random>
#include <stdexcept>
#include <string>

#include "bench/engines/engine.h"

namespace engines {

class Random {
 public:
  explicit Random(std::uint64_t seed) : bits_(seed) {}
  std::size_t below(std::size_t end) { return bits_() % end; }
  bool one_in(std::size_t times) { return below(times) == 0; }
  std::size_t among(const std::vector<std::size_t>& choices) {
    return choices[below(choices.size())];
  }

 private:
  std::mt19937_64 bits_;
};

inline void require(bool is_true, const char* otherwise) {
  if (!is_true) throw std::runtime_error(otherwise);
}

void run_model_loop(const Kind& kind, const Setup& setup, Random& random);
/// Needs a thread-safe engine.
void run_stress_loop(const Kind& kind, const Setup& setup, Random& random);

}  // namespace engines
