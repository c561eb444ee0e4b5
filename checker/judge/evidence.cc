// Which operations show a violation: evidence_of of checker/explain.h.
#include "checker/judge/evidence.h"

#include <set>
#include <vector>

#include "checker/explain.h"
#include "checker/judge/clause_graph.h"

namespace causalcheck {
namespace {

OperationIndex operation_of(const Symbol& symbol, const Timeline& timeline) {
  const std::uint32_t event = timeline.event_at(symbol);
  return event == kNoEvent ? kNoOperation : timeline.events[event].operation;
}

/// The first read by which the client of `later` came to know a message that `wanted` is true for.
OperationIndex first_read(const std::vector<bool>& wanted, const Operation& later,
                          const History& history) {
  const Position until = history.declared.reads == Reads::kFeed ? later.end : later.start;
  OperationIndex first = kNoOperation;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_write() || o.client != later.client || o.end >= until || o.message == kNothing ||
        o.outcome != Outcome::kOk || !wanted[o.message]) {
      continue;
    }
    if (first == kNoOperation || o.end < history.operations[first].end) first = i;
  }
  return first;
}

/// The publish of the message that two conditional writes replaced.
OperationIndex replaced_by(const Violation& v, const History& history) {
  const MessageId message = history.operations[v.operations[0]].expected;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_write() && !o.is_drain() && o.message == message && o.outcome == Outcome::kOk) {
      return i;
    }
  }
  return kNoOperation;
}

/// How who learned the P3 clause `clause` had come to know the first of its two messages: by
/// reading it or, on another topic, one that depends on it.
std::vector<OperationIndex> came_to_know(const Clause& clause, OperationIndex publish,
                                         const History& history, const Timeline& timeline) {
  const Operation& later = history.operations[clause.learned_from];
  if (publish == kNoOperation) return {};
  const Operation& sent = history.operations[publish];
  std::vector<bool> wanted(history.messages.size(), false);
  wanted[sent.message] = true;
  const OperationIndex itself = first_read(wanted, later, history);
  if (itself != kNoOperation) return {itself};
  if (sent.client == later.client) return {};  // its own, which was acknowledged
  for (const Operation& o : history.operations) {
    if (o.client == later.client && !o.is_write() && o.end < later.start && o.message != kNothing) {
      wanted[o.message] = true;
    }
  }
  const std::vector<Clause> chain = ClauseGraph(history, timeline).chain(sent.message, wanted);
  if (chain.empty()) return {};
  const OperationIndex effect = operation_of(chain.back().after, timeline);
  wanted.assign(wanted.size(), false);
  wanted[history.operations[effect].message] = true;
  return {effect, first_read(wanted, later, history)};
}

/// The write of what `read` shows, to another topic.
OperationIndex written_to_other_topic(const Operation& read, const History& history) {
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_write() && o.message == read.message && o.topic != read.topic) return i;
  }
  return kNoOperation;
}

/// The last write to the topic of `read` that was called before `read` returned.
OperationIndex last_write_before(const Operation& read, const History& history) {
  OperationIndex last = kNoOperation;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (!o.is_write() || o.is_drain() || o.topic != read.topic || o.start >= read.end) continue;
    if (last == kNoOperation || o.start > history.operations[last].start) last = i;
  }
  return last;
}

}  // namespace

OperationIndex decisive_of(const Violation& v, const History& history) {
  if (v.reason == Reason::kUndecodable && !v.operations.empty()) {
    return last_write_before(history.operations[v.operations.back()], history);
  }
  if (v.reason == Reason::kNobodyWrote && !v.operations.empty()) {
    return written_to_other_topic(history.operations[v.operations.back()], history);
  }
  const bool never_came = v.reason == Reason::kNeverDelivered && v.operations.size() > 1;
  if ((!never_came && v.reason != Reason::kMissingAtDrain) || v.operations.empty()) {
    return kNoOperation;
  }
  const Operation& missing = history.operations[v.operations[0]];
  const ClientId reader = never_came ? history.operations[v.operations[1]].client : kDrainClient;
  OperationIndex decisive = kNoOperation;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_write() || o.client != reader || o.topic != missing.topic) continue;
    if (o.outcome != Outcome::kOk || o.end == kNever) continue;
    const bool lies_behind = o.message != kNothing && o.slot > missing.slot;
    const bool is_empty_log = !never_came && o.message == kNothing;
    if (missing.slot == kNoSlot ? !is_empty_log : !lies_behind && !is_empty_log) continue;
    const bool is_first = decisive == kNoOperation || o.slot < history.operations[decisive].slot;
    if (is_first) decisive = i;
  }
  return decisive;
}

std::vector<OperationIndex> evidence_of(const Violation& v, const History& history,
                                        const Timeline& timeline) {
  std::set<OperationIndex> shown(v.operations.begin(), v.operations.end());
  std::vector<Clause> clauses = v.chain;
  if (v.broken) clauses.push_back(*v.broken);
  for (const Clause& clause : clauses) {
    const OperationIndex before = operation_of(clause.before, timeline);
    shown.insert({clause.learned_from, before, operation_of(clause.after, timeline)});
    if (clause.why != Principle::kObservedOrder) continue;
    const auto known = came_to_know(clause, before, history, timeline);
    shown.insert(known.begin(), known.end());
  }
  if (v.reason == Reason::kReplacedTwice) shown.insert(replaced_by(v, history));
  shown.insert(decisive_of(v, history));
  shown.erase(kNoOperation);
  return {shown.begin(), shown.end()};
}

}  // namespace causalcheck
