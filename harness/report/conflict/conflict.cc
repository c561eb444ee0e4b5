#include "harness/report/conflict/conflict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/wrong_read.h"
#include "checker/judge/evidence.h"
#include "checker/judge/fault_overlap.h"
#include "harness/report/markup.h"

namespace causalcheck {
namespace {

constexpr std::size_t kNameCharactersMax = 40;

std::string row_text(const Operation& o, const History& history) {
  const std::string who = o.is_drain() ? "the final read" : history.clients[o.client];
  const std::string message = o.message == kNothing ? "nothing" : history.messages[o.message];
  if (o.is_write() && !o.is_drain()) {
    const std::string what = o.is_delete ? " published the delete " : " published ";
    const Outcome outcome = final_outcome(o);
    return who + what + message + condition_of(o, history) +
           (outcome == Outcome::kOk     ? ""
            : outcome == Outcome::kFail ? ", which failed"
                                        : ", outcome unknown");
  }
  if (o.undecodable) return who + " got a response that cannot be decoded";
  if (final_outcome(o) != Outcome::kOk) return who + " got no response";
  return who + (o.is_drain() ? " found " : " observed ") + message;
}

ConflictRow::Kind kind_of(const Operation& o) {
  using Kind = ConflictRow::Kind;
  if (o.is_drain()) return Kind::kDrain;
  if (o.is_write()) return Kind::kPublish;
  if (final_outcome(o) != Outcome::kOk) return Kind::kUnknown;
  return o.message == kNothing ? Kind::kEmpty : Kind::kObserve;
}

/// " (fault: drop-answer)": what was at work at the operation; empty when nothing was.
std::string faults_during(OperationIndex index, const History& history) {
  std::set<std::string> kinds;
  for (const FaultWindow& fault : history.faults) {
    if (!struck_by(fault, {index}, history).empty()) kinds.insert(fault.kind);
  }
  if (kinds.empty()) return {};
  return fmt::format(" (fault: {})", fmt::join(kinds, ", "));
}

ConflictRow row_of(OperationIndex index, const History& history, const Timeline& timeline) {
  const Operation& o = history.operations[index];
  ConflictRow row;
  row.kind = kind_of(o);
  row.operation = index;
  row.number = o.is_write() && !o.is_drain() ? o.start : (o.end == kNever ? o.start : o.end);
  if (const std::uint32_t event = timeline.event_of[index]; event != kNoEvent) {
    row.symbol = to_string(timeline.events[event].at, history);
    row.step = std::to_string(timeline.events[event].at.step);
  }
  row.text = visible(row_text(o, history) + faults_during(index, history));
  const bool answered = final_outcome(o) == Outcome::kOk;
  row.in_log = answered && o.message != kNothing;
  if (o.slot != kNoSlot) row.log_text = "#" + std::to_string(o.slot);
  row.open = row.kind == ConflictRow::Kind::kPublish && final_outcome(o) == Outcome::kInfo;
  row.failed = row.kind == ConflictRow::Kind::kPublish && final_outcome(o) == Outcome::kFail;
  return row;
}

/// Cuts what is long in `names`, keeping names that differ different.
void shorten(std::vector<std::string>& names) {
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i].size() <= kNameCharactersMax) continue;
    const std::string cut = shortened(names[i], kNameCharactersMax);
    if (cut.size() != names[i].size()) names[i] = fmt::format("{}({})", cut, i + 1);
  }
}

}  // namespace

OperationIndex refuted_operation(const Violation& violation) {
  // The sentence names last what is at odds with the rest.
  if (violation.broken || violation.operations.empty()) return kNoOperation;
  return violation.operations.back();
}

std::string refutation_of(const Violation& violation, const History& history) {
  if (refuted_operation(violation) == kNoOperation) return {};
  const auto message = [&](std::size_t i) {
    const MessageId m = history.operations[violation.operations[i]].message;
    return m == kNothing ? std::string("nothing") : visible(history.messages[m]);
  };
  const std::size_t count = violation.operations.size();
  switch (violation.reason) {
    case Reason::kObservedAgainstOrder:
    case Reason::kNoCommonOrder:
    case Reason::kRefutedByRecordedOrder:
      return "out of order";
    case Reason::kReadNothing:
      if (count < 2) return "no delete explains it";
      return message(count > 2 ? 1 : 0) + " was known there";
    case Reason::kReadOlder:
    case Reason::kReadSmallerSlot:
      return "older than " + message(0);
    case Reason::kFirstSlotsAgainstOrder:
      return "it lies before " + message(0);
    case Reason::kEffectWithoutCause:
      return "without " + message(0);
    case Reason::kMissingAtDrain:
      return "it is not in the durable log";
    case Reason::kReplacedAtDrain:
      return message(0) + " was acknowledged";
    case Reason::kNeverDelivered:
      return message(0) + " never came";
    case Reason::kSlotHeldTwoMessages:
      return message(0) + " is at that offset";
    case Reason::kIdStoodForTwoMessages:
      return "the id of two messages";
    case Reason::kHoleInLog:
      return "there is a gap before it";
    case Reason::kMessageInTwoSlots:
      return "it also has another offset";
    case Reason::kFailedIsVisible:
      return "it had failed";
    case Reason::kNobodyWrote:
      if (const OperationIndex write = decisive_of(violation, history); write != kNoOperation) {
        return "it was written to " + visible(history.topics[history.operations[write].topic]);
      }
      return "nobody wrote it";
    case Reason::kPayloadDiffers:
      return "not the payload that was written";
    case Reason::kUndecodable: {
      const std::string outage(outage_before(history.operations[violation.operations[0]], history));
      return outage.empty() ? "no fault was active" : "after " + outage;
    }
    case Reason::kAgainstRealTime:
      if (message(1) == "nothing") return message(0) + " was there";
      return (history.operations[violation.operations[1]].is_write() ? "it lies before "
                                                                     : "older than ") +
             message(0);
    case Reason::kReplacedTwice:
      return message(0) + " had replaced it already";
    case Reason::kFracturedRead:
      return "older than " + message(count > 3 ? 1 : 0);
    case Reason::kUnfinishedRead:
      return message(0) + " replaces it in one transaction";
    case Reason::kTransactionCycle:
      return message(count > 1 ? count - 2 : 0) + " was known";
    case Reason::kNothingFits:
      return "no delete explains it";
    case Reason::kDifferentDeliveries:
      return visible(history.clients[history.views[violation.views[0]].client]) +
             " went on without it";
    case Reason::kDeliveredInOtherView:
      return "it was sent in another view";
    case Reason::kDeliveredWithoutView:
      return "no view was installed";
    case Reason::kStaleRead:
      return "stale since " + message(count - 2);
    case Reason::kNotLinearizable:
    case Reason::kNoOrderForClient:
      return "no order explains it";
    case Reason::kReplicasDiffer:
      return "another final read has " + message(0);
    case Reason::kReplicaLacksWrite:
      return "this node lacks " + message(0);
    case Reason::kOppositeOrders:
      return "it was seen before " + message(1);
    case Reason::kDependencyCycle:
      return "it closes the cycle";
    case Reason::kStoreFailed:
      return "the store failed";
    case Reason::kAgainstModel:
      return "the model does not allow it";
  }
  return {};
}

