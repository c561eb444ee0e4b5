#include "checker/judge/key_guarantees.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "checker/judge/keyed_view.h"
#include "checker/judge/register_witness.h"
#include "checker/judge/replica_logs.h"
#include "checker/keys/judge.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

bool is_answered_read(const Operation& o) {
  return !o.is_drain() && !o.is_write() && final_outcome(o) == Outcome::kOk;
}

keys::Judgement ask_key_checker(const KeyedView& view, keys::Guarantee id) {
  return keys::judge(view.keyed, {id})[id];
}

/// The operations of `finding` in the History, with the one that cannot be explained last.
std::vector<OperationIndex> operations_of(const keys::Finding& finding, const KeyedView& view) {
  std::vector<OperationIndex> operations;
  for (auto one = finding.operations.rbegin(); one != finding.operations.rend(); ++one) {
    operations.push_back(view.original(*one));
  }
  return operations;
}

/// The reads that were called after some write to their topic had been acknowledged.
std::uint64_t reads_after_a_write(const History& history) {
  std::vector<Position> first_ack(history.topics.size(), kNever);
  for (const Operation& o : history.operations) {
    if (!o.is_write() || final_outcome(o) != Outcome::kOk) continue;
    first_ack[o.topic] = std::min(first_ack[o.topic], o.end);
  }
  return static_cast<std::uint64_t>(std::ranges::count_if(history.operations, [&](const auto& o) {
    return is_answered_read(o) && first_ack[o.topic] < o.start;
  }));
}

void judge_linearizability(const History& history, KeyedView view, Report& report) {
  // `retries: none` speaks of acknowledged writes. One of unknown outcome may land twice anyway.
  Retries& retries = view.keyed.rules.retries;
  if (retries == Retries::kNone) retries = Retries::kUndeclared;
  // Equal positions do not precede each other, not even for one client.
  for (Position& called : view.keyed.called) called *= 2;
  for (Position& ended : view.keyed.ended) ended = ended == kNever ? kNever : 2 * ended + 1;
  Judgement& judgement = report[Guarantee::kRealTime];
  const keys::Judgement found = ask_key_checker(view, keys::Guarantee::kRealTime);
  judgement.judged = reads_after_a_write(history);
  if (found.answer == keys::Answer::kBreaks) {
    record_break(judgement, Guarantee::kRealTime,
                 register_violation(history, operations_of(*found.finding, view)));
  } else if (found.answer == keys::Answer::kHolds && retries == Retries::kAtLeastOnce) {
    judgement.why = "without offsets, a duplicate cannot be distinguished from a stale read";
  } else {
    take_answer(found, "no read was called after a write had been acknowledged", judgement, report);
  }
}

void judge_memory(const KeyedView& view, Report& report) {
  Judgement& judgement = report[Guarantee::kCausalMemory];
  const keys::Judgement found = ask_key_checker(view, keys::Guarantee::kCausalMemory);
  judgement.judged = report.counts.foreign_observes;
  if (found.answer != keys::Answer::kBreaks) {
    return take_answer(found, "no client read what another one wrote", judgement, report);
  }
  Violation violation;
  violation.reason = Reason::kNoOrderForClient;
  for (const keys::Step& step : found.finding->steps) {
    if (step.read != keys::kNoOperation) violation.operations.push_back(view.original(step.read));
  }
  for (const OperationIndex i : operations_of(*found.finding, view)) {
    violation.operations.push_back(i);
  }
  record_break(judgement, Guarantee::kCausalMemory, std::move(violation));
}

/// Replicas are the nodes and the clients: a client with a cache of its own is one.
void judge_convergence(const History& history, KeyedView view, Report& report) {
  std::vector<OperationIndex> lines = final_reads_of_clients(history);
  if (!history.declared.partial_replicas || history.nodes.size() < 2) {
    lines.insert(lines.end(), view.final_lines.begin(), view.final_lines.end());
  }
  // A write of unknown outcome may land between two final reads, so its value proves nothing.
  std::vector<std::pair<TopicId, keys::Value>> may_land;
  std::vector<bool> written(history.topics.size(), false);
  for (const Operation& o : history.operations) {
    if (!o.is_write()) continue;
    if (final_outcome(o) == Outcome::kInfo) may_land.emplace_back(o.topic, keyed_value(o));
    if (final_outcome(o) == Outcome::kOk) written[o.topic] = true;
  }
  std::ranges::sort(may_land);
  Judgement& judgement = report[Guarantee::kConvergence];
  const bool has_compared_logs = judgement.judged > 0;
  std::vector<bool> has_first(history.topics.size(), false);
  view.keyed.final_reads.clear();
  for (const OperationIndex i : lines) {
    const Operation& o = history.operations[i];
    if (is_cache_miss(o, history.declared)) continue;
    if (std::ranges::binary_search(may_land, std::pair(o.topic, keyed_value(o)))) continue;
    // The index of the line stands for its replica, and leads back from a finding.
    view.keyed.final_reads.push_back({keyed_value(o), view.key_of[o.topic], i, kNoSlot});
    if (has_first[o.topic] && written[o.topic]) ++judgement.judged;
    has_first[o.topic] = true;
  }
  view.keyed.rules.claims.insert(keys::Guarantee::kConvergence);
  const keys::Judgement found = ask_key_checker(view, keys::Guarantee::kConvergence);
  if (found.answer == keys::Answer::kNotApplicable && has_compared_logs) {
    judgement.answer = Answer::kHolds;
    return;
  }
  if (found.answer != keys::Answer::kBreaks) {
    return take_answer(found, "no written key had two final reads", judgement, report);
  }
  Violation violation;
  violation.reason = Reason::kReplicasDiffer;
  for (const keys::FinalRead& read : found.finding->final_reads) {
    violation.operations.push_back(read.replica);
  }
  record_break(judgement, Guarantee::kConvergence, std::move(violation));
}

