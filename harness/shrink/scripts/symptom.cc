#include "harness/shrink/scripts/symptom.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/explain/explain_calls.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/failure_keys.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/run/record/call_groups.h"
#include "harness/shrink/replay/classes.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// Marks the entries that made `involved`. Each client makes its calls in the order of the script.
void mark_operations(const std::set<OperationIndex>& involved, const History& history,
                     CallScript& script) {
  std::map<std::string_view, std::vector<ScriptEntry*>> entries;  // by client, the last one first
  for (auto entry = script.rbegin(); entry != script.rend(); ++entry) {
    if (entry->has_operations()) entries[entry->client].push_back(&*entry);
  }
  for (const CallGroup& group : group_by_call(history)) {
    const Operation& first = history.operations[group.front()];
    if (first.is_drain()) continue;
    std::vector<ScriptEntry*>& own = entries[history.clients[first.client]];
    if (own.empty()) continue;
    own.back()->is_involved =
        std::ranges::any_of(group, [&](OperationIndex i) { return involved.contains(i); });
    own.pop_back();
  }
}

/// Likewise, the calls that a failure against the model names.
void mark_api_calls(const History& history, const Report& report, CallScript& script) {
  const std::optional<model::Failure> failure = model::failure_or_error(report, history);
  std::map<ClientId, std::vector<ScriptEntry*>> entries;
  for (auto entry = script.rbegin(); entry != script.rend(); ++entry) {
    if (entry->is(Verb::kInvoke))
      entries[client_index(entry->client).value_or(0)].push_back(&*entry);
  }
  const auto owed = failure ? model::owed_write(*failure, history) : std::nullopt;
  for (std::size_t i = 1; failure && i < history.api_calls.size(); ++i) {
    std::vector<ScriptEntry*>& own = entries[history.api_calls[i].client];
    // The history lacks the bulk writes that were left out for want of time.
    while (!own.empty() && own.back()->is_bulk &&
           own.back()->invocation != history.api_calls[i].invocation)
      own.pop_back();
    if (own.empty()) continue;
    const bool races = std::ranges::count(failure->race, i) > 0 &&
                       history.api_calls[i].start < history.api_calls[failure->call].end;
    own.back()->is_involved = failure->involves(i) || races || i == owed;
    own.pop_back();
  }
}

void mark_final_read(const std::string& key, CallScript& script) {
  for (ScriptEntry& entry : script) {
    if (entry.kind == ScriptEntry::Kind::kFinalRead && entry.steps[0].key == key) {
      entry.is_involved = true;
    }
  }
}

/// Empty if the store has not failed, or has no frames.
std::string top_frame_of_failure(const History& history) {
  const FaultWindow* const failure = failure_in(history);
  std::string detail = failure == nullptr ? "" : failure->detail;
  const std::vector<std::string> frames = take_frames(detail);
  return frames.empty() ? "" : frames.front();
}

}  // namespace

std::set<OperationIndex> involved_operations(const History& history, const Violation& violation) {
  std::set<OperationIndex> named(violation.operations.begin(), violation.operations.end());
  for (const TransactionEdge& edge : violation.cycle) named.insert({edge.from, edge.to});
  std::set<Position> events;
  for (const Clause& clause : violation.chain)
    events.insert({clause.before.number, clause.after.number});
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (events.contains(o.is_write() ? o.start : o.end)) named.insert(i);
  }
  std::set<MessageId> messages;
  for (const OperationIndex i : named) {
    messages.insert({history.operations[i].message, history.operations[i].expected});
  }
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_write() && messages.contains(o.message)) named.insert(i);
  }
  // A conditional write asks for what its client has read.
  for (const OperationIndex i : violation.operations) {
    const Operation& write = history.operations[i];
    for (OperationIndex k = i; write.is_conditional() && k-- > 0;) {
      const Operation& o = history.operations[k];
      if (o.client != write.client || o.message != write.expected || o.end > write.start) continue;
      named.insert(k);
      break;
    }
  }
  return named;
}

Symptom::Symptom(std::string kind, const Report& report, const History& history, bool is_exact)
    : kind_(std::move(kind)),
      is_exact_(is_exact),
      is_of_keys_(keeps_only_latest(history.declared)),
      bounds_(history) {
  if (const Violation* const own = broken_as(kind_, report, nullptr)) group_ = group_of(*own);
  if (group_ != Group::kStoreFailed) return;
  is_only_store_failure_ = all_violations(report).size() == 1;
  // Two assertions of one function may have one fingerprint. The place of a signal varies.
  if (is_on_network(history)) failed_at_ = top_frame_of_failure(history);
}