Conflict conflict_of(const Violation& violation, const History& history, const Timeline& timeline) {
  Conflict conflict;
  std::vector<ConflictEdge>& edges = conflict.edges;
  for (const Clause& clause : violation.chain) edges.push_back({edges.size() + 1, clause, false});
  if (violation.broken) edges.push_back({edges.size() + 1, *violation.broken, true});

  conflict.evidence = evidence_of(violation, history, timeline);
  for (const OperationIndex i : conflict.evidence) {
    conflict.rows.push_back(row_of(i, history, timeline));
  }
  std::stable_sort(conflict.rows.begin(), conflict.rows.end(),
                   [](const ConflictRow& a, const ConflictRow& b) {
                     const bool publish_a = a.kind == ConflictRow::Kind::kPublish;
                     const bool publish_b = b.kind == ConflictRow::Kind::kPublish;
                     return std::tie(a.number, publish_b) < std::tie(b.number, publish_a);
                   });

  std::set<ClientId> clients;
  std::set<TopicId> topics;
  for (const ConflictRow& row : conflict.rows) {
    const Operation& o = history.operations[row.operation];
    if (!o.is_drain()) clients.insert(o.client);
    topics.insert(o.topic);
  }
  std::map<std::uint32_t, std::size_t> lane_of_client;
  std::map<std::uint32_t, std::size_t> lane_of_topic;
  for (const ClientId client : clients) {
    lane_of_client[client] = conflict.lanes.size();
    conflict.lanes.push_back({visible(history.clients[client]), false, client});
  }
  for (const TopicId topic : topics) {
    lane_of_topic[topic] = conflict.lanes.size();
    conflict.lanes.push_back({"log " + visible(history.topics[topic]), true, topic});
  }
  std::map<OperationIndex, std::size_t> row_of_operation;
  for (std::size_t i = 0; i < conflict.rows.size(); ++i) {
    ConflictRow& row = conflict.rows[i];
    const Operation& o = history.operations[row.operation];
    row.log = lane_of_topic[o.topic];
    row.lane = o.is_drain() ? row.log : lane_of_client[o.client];
    row_of_operation[row.operation] = i;
  }
  const auto find = [&](OperationIndex operation) {
    const auto found = row_of_operation.find(operation);
    return found == row_of_operation.end() ? kNoRow : found->second;
  };
  const auto row_at = [&](const Symbol& event) {
    const std::uint32_t found = timeline.event_at(event);
    return found == kNoEvent ? kNoRow : find(timeline.events[found].operation);
  };
  for (ConflictEdge& edge : edges) {
    edge.from = row_at(edge.clause.before);
    edge.to = row_at(edge.clause.after);
    edge.learned_at = find(edge.clause.learned_from);
  }
  conflict.refuted = find(refuted_operation(violation));
  conflict.refutation = refutation_of(violation, history);
  return conflict;
}

std::vector<ViolationGroup> violation_groups(const Report& report, const History& history) {
  std::vector<ViolationGroup> groups = violation_groups(report);
  const auto first =
      std::ranges::find(groups, main_violation(report, history), &ViolationGroup::violation);
  if (first != groups.end()) std::rotate(groups.begin(), first, first + 1);
  return groups;
}

std::vector<ViolationGroup> violation_groups(const Report& report) {
  std::vector<ViolationGroup> groups;
  for (const Violation* v : by_cause(report)) {
    const auto same = std::find_if(groups.begin(), groups.end(), [&](const ViolationGroup& group) {
      return group.violation->operations == v->operations && group.violation->chain == v->chain &&
             group.violation->broken == v->broken;
    });
    if (same == groups.end()) {
      groups.push_back({v, {v->guarantee}});
    } else {
      same->guarantees.push_back(v->guarantee);
    }
  }
  return groups;
}

History with_short_names(const History& history) {
  History shown = history;
  shorten(shown.clients);
  shorten(shown.topics);
  shorten(shown.messages);
  return shown;
}

}  // namespace causalcheck
