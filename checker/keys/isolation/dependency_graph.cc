#include "checker/keys/isolation/dependency_graph.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace causalcheck::keys {

DependencyGraph::DependencyGraph(const KeyedHistory& history, bool atomic)
    : history_(&history),
      atomic_(atomic),
      transactions_(static_cast<std::uint32_t>(history.transaction_count())),
      first_((atomic ? 1 : 2) * history.transaction_count(), kNone) {
  edges_.reserve(history.operations.size() + 2 * history.transaction_count());
  for (TransactionIndex t = 0; t < transactions_ && !atomic; ++t) add({begin(t)}, commit(t));
}

void DependencyGraph::keep_edges(std::size_t count) {
  for (; edges_.size() > count; edges_.pop_back()) first_[edges_.back().to] = edges_.back().next;
}

void DependencyGraph::add_sessions(const std::vector<char>& counts) {
  for (SessionIndex s = 0; s < history_->session_count(); ++s) {
    TransactionIndex last = kNone;
    for (auto t = history_->session_begin[s]; t < history_->session_begin[s + 1]; ++t) {
      if (counts[t] == 0) continue;
      if (last != kNone) add({commit(last), Link::kSession}, begin(t));
      if (history_->outcomes[t] == Outcome::kOk) last = t;
    }
  }
}

void DependencyGraph::add_real_time(const std::vector<char>& counts) {
  std::vector<std::pair<Position, TransactionIndex>> ends;
  for (TransactionIndex t = 0; t < transactions_; ++t) {
    if (history_->outcomes[t] == Outcome::kOk) ends.emplace_back(history_->ended[t], t);
  }
  std::sort(ends.begin(), ends.end());
  const auto first_moment = static_cast<Node>(node_count());
  for (const auto& [time, t] : ends) {
    const Node moment = add_node();
    if (moment != first_moment) add({moment - 1, Link::kRealTime}, moment);
    add({commit(t), Link::kRealTime}, moment);
  }
  for (TransactionIndex t = 0; t < transactions_; ++t) {
    if (counts[t] == 0) continue;
    const auto earlier = static_cast<Node>(
        std::lower_bound(ends.begin(), ends.end(), std::pair{history_->called[t], 0U}) -
        ends.begin());
    if (earlier > 0) add({first_moment + earlier - 1, Link::kRealTime}, begin(t));
  }
}

std::optional<DependencyGraph::Cycle> DependencyGraph::sort(std::vector<Node>& order,
                                                            const std::vector<Node>& first) const {
  enum class State : std::uint8_t { kUnseen, kOnPath, kSorted };
  std::vector<State> states(node_count(), State::kUnseen);
  std::vector<std::pair<Node, std::uint32_t>> path;  // each waits, by its edge, for the next
  const auto enter = [&](Node node) {
    states[node] = State::kOnPath;
    path.emplace_back(node, first_[node]);
  };
  order.clear();
  for (std::size_t at = 0; at < first.size() + node_count(); ++at) {
    const Node root = at < first.size() ? first[at] : static_cast<Node>(at - first.size());
    if (states[root] == State::kUnseen) enter(root);
    while (!path.empty()) {
      auto& [node, edge] = path.back();
      while (edge != kNone && states[edges_[edge].from] == State::kSorted) edge = edges_[edge].next;
      if (edge == kNone) {
        states[node] = State::kSorted;
        order.push_back(node);
        path.pop_back();
      } else if (states[edges_[edge].from] == State::kUnseen) {
        enter(edges_[edge].from);
      } else {
        Cycle cycle;
        for (; cycle.empty() || cycle.back().to != cycle.front().from; path.pop_back()) {
          cycle.push_back(edges_[path.back().second]);
        }
        return shortened(std::move(cycle));
      }
    }
  }
  return std::nullopt;
}

DependencyGraph::Cycle DependencyGraph::shortened(Cycle cycle) const {
  constexpr std::size_t kLargeGraph = 100'000;
  std::size_t starts = edges_.size() < kLargeGraph ? 32 : 4;
  Cycle best = cycle;
  std::size_t fewest = steps_of(best).size();
  for (const Edge& edge : cycle) {
    if (transaction_of(edge.to) == kNone) continue;
    if (fewest <= 2 || starts-- == 0) break;
    Cycle other = shortest_through(edge.to);
    const std::size_t steps = steps_of(other).size();
    if (steps == 0 || steps >= fewest) continue;
    fewest = steps;
    best = std::move(other);
  }
  return best;
}

/// A breadth-first search in which only the edges that leave a transaction for another one count,
/// and those of a session do not.
DependencyGraph::Cycle DependencyGraph::shortest_through(Node start) const {
  std::vector<std::uint32_t> leads_on(node_count(), kNone);
  std::deque<std::uint32_t> open;
  const auto expand = [&](Node node) {
    for (std::uint32_t at = first_[node]; at != kNone; at = edges_[at].next) {
      const Edge& edge = edges_[at];
      if (edge.why == Link::kSession || transaction_of(edge.from) == kNone) {
        open.push_front(at);
      } else {
        open.push_back(at);
      }
    }
  };
  expand(start);
  while (!open.empty() && leads_on[start] == kNone) {
    const std::uint32_t at = open.front();
    open.pop_front();
    if (leads_on[edges_[at].from] != kNone) continue;
    leads_on[edges_[at].from] = at;
    expand(edges_[at].from);
  }
  Cycle cycle;
  if (leads_on[start] == kNone) return cycle;
  for (Node node = start; cycle.empty() || node != start; node = cycle.back().to) {
    cycle.push_back(edges_[leads_on[node]]);
  }
  return cycle;
}

std::vector<Step> DependencyGraph::steps_of(const Cycle& cycle) const {
  // Starting at a dependency keeps a run of session edges in one piece.
  const auto start = std::find_if(cycle.begin(), cycle.end(), [&](const Edge& edge) {
    return transaction_of(edge.from) != kNone && edge.why != Link::kSession;
  });
  std::vector<Step> steps;
  Step step;
  for (std::size_t at = 0; at < cycle.size(); ++at) {
    const Edge& edge = cycle[(static_cast<std::size_t>(start - cycle.begin()) + at) % cycle.size()];
    if (transaction_of(edge.from) != kNone) step = {transaction_of(edge.from), 0, edge.why};
    step.read = std::min(step.read, edge.read);
    step.write = std::min(step.write, edge.write);
    step.assumed = step.assumed || edge.choice != kNone;
    step.to = transaction_of(edge.to);
    if (step.to == kNone || step.to == step.from) continue;
    const bool is_transitive = step.why == Link::kSession || step.why == Link::kRealTime;
    if (is_transitive && !steps.empty() && steps.back().why == step.why) {
      steps.back().to = step.to;
    } else {
      steps.push_back(step);
    }
  }
  return steps;
}

}  // namespace causalcheck::keys
