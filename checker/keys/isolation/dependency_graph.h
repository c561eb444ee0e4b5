#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "checker/keys/judgement.h"
#include "checker/keys/keyed_history.h"

namespace causalcheck::keys {

/// Dependencies between transactions.
///
/// A transaction is two nodes, its begin before its commit; in an atomic graph they are one node.
/// Extra nodes stand between many transactions and many others, which keeps the graph linear. Each
/// node has a list of the edges that lead to it.
class DependencyGraph {
 public:
  using Node = std::uint32_t;
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  struct Edge {
    Node from = 0;
    Link why = Link::kSession;
    OperationIndex read = kNoOperation;  // as in Step
    OperationIndex write = kNoOperation;
    std::uint32_t choice = kNone;  // the choice of the search that added it; kNone for a fact
    Node to = 0;                   // set by add(), like `next`
    std::uint32_t next = kNone;    // the next edge to the same node
  };
  /// Each edge leads to the start of the next, and the last one to the start of the first.
  using Cycle = std::vector<Edge>;

  DependencyGraph(const KeyedHistory& history, bool atomic);

  [[nodiscard]] Node begin(TransactionIndex t) const { return atomic_ ? t : transactions_ + t; }
  [[nodiscard]] static Node commit(TransactionIndex t) { return t; }
  /// The transaction of a node; kNone for an extra node.
  [[nodiscard]] TransactionIndex transaction_of(Node node) const {
    if (node < transactions_) return node;
    return !atomic_ && node < 2 * transactions_ ? node - transactions_ : kNone;
  }
  [[nodiscard]] std::size_t node_count() const { return first_.size(); }
  [[nodiscard]] const std::vector<Edge>& edges() const { return edges_; }
  [[nodiscard]] std::uint32_t first_edge_to(Node node) const { return first_[node]; }

  Node add_node() {
    first_.push_back(kNone);
    return static_cast<Node>(first_.size() - 1);
  }
  void add(Edge edge, Node to) {
    edge.to = to;
    edge.next = first_[to];
    first_[to] = static_cast<std::uint32_t>(edges_.size());
    edges_.push_back(edge);
  }
  /// Removes the newest edges until `count` are left.
  void keep_edges(std::size_t count);

  /// Orders the transactions of each session that `counts` marks. No edge leaves a transaction of
  /// unknown outcome, because it may take effect at any later time.
  void add_sessions(const std::vector<char>& counts);
  /// The same for real time, through a chain of extra nodes. The history must have times.
  void add_real_time(const std::vector<char>& counts);

  /// Sorts `first` and then all other nodes topologically. Returns a short cycle if there is one.
  [[nodiscard]] std::optional<Cycle> sort(std::vector<Node>& order,
                                          const std::vector<Node>& first = {}) const;
  [[nodiscard]] std::optional<Cycle> find_cycle() const {
    std::vector<Node> order;
    return sort(order);
  }
  /// A cycle through one of the transactions of `cycle` that has no more steps than it.
  [[nodiscard]] Cycle shortened(Cycle cycle) const;
  /// The cycle from transaction to transaction.
  [[nodiscard]] std::vector<Step> steps_of(const Cycle& cycle) const;

 private:
  [[nodiscard]] Cycle shortest_through(Node start) const;

  const KeyedHistory* history_;
  bool atomic_;
  std::uint32_t transactions_;
  std::vector<std::uint32_t> first_;  // by node
  std::vector<Edge> edges_{};
};

}  // namespace causalcheck::keys
