// Which violation of a report is explained first: by_cause of checker/explain.h.
#include <algorithm>
#include <array>

#include "checker/explain.h"

namespace causalcheck {
namespace {

/// Those that a single answer shows to be broken come first, and what promises most comes last.
constexpr std::array kBySpecificity{
    Guarantee::kIntegrity,
    Guarantee::kOutcome,
    Guarantee::kNoLostUpdates,
    Guarantee::kNoLostWrites,
    Guarantee::kVirtualSynchrony,
    Guarantee::kDelivery,
    Guarantee::kReadYourWrites,
    Guarantee::kMonotonicReads,
    Guarantee::kReadAtomic,
    Guarantee::kReadCommitted,
    Guarantee::kIdentity,
    Guarantee::kMonotonicWrites,
    Guarantee::kWritesFollowReads,
    Guarantee::kFifo,
    Guarantee::kRealTime,
    Guarantee::kCausal,
    Guarantee::kCausalConvergence,
    Guarantee::kTotal,
    Guarantee::kConvergence,
    Guarantee::kVersionOrder,
    Guarantee::kCausalMemory,
    Guarantee::kSnapshotIsolation,
    Guarantee::kSerializable,
    Guarantee::kStrongSessionSnapshotIsolation,
    Guarantee::kStrongSessionSerializable,
    Guarantee::kStrongSnapshotIsolation,
    Guarantee::kStrictSerializable,
    Guarantee::kNoDuplicates,
    Guarantee::kOrder,
    Guarantee::kAddWins,
    Guarantee::kMoves,
    Guarantee::kReload,
    Guarantee::kIdempotence,
    Guarantee::kChangeEvents,
    Guarantee::kModel,
    Guarantee::kAvailability,
};
static_assert(kBySpecificity.size() == kGuaranteeCount);
constexpr std::size_t kShownByAnAnswer = 10;  // so many of them

}  // namespace

std::vector<const Violation*> by_cause(const Report& report) {
  struct Told {
    std::size_t place;  // in kBySpecificity
    OperationIndex earliest;
    const Violation* violation;
  };
  std::vector<Told> all;
  for (std::size_t place = 0; place < kBySpecificity.size(); ++place) {
    const Judgement& judgement = report[kBySpecificity[place]];
    if (judgement.answer != Answer::kBreaks || !judgement.violation) continue;
    const std::vector<OperationIndex>& shown = judgement.violation->operations;
    const auto earliest = std::min_element(shown.begin(), shown.end());
    all.push_back(
        {place, earliest == shown.end() ? kNoOperation : *earliest, &*judgement.violation});
  }
  std::stable_sort(all.begin(), all.end(), [](const Told& a, const Told& b) {
    const bool a_plain = a.place < kShownByAnAnswer;
    const bool b_plain = b.place < kShownByAnAnswer;
    return a_plain != b_plain ? a_plain : a.earliest < b.earliest;
  });
  std::vector<const Violation*> violations;
  violations.reserve(all.size());
  for (const Told& told : all) violations.push_back(told.violation);
  return violations;
}

}  // namespace causalcheck
