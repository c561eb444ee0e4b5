#include "checker/explain/wrong_read.h"

#include <algorithm>
#include <functional>

#include "checker/explain.h"
#include "checker/explain/whole_run.h"

namespace causalcheck {
namespace {

bool blames_one_read(Reason reason) {
  switch (reason) {
    case Reason::kObservedAgainstOrder:
    case Reason::kReadNothing:
    case Reason::kReadOlder:
    case Reason::kReadSmallerSlot:
    case Reason::kMissingAtDrain:
    case Reason::kReplacedAtDrain:
    case Reason::kFailedIsVisible:
    case Reason::kNobodyWrote:
    case Reason::kPayloadDiffers:
    case Reason::kUndecodable:
    case Reason::kAgainstRealTime:
    case Reason::kStaleRead:
    case Reason::kNotLinearizable:
      return true;
    default:
      return false;
  }
}

}  // namespace

const Violation* main_violation(const Report& report, const History& history) {
  const std::vector<const Violation*> violations = by_cause(report);
  if (violations.empty()) return nullptr;
  // A value that the final read misses may well be stored, behind a stale cache.
  if (is_of_key_value_store(history) && violations.front()->guarantee == Guarantee::kNoLostWrites) {
    const auto stale = std::ranges::find_if(violations, [](const Violation* v) {
      return v->guarantee == Guarantee::kReadYourWrites ||
             v->guarantee == Guarantee::kMonotonicReads;
    });
    if (stale != violations.end()) return *stale;
  }
  return violations.front();
}

std::optional<OperationIndex> wrong_read_of(const Violation& violation, const History& history) {
  if (violation.operations.empty() || !blames_one_read(violation.reason)) return std::nullopt;
  const OperationIndex last = violation.operations.back();
  if (!history.operations[last].is_write()) return last;
  if (violation.reason != Reason::kMissingAtDrain) return std::nullopt;
  for (auto i = static_cast<OperationIndex>(history.operations.size()); i-- > 0;) {
    const Operation& o = history.operations[i];
    if (o.is_drain() && o.topic == history.operations[last].topic && o.message == kNothing)
      return i;
  }
  return std::nullopt;
}

std::vector<const Operation*> latest_writes_for(const Operation& read, const History& history) {
  std::vector<const Operation*> writes;
  std::optional<Position> replaced_before;  // the start of the last write that was over by then
  for (const Operation& o : history.operations) {
    const bool has_failed = o.end != kNever && o.outcome == Outcome::kFail;
    if (!o.is_write() || o.topic != read.topic || has_failed || o.start > read.end) continue;
    writes.push_back(&o);
    if (o.outcome == Outcome::kOk && o.end < read.start) {
      replaced_before = std::max(replaced_before.value_or(0), o.start);
    }
  }
  std::erase_if(writes, [&](const Operation* o) {
    return replaced_before && o->outcome == Outcome::kOk && o->end < *replaced_before;
  });
  std::ranges::stable_sort(writes, std::greater(), &Operation::start);
  if (!replaced_before) writes.push_back(nullptr);
  return writes;
}

const FaultWindow* crash_within(const Violation& violation, const History& history) {
  const std::optional<OperationIndex> read = wrong_read_of(violation, history);
  if (!read || violation.operations.front() == *read) return nullptr;
  const Position from = history.operations[violation.operations.front()].end;
  const FaultWindow* last = nullptr;
  for (const FaultWindow& fault : history.faults) {
    const bool is_crash = fault.kind == "crash" || fault.kind == "power-loss";
    if (is_crash && !fault.is_failure && from < fault.start &&
        fault.start < history.operations[*read].end) {
      last = &fault;
    }
  }
  return last;
}

}  // namespace causalcheck