/// The first line by which the client or node of `list` saw `value`.
OperationIndex sighting_of(keys::Value value, const keys::ListRead& list, const KeyedView& view,
                           const History& history) {
  const Operation& last = history.operations[view.original(list.read)];
  const auto found = std::ranges::find_if(history.operations, [&](const Operation& o) {
    return !o.is_write() && o.client == last.client && o.topic == last.topic &&
           (!o.is_drain() || o.node == last.node) && keyed_value(o) == value;
  });
  return static_cast<OperationIndex>(found - history.operations.begin());
}

/// Two versions as one list of `finding` has them, and then as the other one has them.
std::vector<OperationIndex> opposite_sightings(const keys::Finding& finding, const KeyedView& view,
                                               const History& history) {
  const auto& lists = view.keyed.lists;
  const auto one = std::ranges::find(lists, finding.operations.front(), &keys::ListRead::read);
  const auto other = std::ranges::find(lists, finding.operations.back(), &keys::ListRead::read);
  std::map<keys::Value, std::size_t> place;
  for (const keys::Value value : other->elements) place.emplace(value, place.size());
  std::optional<keys::Value> before;
  for (const keys::Value value : one->elements) {
    if (!place.contains(value)) continue;
    if (before && place[value] < place[*before]) {
      return {sighting_of(*before, *one, view, history), sighting_of(value, *one, view, history),
              sighting_of(value, *other, view, history),
              sighting_of(*before, *other, view, history)};
    }
    before = value;
  }
  return {};
}

void judge_version_order(const History& history, const KeyedView& view, Report& report) {
  Judgement& judgement = report[Guarantee::kVersionOrder];
  std::vector<bool> has_first(view.keyed.key_count(), false);
  for (const keys::KeyIndex key : view.ordered_keys) {
    if (has_first[key]) ++judgement.judged;
    has_first[key] = true;
  }
  const keys::Judgement found = ask_key_checker(view, keys::Guarantee::kVersionOrder);
  if (found.answer != keys::Answer::kBreaks) {
    return take_answer(found, "no two clients or nodes saw several versions of one topic",
                       judgement, report);
  }
  Violation violation;
  violation.reason = Reason::kOppositeOrders;
  violation.operations = opposite_sightings(*found.finding, view, history);
  record_break(judgement, Guarantee::kVersionOrder, std::move(violation));
}

}  // namespace

std::vector<OperationIndex> final_reads_of_clients(const History& history) {
  Position last_write = 0;
  std::map<std::pair<ClientId, TopicId>, OperationIndex> last;
  std::vector<bool> ended_well(history.clients.size(), false);
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    if (o.is_drain()) continue;
    ended_well[o.client] = final_outcome(o) == Outcome::kOk;
    if (o.is_write()) {
      last_write = std::max(last_write, o.end == kNever ? o.start : o.end);
    } else {
      last[{o.client, o.topic}] = i;
    }
  }
  const std::vector<bool> live = live_clients(history);
  std::vector<OperationIndex> reads;
  for (const auto& [reader, i] : last) {
    const Operation& o = history.operations[i];
    if (live[o.client] && ended_well[o.client] && is_answered_read(o) && o.start > last_write) {
      reads.push_back(i);
    }
  }
  return reads;
}

void record_break(Judgement& judgement, Guarantee id, Violation violation) {
  violation.guarantee = id;
  judgement.answer = Answer::kBreaks;
  judgement.broken = 1;
  judgement.violation = std::move(violation);
}

void take_answer(const keys::Judgement& found, std::string_view idle, Judgement& judgement,
                 Report& report) {
  if (found.answer == keys::Answer::kUnknown) {
    judgement.undecided = true;
    judgement.why = "undecided: " + found.why;
    if (report.why.empty()) report.why = judgement.why;
  } else if (judgement.judged == 0) {
    judgement.why = idle;
  } else if (found.answer == keys::Answer::kNotApplicable) {
    judgement.why = found.why;
  } else {
    judgement.answer = Answer::kHolds;
  }
}

void judge_as_keys(const History& history, GuaranteeSet ids, Report& report) {
  for (const Guarantee id : all_guarantees()) {
    if (!ids.contains(id) || !report[id].why.empty()) continue;
    if (id == Guarantee::kConvergence) compare_replica_logs(history, report[id]);
    if (report[id].answer == Answer::kBreaks) continue;
    const bool of_lists = id == Guarantee::kVersionOrder;
    std::optional<KeyedView> view = keyed_view(history, {.versions = !of_lists, .lists = of_lists});
    if (!view && id == Guarantee::kConvergence && report[id].judged > 0) {
      report[id].answer = Answer::kHolds;
    } else if (!view) {
      report[id].why = kFeedHasNoKeys;
    } else if (id == Guarantee::kRealTime) {
      judge_linearizability(history, *std::move(view), report);
    } else if (id == Guarantee::kCausalMemory) {
      judge_memory(*view, report);
    } else if (id == Guarantee::kConvergence) {
      judge_convergence(history, *std::move(view), report);
    } else if (of_lists) {
      judge_version_order(history, *view, report);
    }
  }
}

}  // namespace causalcheck
