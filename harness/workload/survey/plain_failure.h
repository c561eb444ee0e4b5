#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/verdict.h"
#include "harness/store/offers_api.h"
#include "harness/workload/survey/known_causes.h"

// One bug shows in many reads, after many kinds of write. These functions bring its failures to one
// form, so that they get the same cause.

namespace causalcheck {

/// A run with a wrong result.
struct WrongRun {
  /// `api` has just made the run.
  WrongRun(History made, const OffersApi& api)
      : history(std::move(made)), thrown_at(api.first_thrown_at()) {}

  History history;
  std::string thrown_at;
};

/// An empty `anomaly` stands for any Violation::anomaly.
[[nodiscard]] inline bool has_wrong_result(const Report& report, const std::string& anomaly) {
  const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
  return wrong && (anomaly.empty() || wrong->anomaly == anomaly);
}

/// Runs a plan. None unless it has such a wrong result.
using WrongTrial = std::function<std::optional<WrongRun>(const Plan&, const std::string& anomaly)>;

/// Violation::cause for the wrong result in `history`, which is a run of `plan`. `causes` learn it.
/// None if it needs faults or a race.
[[nodiscard]] std::optional<std::string> cause_of_wrong_result(const Plan& plan,
                                                               const History& history,
                                                               const WrongTrial& trial,
                                                               KnownCauses& causes);
/// What stands for the cause then.
[[nodiscard]] inline std::string unreduced_cause(const Violation& wrong) {
  return wrong.anomaly + ", not reduced";
}

/// In the cause of an exception, before its function and statement.
inline constexpr std::string_view kThrownMark = "; thrown in ";

/// Puts and deletes that do about what `call` does, or else the first way of its verb.
[[nodiscard]] std::vector<Invocation> as_plain_calls(const Invocation& call);

}  // namespace causalcheck
