#pragma once

#include <functional>
#include <optional>
#include <string>

#include "checker/verdict.h"
#include "harness/shrink/causes/known_causes.h"

// The first pass of the shrinker on a wrong result. One bug shows in many reads, after many kinds
// of write. The pass brings its failures to one form, so that they get the same cause. Saved
// fingerprints depend on that form, so the later passes must not decide it.

namespace causalcheck {

/// A run whose report has a violation of `model`.
struct WrongRun {
  History history{};
  Violation wrong{};
  std::string thrown_at{};  // as OffersApi::first_thrown_at
};

/// An empty `anomaly` stands for any Violation::anomaly.
[[nodiscard]] inline bool has_wrong_result(const Report& report, const std::string& anomaly) {
  const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
  return wrong && (anomaly.empty() || wrong->anomaly == anomaly);
}

/// Runs a plan. None unless it has such a wrong result.
using WrongTrial = std::function<std::optional<WrongRun>(const Plan&, const std::string& anomaly)>;

struct Cause {
  std::string text{};       // Violation::cause
  std::string thrown_at{};  // if the place of an exception is the cause
  /// The plainest plan that showed it. None if the failure needs faults or a race.
  std::optional<Plan> plan{};
};

/// The cause of `wrong`, which the run `history` of `plan` has shown. `causes` learn it.
[[nodiscard]] Cause find_cause(const Plan& plan, const History& history, const Violation& wrong,
                               const WrongTrial& trial, KnownCauses& causes);

}  // namespace causalcheck
