#include "checker/explain/explain_keys.h"

#include <algorithm>

#include "checker/told.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

std::string value_name(const Operation& o, const History& history) {
  return told::message_of(o, history);
}

/// "B", or for a drain line "node n1" or "the final read".
std::string replica_name(const Operation& o, const History& history) {
  if (!o.is_drain()) return told::client(o.client, history);
  return o.node == 0 ? "the store" : "node " + visible(history.nodes[o.node - 1]);
}

/// "B read A1 on t0", "A wrote A1 to t0"
std::string access_text(const Operation& o, const History& history) {
  const std::string who = told::client(o.client, history);
  const std::string topic = told::topic_name(o.topic, history);
  if (!o.is_write()) return who + " read " + value_name(o, history) + " on " + topic;
  const std::string condition =
      o.is_conditional() ? " in place of " + told::name(o.expected, history) : "";
  return who + " wrote " + value_name(o, history) + " to " + topic + condition;
}

std::string stale_read_sentence(const Violation& v, const History& history) {
  const Operation& read = history.operations[v.operations.back()];
  const Operation& newer = history.operations[v.operations[v.operations.size() - 2]];
  const std::string other = told::client(newer.client, history);
  const std::string proof =
      newer.is_write() ? other + "'s later " + value_name(newer, history) + " had been acknowledged"
                       : other + " had read " + value_name(newer, history) + " in its place";
  return access_text(read, history) + ", though " + proof + " before this read was called";
}

/// "transaction 3 of B", or "B" for an operation on its own.
std::string transaction_name(const Operation& o, const History& history) {
  const std::string who = told::client(o.client, history);
  if (o.transaction != 0) return "transaction " + std::to_string(o.transaction) + " of " + who;
  return who + (o.is_write() ? "'s write of " + value_name(o, history)
                             : "'s read of " + told::topic_name(o.topic, history));
}

std::string edge_reason(const TransactionEdge& edge, const History& history) {
  const Operation& from = history.operations[edge.from];
  const Operation& to = history.operations[edge.to];
  const std::string topic = told::topic_name(to.topic, history);
  switch (edge.kind) {
    case DependencyKind::kSession:
      return told::client(to.client, history) + " ran them in this order";
    case DependencyKind::kRealTime:
      return "the first had ended before the second was called";
    case DependencyKind::kWriteRead:
      return "the second read " + value_name(from, history) + " on " + topic +
             ", which the first wrote";
    case DependencyKind::kWriteWrite:
      return "the second's " + value_name(to, history) + " is a later version of " + topic +
             " than the first's " + value_name(from, history);
    case DependencyKind::kReadWrite:
      return "the first read " + value_name(from, history) + " on " + topic +
             ", and missed the second's later " + value_name(to, history);
  }
  return {};
}

std::string cycle_sentence(const Violation& v, const History& history) {
  std::string text = v.anomaly + ": ";
  if (v.cycle.empty()) return text + "no order of the transactions explains what they read";
  constexpr std::size_t kNamedMax = 4;
  for (std::size_t at = 0; at < std::min(v.cycle.size(), kNamedMax); ++at) {
    if (at > 0) text += at + 1 == v.cycle.size() ? " and " : ", ";
    text += transaction_name(history.operations[v.cycle[at].from], history);
  }
  if (v.cycle.size() > kNamedMax) {
    text += " and " + std::to_string(v.cycle.size() - kNamedMax) + " more";
  }
  return text + (v.cycle.size() == 2 ? " each have to come before the other"
                                     : " each have to come before the next, in a cycle");
}

}  // namespace

std::string key_sentence(const Violation& v, const History& history) {
  if (v.reason == Reason::kDependencyCycle) return cycle_sentence(v, history);
  if (v.operations.empty()) return std::string(to_string(v.reason));
  const Operation& first = history.operations[v.operations.front()];
  const Operation& last = history.operations[v.operations.back()];
  const std::string topic = told::topic_name(last.topic, history);
  switch (v.reason) {
    case Reason::kStaleRead:
      return stale_read_sentence(v, history);
    case Reason::kNotLinearizable:
      return "no order of the operations on " + topic + " that respects real time explains that " +
             access_text(last, history);
    case Reason::kReplicasDiffer:
      return "after the last write, " + topic + " is " + value_name(first, history) + " for " +
             replica_name(first, history) + " and " + value_name(last, history) + " for " +
             replica_name(last, history);
    case Reason::kReplicaLacksWrite:
      return replica_name(last, history) + " lacks the acknowledged " +
             told::name(first.message, history) + " on " + topic + ", which " +
             replica_name(history.operations[v.operations[1]], history) + " has";
    case Reason::kOppositeOrders:
      return replica_name(first, history) + " saw " + value_name(first, history) + " before " +
             value_name(history.operations[v.operations[1]], history) + " on " + topic + ", and " +
             replica_name(last, history) + " saw them in the opposite order";
    default:
      return "no single order of the writes explains all that " +
             told::client(last.client, history) + " read, up to when " + access_text(last, history);
  }
}

std::string cycle_lines(const Violation& v, const History& history) {
  std::string text;
  const auto add = [&](const char* title, const std::vector<TransactionEdge>& cycle) {
    if (!cycle.empty()) text += title;
    for (const TransactionEdge& edge : cycle) {
      text += "    " + transaction_name(history.operations[edge.from], history) + " -" +
              std::string(to_string(edge.kind)) + "-> " +
              transaction_name(history.operations[edge.to], history) + ": " +
              edge_reason(edge, history) + (edge.assumed ? " (assumed)" : "") + '\n';
    }
  };
  add("  the cycle:\n", v.cycle);
  add("  and if the writes were in the opposite order:\n", v.other_cycle);
  return text;
}

}  // namespace causalcheck