bool Symptom::is_other_bug(const Report& report, const History& history) const {
  return (is_only_store_failure_ && all_violations(report).size() > 1) ||
         (!failed_at_.empty() && top_frame_of_failure(history) != failed_at_);
}

Symptom::Group Symptom::group_of(const Violation& violation) const {
  switch (violation.reason) {
    case Reason::kReadNothing:
    case Reason::kReadOlder:
    case Reason::kReadSmallerSlot:
    case Reason::kMissingAtDrain:
    case Reason::kReplacedAtDrain:
    case Reason::kAgainstRealTime:
    case Reason::kStaleRead:
    case Reason::kNotLinearizable:
    case Reason::kReplicasDiffer:
    case Reason::kReplicaLacksWrite:
      return Group::kWriteIsNotThere;
    // Where only the latest value is kept, a wrong order shows as an older value.
    case Reason::kObservedAgainstOrder:
    case Reason::kEffectWithoutCause:
    case Reason::kNoCommonOrder:
    case Reason::kNoOrderForClient:
      return is_of_keys_ ? Group::kWriteIsNotThere : Group::kOther;
    case Reason::kIdStoodForTwoMessages:
    case Reason::kNobodyWrote:
    case Reason::kPayloadDiffers:
    case Reason::kUndecodable:
      return Group::kForeignValue;
    case Reason::kStoreFailed:
      return Group::kStoreFailed;
    case Reason::kAgainstModel:
      return violation.anomaly.starts_with("error") ? Group::kOther : Group::kWrongResult;
    default:
      return Group::kOther;
  }
}

const Violation* Symptom::violation_in(const Report& report) const {
  if (const Violation* const same = broken_as(kind_, report, nullptr)) return same;
  if (is_exact_ || group_ > Group::kWrongResult) return nullptr;
  for (const Violation* const other : all_violations(report)) {
    const Group group = group_of(*other);
    if (group == group_ || (takes_wrong_results_ && group == Group::kWrongResult)) return other;
  }
  return nullptr;
}

bool Symptom::is_shown_by(const RunResult& run) const {
  if (run.failure) return false;
  if (group_ != Group::kError) return violation_in(run.report) != nullptr;
  return run.report.verdict != Verdict::kBreaks && classes_of(run).contains(kind_);
}

std::string Symptom::fingerprint_in(const Report& report) const {
  const Violation* const violation = violation_in(report);
  return violation == nullptr || has_fingerprint(*violation, kind_) ? kind_
                                                                    : fingerprint(*violation);
}

bool Symptom::is_possible_in(const CallScript& script) const {
  if (!bounds_.allow(script)) return false;
  if (group_ != Group::kWriteIsNotThere) return !script.empty();
  return script.size() > 1 && std::ranges::any_of(script, &ScriptEntry::writes);
}

void Symptom::mark(const History& history, const Report& report, CallScript& script) const {
  for (ScriptEntry& entry : script) entry.is_involved = false;
  // An entry of a burst stands for many calls, so it is not known which ones matter.
  if (calls_in_bursts(script) > 0) return static_cast<void>(script.back().is_involved = true);
  if (!history.api_calls.empty()) return mark_api_calls(history, report, script);
  std::set<OperationIndex> involved;
  const Violation* const violation = violation_in(report);
  if (violation != nullptr) involved = involved_operations(history, *violation);
  const auto error = std::ranges::find_if(history.calls, [this](const RecordedCall& call) {
    return call.is_unexplained && error_fingerprint(call) == kind_;
  });
  if (error != history.calls.end()) {
    const auto first = std::ranges::find(history.operations, error->start, &Operation::start);
    if (first != history.operations.end()) {
      involved.insert(static_cast<OperationIndex>(first - history.operations.begin()));
    }
    for (ScriptEntry& entry : script) {
      entry.is_involved = entry.kind == ScriptEntry::Kind::kCall && !entry.has_operations() &&
                          row_of(entry.verb).name == error->method;
    }
  }
  mark_operations(involved, history, script);
  const bool is_missing = violation != nullptr && violation->reason == Reason::kMissingAtDrain;
  for (const OperationIndex i : involved) {
    const Operation& o = history.operations[i];
    if (o.is_drain() || is_missing) mark_final_read(history.topics[o.topic], script);
  }
}

}  // namespace causalcheck
