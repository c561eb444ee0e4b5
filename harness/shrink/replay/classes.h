#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "checker/explain.h"
#include "checker/verdict.h"
#include "harness/run/run.h"

namespace causalcheck {

/// All that breaks in a run, as classes: the fingerprints of its kinds and causes.
[[nodiscard]] inline std::set<std::string> classes_of(const Report& report) {
  std::set<std::string> classes;
  for (const Violation* broken : all_violations(report)) {
    classes.insert({fingerprint(*broken), kind_fingerprint(*broken)});
  }
  return classes;
}

/// The same of a run. Where nothing breaks, they are those of its unexplained errors.
[[nodiscard]] inline std::set<std::string> classes_of(const RunResult& run) {
  std::set<std::string> classes = classes_of(run.report);
  if (!classes.empty()) return classes;
  for (const UnexplainedError& error : run.errors) classes.insert(error.fingerprint);
  return classes;
}

/// The violation of class `kind`, if there is one, else `otherwise`.
[[nodiscard]] inline const Violation* broken_as(std::string_view kind, const Report& report,
                                                const Violation* otherwise) {
  for (const Violation* broken : all_violations(report)) {
    if (has_fingerprint(*broken, kind)) return broken;
  }
  return otherwise;
}

/// Whether a run made again shows what was recorded: something breaks in one of the same classes.
/// Chance decides which of them a stale read for instance shows.
[[nodiscard]] inline bool shows_any(const std::set<std::string>& classes, const Report& report) {
  return std::ranges::any_of(classes_of(report),
                             [&](const auto& one) { return classes.contains(one); });
}
[[nodiscard]] inline bool shows_any(const std::set<std::string>& classes, const RunResult& run) {
  return std::ranges::any_of(classes_of(run),
                             [&](const auto& one) { return classes.contains(one); });
}

}  // namespace causalcheck
