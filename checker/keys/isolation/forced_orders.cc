#include "checker/keys/isolation/forced_orders.h"

#include <algorithm>
#include <utility>

namespace causalcheck::keys {
namespace {

class ForcedOrders {
 public:
  ForcedOrders(const Sources& sources, const VersionChains& chains, DependencyGraph& graph,
               std::size_t& steps_left)
      : sources_(sources),
        chains_(chains),
        graph_(graph),
        steps_left_(steps_left),
        words_(graph.node_count() / 64 + 1) {}

  std::vector<AssumedOrder> find() {
    std::vector<Node> order;
    for (bool changed = true; changed && steps_left_ > 0 && !graph_.sort(order);) {
      const std::size_t known = forced_.size();
      find_ancestors(order);
      for (const std::vector<Ends>& of_key : chains_by_key(order)) compare(of_key);
      changed = forced_.size() > known;
    }
    return std::move(forced_);
  }

 private:
  using Node = DependencyGraph::Node;
  static constexpr std::size_t kLooksOfAStep = 64;
  /// The nodes at which the edges between two chains start and end.
  struct Ends {
    std::uint32_t chain = 0;
    Node first_begin = 0;
    Node first_commit = 0;
    Node last_commit = 0;
    Node readers = 0;
  };

  void spend(std::size_t looks) { steps_left_ -= std::min(steps_left_, looks / kLooksOfAStep + 1); }
  [[nodiscard]] bool reaches(Node from, Node to) const {
    return (ancestors_[to * words_ + from / 64] >> (from % 64) & 1U) != 0;
  }
  void inherit(Node from, Node to) {
    const std::uint64_t* const source = &ancestors_[from * words_];
    std::uint64_t* const target = &ancestors_[to * words_];
    for (std::size_t at = 0, end = words_; at < end; ++at) target[at] |= source[at];
    spend(words_);
  }

  void find_ancestors(const std::vector<Node>& order) {
    ancestors_.assign(order.size() * words_, 0);
    for (const Node node : order) {
      ancestors_[node * words_ + node / 64] = std::uint64_t{1} << (node % 64);
      for (auto at = graph_.first_edge_to(node); at != DependencyGraph::kNone;
           at = graph_.edges()[at].next) {
        if (!reaches(graph_.edges()[at].from, node)) inherit(graph_.edges()[at].from, node);
      }
    }
  }

  /// The chains that start at a blind write, as `order` has their first commits.
  [[nodiscard]] std::vector<std::vector<Ends>> chains_by_key(const std::vector<Node>& order) const {
    std::vector<std::vector<Ends>> by_key;
    for (std::uint32_t index = 0; index < chains_.chains().size(); ++index) {
      const VersionChains::Chain& chain = chains_.chains()[index];
      if (chain.first == source::kInitialState) {
        by_key.emplace_back();
        continue;
      }
      const TransactionIndex first = sources_.transaction_of[chain.first];
      by_key[chain.key].push_back({index, graph_.begin(first), DependencyGraph::commit(first),
                                   DependencyGraph::commit(sources_.transaction_of[chain.last]),
                                   chains_.readers_of(graph_, index)});
    }
    std::vector<std::size_t> place(order.size());
    for (std::size_t at = 0; at < order.size(); ++at) place[order[at]] = at;
    for (std::vector<Ends>& of_key : by_key) {
      std::ranges::sort(of_key, {}, [&](const Ends& ends) { return place[ends.first_commit]; });
    }
    return by_key;
  }

  /// Takes the nearest earlier chain first, so that the orders of the others mostly follow.
  void compare(const std::vector<Ends>& of_key) {
    for (const Ends& later : of_key) {
      if (steps_left_ == 0) return;
      spend(8 * of_key.size());
      for (auto earlier = of_key.rbegin(); earlier != of_key.rend(); ++earlier) {
        const bool is_forced = reaches(earlier->first_begin, later.last_commit) ||
                               reaches(earlier->first_commit, later.readers);
        if (earlier->chain == later.chain || !is_forced ||
            (reaches(earlier->last_commit, later.first_begin) &&
             reaches(earlier->readers, later.first_commit))) {
          continue;
        }
        forced_.push_back({earlier->chain, later.chain, graph_.edges().size()});
        chains_.order(graph_, earlier->chain, later.chain,
                      static_cast<std::uint32_t>(forced_.size() - 1));
        inherit(earlier->last_commit, later.first_begin);
        inherit(earlier->last_commit, later.first_commit);
        inherit(earlier->readers, later.first_commit);
      }
    }
  }

  const Sources& sources_;
  const VersionChains& chains_;
  DependencyGraph& graph_;
  std::size_t& steps_left_;
  std::size_t words_;
  std::vector<std::uint64_t> ancestors_{};  // by node a set of nodes, with itself
  std::vector<AssumedOrder> forced_{};
};

}  // namespace

std::vector<AssumedOrder> add_forced_orders(const Sources& sources, const VersionChains& chains,
                                            DependencyGraph& graph, std::size_t& steps_left) {
  constexpr std::size_t kNodesMax = 50'000;  // 300 MiB
  if (graph.node_count() > kNodesMax) return {};
  return ForcedOrders(sources, chains, graph, steps_left).find();
}

}  // namespace causalcheck::keys
