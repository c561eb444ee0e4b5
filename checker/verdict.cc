#include "checker/verdict.h"

#include <algorithm>
#include <array>
#include <utility>

#include "checker/call_failure.h"
#include "checker/cause_marks.h"

namespace causalcheck {

std::string_view to_string(Principle why) {
  switch (why) {
    case Principle::kClientOrder:
      return "P1";
    case Principle::kSendBeforeReceive:
      return "P2";
    case Principle::kObservedOrder:
      return "P3";
  }
  return "P?";
}

std::string_view to_string(Reason reason) {
  switch (reason) {
    case Reason::kObservedAgainstOrder:
      return "observed-against-order";
    case Reason::kReadNothing:
      return "read-nothing";
    case Reason::kReadOlder:
      return "read-older";
    case Reason::kReadSmallerSlot:
      return "read-smaller-slot";
    case Reason::kFirstSlotsAgainstOrder:
      return "first-slots-against-order";
    case Reason::kEffectWithoutCause:
      return "effect-without-cause";
    case Reason::kNoCommonOrder:
      return "no-common-order";
    case Reason::kRefutedByRecordedOrder:
      return "refuted-by-recorded-order";
    case Reason::kMissingAtDrain:
      return "missing-at-drain";
    case Reason::kReplacedAtDrain:
      return "replaced-at-drain";
    case Reason::kNeverDelivered:
      return "never-delivered";
    case Reason::kSlotHeldTwoMessages:
      return "slot-held-two-messages";
    case Reason::kIdStoodForTwoMessages:
      return "id-stood-for-two-messages";
    case Reason::kHoleInLog:
      return "hole-in-log";
    case Reason::kMessageInTwoSlots:
      return "message-in-two-slots";
    case Reason::kFailedIsVisible:
      return "failed-is-visible";
    case Reason::kNobodyWrote:
      return "nobody-wrote";
    case Reason::kPayloadDiffers:
      return "payload-differs";
    case Reason::kUndecodable:
      return "undecodable";
    case Reason::kAgainstRealTime:
      return "against-real-time";
    case Reason::kReplacedTwice:
      return "replaced-twice";
    case Reason::kFracturedRead:
      return "fractured-read";
    case Reason::kUnfinishedRead:
      return "unfinished-read";
    case Reason::kTransactionCycle:
      return "transaction-cycle";
    case Reason::kNothingFits:
      return "nothing-fits";
    case Reason::kDifferentDeliveries:
      return "different-deliveries";
    case Reason::kDeliveredInOtherView:
      return "delivered-in-other-view";
    case Reason::kDeliveredWithoutView:
      return "delivered-without-view";
    case Reason::kStaleRead:
      return "stale-read";
    case Reason::kNotLinearizable:
      return "not-linearizable";
    case Reason::kReplicasDiffer:
      return "replicas-differ";
    case Reason::kReplicaLacksWrite:
      return "replica-lacks-write";
    case Reason::kOppositeOrders:
      return "opposite-orders";
    case Reason::kNoOrderForClient:
      return "no-order-for-client";
    case Reason::kDependencyCycle:
      return "dependency-cycle";
    case Reason::kStoreFailed:
      return "store-failed";
    case Reason::kAgainstModel:
      return "against-model";
  }
  return "unknown";
}

std::string_view to_string(DependencyKind kind) {
  constexpr std::array<std::string_view, 5> kKinds{"session", "wr", "ww", "rw", "real-time"};
  return kKinds[static_cast<std::size_t>(kind)];
}

std::string_view to_string(Answer answer) {
  switch (answer) {
    case Answer::kHolds:
      return "holds";
    case Answer::kBreaks:
      return "breaks";
    case Answer::kNotApplicable:
      return "n/a";
  }
  return "n/a";
}

std::string_view to_string(Verdict verdict) {
  switch (verdict) {
    case Verdict::kHolds:
      return "holds";
    case Verdict::kBreaks:
      return "breaks";
    case Verdict::kUnknown:
      return "unknown";
  }
  return "unknown";
}

namespace {

std::string fingerprint_with(const Violation& violation, const std::vector<std::string>& faults) {
  std::string list;
  for (const std::string& fault : faults) list += fault + ',';
  return fingerprint({kind_fingerprint(violation), "needs", list});
}

std::string fingerprint_of_extent(const std::string& of_faults, std::string_view extent) {
  return extent.empty() ? of_faults : fingerprint({of_faults, "loses", extent});
}

/// A shrunk run may keep faults that only hold messages up until the one that matters can hit. So
/// this also tries `faults` without such ones, from the place `first` on.
bool matches_faults(const Violation& violation, const std::vector<std::string>& faults,
                    std::size_t first, std::string_view digits) {
  constexpr std::array<std::string_view, 5> kOfTiming{"delay", "loss", "partition", "pause",
                                                      "reorder"};
  for (std::size_t i = first; i < faults.size() && faults.size() > 1; ++i) {
    if (std::ranges::count(kOfTiming, faults[i]) == 0) continue;
    std::vector<std::string> fewer = faults;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
    if (matches_faults(violation, fewer, i, digits)) return true;
  }
  // A failure may need its key only by chance.
  const std::string whole = fingerprint_with(violation, faults);
  return whole == digits || fingerprint_of_extent(whole, violation.extent) == digits ||
         (violation.extent.starts_with(kOfOneKey) &&
          fingerprint_of_extent(whole, kOfSomeWrites) == digits);
}

bool is_failed_file_call(const std::string& fault) { return fault.starts_with(kFailedFileCall); }

std::vector<std::string> kinds_among(std::vector<std::string> faults) {
  std::erase_if(faults, is_failed_file_call);
  return faults;
}

/// One mishandled error shows in many ways: as a lost put or a lost delete, at once or after a
/// restart. The file call that failed tells it from another defect better than any of those.
std::optional<std::string> fingerprint_of_failed_file_call(const Violation& violation) {
  if (violation.reason != Reason::kAgainstModel || violation.anomaly.starts_with("error in ") ||
      !violation.needed_faults ||
      std::ranges::none_of(*violation.needed_faults, is_failed_file_call))
    return std::nullopt;
  std::string list;
  for (const std::string& fault : *violation.needed_faults) {
    if (!fault.starts_with("crash") && !fault.starts_with("power-loss")) list += fault + ',';
  }
  return fingerprint({to_string(violation.guarantee), "needs", list});
}

}  // namespace

std::string fingerprint(const Violation& violation) {
  if (const auto own = fingerprint_of_failed_file_call(violation)) return *own;
  if (violation.needed_faults) {
    return fingerprint_of_extent(fingerprint_with(violation, kinds_among(*violation.needed_faults)),
                                 violation.extent);
  }
  if (violation.cause.empty()) return kind_fingerprint(violation);
  return fingerprint({to_string(violation.guarantee), violation.cause});
}

bool has_fingerprint(const Violation& violation, std::string_view digits) {
  // A bug of small stores may show in a large one, in a form that cannot be reduced. And a store
  // that does not open with data may also fail to open without any.
  std::string_view cause = violation.cause;
  for (const std::string_view suffix : {kWithManyKeys, kOfNewStore}) {
    if (!cause.ends_with(suffix)) continue;
    cause.remove_suffix(suffix.size());
    if (fingerprint({to_string(violation.guarantee), cause}) == digits) return true;
  }
  if (fingerprint_of_failed_file_call(violation) == digits) return true;
  if (violation.needed_faults &&
      matches_faults(violation, kinds_among(*violation.needed_faults), 0, digits))
    return true;
  return (!cause.empty() &&
          fingerprint({to_string(violation.guarantee), violation.cause}) == digits) ||
         kind_fingerprint(violation) == digits;
}

std::string kind_fingerprint(const Violation& violation) {
  if (!violation.anomaly.empty()) {
    return fingerprint(
        {to_string(violation.guarantee), to_string(violation.reason), violation.anomaly});
  }
  return fingerprint({to_string(violation.guarantee), to_string(violation.reason),
                      violation.contradiction ? "contradiction" : "recorded order"});
}

std::string fingerprint(std::initializer_list<std::string_view> words) {
  // FNV-1a: a name for people to compare, nothing relies on it being hard to forge.
  std::uint32_t hash = 2166136261U;
  for (const std::string_view word : words) {
    for (const char c : word) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
    hash = (hash ^ '/') * 16777619U;
  }
  std::string text;
  for (int shift = 28; shift >= 0; shift -= 4) text += "0123456789abcdef"[hash >> shift & 15U];
  return text;
}

void add_violation(Judgement& judgement, Violation violation) {
  if (!judgement.violation) {
    judgement.violation = std::move(violation);
    return;
  }
  const auto is_alike = [kind = fingerprint(violation)](const Violation& other) {
    return fingerprint(other) == kind;
  };
  if (is_alike(*judgement.violation) || std::ranges::any_of(judgement.others, is_alike)) return;
  judgement.others.push_back(std::move(violation));
}

std::vector<const Violation*> all_violations(const Report& report) {
  std::vector<const Violation*> all;
  for (const Judgement& judgement : report.guarantees) {
    if (judgement.answer != Answer::kBreaks || !judgement.violation) continue;
    all.push_back(&*judgement.violation);
    for (const Violation& other : judgement.others) all.push_back(&other);
  }
  return all;
}

const Violation* first_broken(const Report& report) {
  for (const Judgement& judgement : report.guarantees) {
    if (judgement.answer == Answer::kBreaks && judgement.violation) return &*judgement.violation;
  }
  return nullptr;
}

bool SharedFailure::operator==(const SharedFailure& other) const {
  return get() == other.get() || (get() != nullptr && other.get() != nullptr && **this == *other);
}

void conclude(Report& report) {
  if (std::ranges::count(report.guarantees, Answer::kBreaks, &Judgement::answer) > 0) {
    report.verdict = Verdict::kBreaks;
    report.why.clear();
    return;
  }
  const bool is_whole = !report.contaminated && !report.cut_off && !report.vacuous &&
                        std::ranges::none_of(report.guarantees, &Judgement::undecided);
  if (!is_whole && report.why.empty()) report.why = "the run did not finish";
  report.verdict = report.why.empty() ? Verdict::kHolds : Verdict::kUnknown;
}

void doubt(std::string why, Report& report) {
  if (report.verdict == Verdict::kBreaks) return;
  report.verdict = Verdict::kUnknown;
  report.why = std::move(why);
}

}  // namespace causalcheck
