#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "harness/run/run.h"

namespace causalcheck {

/// Finds the strongest consistency level that a store with several clients gives, whatever it
/// claims. Each run is checked again at the strongest level that no run has broken. None of this
/// decides the verdict.
class LevelLadder {
 public:
  /// Saves the last run as a counterexample to `declared`. Returns its folder, or else nothing.
  using Save = std::function<std::string(const std::string& level, const Declaration& declared,
                                         const Report& report)>;

  explicit LevelLadder(Backend& backend);

  /// Adds what the last run of `runner` shows to its `coverage`. `own` is its report.
  void add_run(const Runner& runner, const Report& own, const Save& save, Coverage& coverage);

 private:
  bool has_replicas_ = false;
  bool is_plain_program_ = false;  // of keys; only cascades check it
  std::size_t broken_ = 0;         // levels, from the strongest
};

/// What the campaign says of the store's consistency. Each is empty if there is none.
struct LevelsFound {
  std::string strongest{};  // that runs decided, and none broke
  std::string next{};
  std::string folder{};          // of the run that breaks `next`
  std::string sentence{};        // that says how
  bool claims_each_key = false;  // the verdict says nothing of order across keys
};
[[nodiscard]] LevelsFound levels_found(const Coverage& coverage);

}  // namespace causalcheck
