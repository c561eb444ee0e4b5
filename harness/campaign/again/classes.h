#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "checker/explain.h"
#include "checker/verdict.h"

namespace causalcheck {

/// All that breaks in a run, as classes: fingerprints are equal for equal kinds.
[[nodiscard]] inline std::set<std::string> classes_of(const Report& report) {
  std::set<std::string> classes;
  for (const Violation* broken : all_violations(report)) classes.insert(fingerprint(*broken));
  return classes;
}

/// The violation of class `kind`, if there is one, else `otherwise`.
[[nodiscard]] inline const Violation* broken_as(std::string_view kind, const Report& report,
                                                const Violation* otherwise) {
  for (const Violation* broken : all_violations(report)) {
    if (fingerprint(*broken) == kind) return broken;
  }
  return otherwise;
}

/// Whether a run made again shows what was recorded: something breaks in one of the same classes.
/// Chance decides which of them a stale read for instance shows.
[[nodiscard]] inline bool shows_any(const std::set<std::string>& classes, const Report& report) {
  const std::set<std::string> now = classes_of(report);
  return std::any_of(now.begin(), now.end(),
                     [&](const std::string& one) { return classes.contains(one); });
}

}  // namespace causalcheck
