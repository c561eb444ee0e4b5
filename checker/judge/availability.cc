#include "checker/judge/availability.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "checker/judge/failure_cause.h"

namespace causalcheck {
namespace {

constexpr std::array<std::string_view, 6> kRestartingKinds{"crash",      "power-loss", "io-error",
                                                           "corruption", "upgrade",    "shutdown"};

/// The last acknowledged write, and the first call after the last answer that was not answered.
std::vector<OperationIndex> calls_around_failure(const History& history) {
  const std::vector<Operation>& all = history.operations;
  const auto is_answered = [](const Operation& o) {
    return o.end != kNever && o.outcome == Outcome::kOk;
  };
  std::optional<OperationIndex> written;
  Position last_answer = 0;
  for (OperationIndex i = 0; i < all.size(); ++i) {
    if (all[i].is_drain() || !is_answered(all[i])) continue;
    last_answer = std::max(last_answer, all[i].start);
    if (all[i].is_write() && (!written || all[*written].end < all[i].end)) written = i;
  }
  std::optional<OperationIndex> unanswered;
  for (OperationIndex i = 0; i < all.size(); ++i) {
    if (is_answered(all[i]) || all[i].end < last_answer) continue;
    if (!unanswered || all[i].start < all[*unanswered].start) unanswered = i;
  }
  std::vector<OperationIndex> calls;
  if (written) calls.push_back(*written);
  if (unanswered) calls.push_back(*unanswered);
  return calls;
}

}  // namespace

Judgement judge_availability(const History& history) {
  const FaultWindow* const failure = failure_in(history);
  const Declaration& declared = history.declared;
  Judgement judgement;
  judgement.claimed = is_claimed(declared, Guarantee::kAvailability) ||
                      (failure != nullptr && !declared.waived.contains(Guarantee::kAvailability));
  if (!judgement.claimed) {
    judgement.why = kNotAskedFor;
    return judgement;
  }
  judgement.judged = static_cast<std::uint64_t>(
      std::ranges::count_if(history.faults, [](const FaultWindow& fault) {
        return std::ranges::count(kRestartingKinds, fault.kind) > 0;
      }));
  judgement.answer = failure == nullptr ? Answer::kHolds : Answer::kBreaks;
  if (failure == nullptr) return judgement;
  judgement.judged = std::max<std::uint64_t>(judgement.judged, 1);
  judgement.broken = 1;
  Violation violation;
  violation.guarantee = Guarantee::kAvailability;
  violation.reason = Reason::kStoreFailed;
  violation.anomaly = failure->kind;
  violation.cause = cause_of_failure(*failure, history);
  violation.operations = calls_around_failure(history);
  judgement.violation = std::move(violation);
  return judgement;
}

}  // namespace causalcheck
