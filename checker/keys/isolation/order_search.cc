#include "checker/keys/isolation/order_search.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "checker/keys/isolation/forced_orders.h"

namespace causalcheck::keys {
namespace {

class OrderSearch {
 public:
  OrderSearch(const Sources& sources, const VersionChains& chains, DependencyGraph& graph,
              const std::vector<TransactionIndex>& likely, std::vector<AssumedOrder> forced,
              std::size_t& steps_left)
      : sources_(sources),
        chains_(chains),
        graph_(graph),
        likely_(likely),
        steps_left_(steps_left),
        assumed_(std::move(forced)),
        choices_(assumed_.size()),
        place_(graph.node_count(), kUnplaced),
        first_started_(likely.size(), kNone),
        next_started_(chains.chains().size(), kNone),
        previous_(chains.chains().size(), kNone) {
    for (std::uint32_t chain = 0; chain < chains.chains().size(); ++chain) {
      if (chains.chains()[chain].first == source::kInitialState) {
        holder_.push_back(chain);
      } else {
        next_started_[chain] = std::exchange(first_started_[starter(chain)], chain);
      }
    }
  }

  SearchedOrder run() {
    if (!assumed_.empty()) {
      if (const auto cycle = graph_.find_cycle()) return refutation(*cycle);
    }
    while (root_ < likely_.size()) {
      const TransactionIndex t = likely_[root_];
      if (chains_.counts()[t] == 0 || is_placed(DependencyGraph::commit(t))) {
        ++root_;
        continue;
      }
      std::optional<Deadlock> deadlock = schedule(DependencyGraph::commit(t));
      if (!deadlock) continue;
      if (steps_left_ == 0) return {};
      if (!deadlock->swaps.empty()) {
        choices_.push_back({{}, std::move(deadlock->swaps), std::move(deadlock->depends_on)});
      } else if (!backjump(deadlock->depends_on)) {
        return refutation(graph_.shortened(std::move(deadlock->cycle)));
      }
      swap_next();
    }
    return {Answer::kHolds, std::move(order_)};
  }

 private:
  using Node = DependencyGraph::Node;
  using Edge = DependencyGraph::Edge;
  static constexpr std::uint32_t kNone = DependencyGraph::kNone;
  static constexpr std::uint32_t kUnplaced = kNone;
  static constexpr std::uint32_t kWaiting = kNone - 1;
  static constexpr std::size_t kStepsOfADeadlock = 32;

  /// One chain waits for another that holds their key.
  struct Wait {
    std::uint32_t holder = kNone;
    std::uint32_t waiter = kNone;
  };
  struct Frame {
    Node node = 0;
    std::uint32_t edge = kNone;  // the next one to look at
    Edge blocked_by{};
    Wait wait{};  // when that edge is a lock
  };
  /// A cycle, and the choice between the swaps that would open it.
  struct Deadlock {
    DependencyGraph::Cycle cycle{};
    std::vector<Wait> swaps{};             // not tried yet
    std::set<std::uint32_t> depends_on{};  // earlier choices behind it and its failed swaps
  };

  [[nodiscard]] bool is_placed(Node node) const { return place_[node] < kWaiting; }
  [[nodiscard]] TransactionIndex starter(std::uint32_t chain) const {
    return sources_.transaction_of[chains_.chains()[chain].first];
  }
  void spend(std::size_t steps) { steps_left_ -= std::min(steps_left_, steps); }

  /// Places `root` after all that it waits for.
  std::optional<Deadlock> schedule(Node root) {
    enter(root);
    while (!path_.empty()) {
      Frame& frame = path_.back();
      if (!find_edge(frame) && !find_lock(frame)) {
        place(frame.node);
        path_.pop_back();
      } else if (place_[frame.blocked_by.from] == kWaiting) {
        return leave_path();
      } else {
        enter(frame.blocked_by.from);
      }
    }
    return std::nullopt;
  }

  void enter(Node node) {
    place_[node] = kWaiting;
    path_.push_back({node, graph_.first_edge_to(node)});
  }

  bool find_edge(Frame& frame) {
    for (; frame.edge != kNone; frame.edge = graph_.edges()[frame.edge].next) {
      spend(1);
      if (is_placed(graph_.edges()[frame.edge].from)) continue;
      frame.blocked_by = graph_.edges()[frame.edge];
      return true;
    }
    return false;
  }

  /// A chain begins after the last commit of the one before it, and commits after its readers.
  bool find_lock(Frame& frame) {
    const TransactionIndex t = graph_.transaction_of(frame.node);
    if (t == kNone) return false;
    const bool begins = frame.node == graph_.begin(t);
    for (std::uint32_t chain = first_started_[t]; chain != kNone; chain = next_started_[chain]) {
      spend(1);
      const VersionChains::Chain& own = chains_.chains()[chain];
      const std::uint32_t holder = begins ? holder_[own.key] : previous_[chain];
      const OperationIndex last = chains_.chains()[holder].last;
      const Node readers = chains_.readers_of(graph_, holder);
      const auto assumed = static_cast<std::uint32_t>(choices_.size());
      if (last != source::kInitialState &&
          !is_placed(DependencyGraph::commit(sources_.transaction_of[last]))) {
        frame.blocked_by = {DependencyGraph::commit(sources_.transaction_of[last]),
                            Link::kWriteWrite,
                            own.first,
                            last,
                            assumed,
                            frame.node};
      } else if (frame.node == DependencyGraph::commit(t) && !is_placed(readers)) {
        frame.blocked_by = {readers,   Link::kReadWrite, kNoOperation,
                            own.first, assumed,          frame.node};
      } else {
        continue;
      }
      frame.wait = {holder, chain};
      return true;
    }
    return false;
  }

  /// The first chain that a transaction starts at `node`; kNone if it is no begin.
  [[nodiscard]] std::uint32_t started_at(Node node) const {
    const TransactionIndex t = graph_.transaction_of(node);
    return t != kNone && node == graph_.begin(t) ? first_started_[t] : kNone;
  }

  void place(Node node) {
    place_[node] = static_cast<std::uint32_t>(order_.size());
    order_.push_back(node);
    roots_.push_back(root_);
    for (std::uint32_t chain = started_at(node); chain != kNone; chain = next_started_[chain]) {
      previous_[chain] = std::exchange(holder_[chains_.chains()[chain].key], chain);
    }
  }

  void unplace(Node node) {
    for (; is_placed(node); order_.pop_back(), roots_.pop_back()) {
      const Node last = order_.back();
      for (std::uint32_t chain = started_at(last); chain != kNone; chain = next_started_[chain]) {
        holder_[chains_.chains()[chain].key] = previous_[chain];
      }
      place_[last] = kUnplaced;
      root_ = roots_.back();
    }
  }

  /// The last node of the path waits for an earlier one.
  Deadlock leave_path() {
    Deadlock deadlock;
    const Node awaited = path_.back().blocked_by.from;
    for (bool in_cycle = true; !path_.empty(); path_.pop_back()) {
      const Frame& frame = path_.back();
      place_[frame.node] = kUnplaced;
      if (!in_cycle) continue;
      deadlock.cycle.push_back(frame.blocked_by);
      if (frame.wait.holder != kNone) {
        deadlock.swaps.push_back(frame.wait);
      } else if (frame.blocked_by.choice != kNone) {
        deadlock.depends_on.insert(frame.blocked_by.choice);
      }
      in_cycle = frame.node != awaited;
    }
    // The chain that started last is the likeliest to be early, and the cheapest to undo.
    std::stable_sort(deadlock.swaps.begin(), deadlock.swaps.end(), [&](Wait a, Wait b) {
      return place_[graph_.begin(starter(a.holder))] < place_[graph_.begin(starter(b.holder))];
    });
    spend(kStepsOfADeadlock + 2 * deadlock.cycle.size());
    return deadlock;
  }

  /// Goes back to the last of the `guilty` choices that has a swap left. False when none has.
  bool backjump(std::set<std::uint32_t> guilty) {
    while (!guilty.empty()) {
      const std::uint32_t last = guilty.extract(std::prev(guilty.end())).value();
      Deadlock& choice = choices_[last];
      spend(guilty.size() + choice.depends_on.size());
      guilty.insert(choice.depends_on.begin(), choice.depends_on.end());
      if (choice.swaps.empty()) continue;
      choice.depends_on = std::move(guilty);
      graph_.keep_edges(assumed_[last].edges_before);
      assumed_.resize(last);
      choices_.resize(last + 1);
      return true;
    }
    return false;
  }

  void swap_next() {
    const Wait wait = choices_.back().swaps.back();
    choices_.back().swaps.pop_back();
    unplace(graph_.begin(starter(wait.holder)));
    assumed_.push_back({wait.waiter, wait.holder, graph_.edges().size()});
    chains_.order(graph_, wait.waiter, wait.holder,
                  static_cast<std::uint32_t>(choices_.size() - 1));
  }

  [[nodiscard]] SearchedOrder refutation(const DependencyGraph::Cycle& cycle) {
    SearchedOrder result{Answer::kBreaks, {}, graph_.steps_of(cycle)};
    std::optional<std::uint32_t> last;
    for (const Edge& edge : cycle) {
      if (edge.choice != kNone) last = std::max(last.value_or(0), edge.choice);
    }
    if (!last) return result;
    // The other order has a cycle at once, unless it fails only after further choices.
    graph_.keep_edges(assumed_[*last].edges_before);
    chains_.order(graph_, assumed_[*last].later, assumed_[*last].earlier, *last);
    if (const auto other = graph_.find_cycle()) result.otherwise = graph_.steps_of(*other);
    return result;
  }

  const Sources& sources_;
  const VersionChains& chains_;
  DependencyGraph& graph_;
  const std::vector<TransactionIndex>& likely_;
  std::size_t& steps_left_;
  std::vector<AssumedOrder> assumed_;
  std::vector<Deadlock> choices_;             // beside `assumed_`; a forced order has no swaps
  std::vector<std::uint32_t> place_;          // by node: its index in `order_`
  std::vector<std::uint32_t> first_started_;  // by transaction: a list of the chains it starts
  std::vector<std::uint32_t> next_started_;   // by chain
  std::vector<std::uint32_t> previous_;       // by chain: the one that held its key before it
  std::vector<std::uint32_t> holder_{};       // by key: the chain that started last
  std::vector<Node> order_{};
  std::vector<std::uint32_t> roots_{};  // beside `order_`: `root_` when the node was placed
  std::uint32_t root_ = 0;              // the index in `likely_` that is being scheduled
  std::vector<Frame> path_{};
};

}  // namespace

SearchedOrder search_order(const Sources& sources, const VersionChains& chains,
                           DependencyGraph& graph, const std::vector<TransactionIndex>& likely,
                           std::size_t& steps_left, std::size_t quick_passes) {
  const std::size_t facts = graph.edges().size();
  std::size_t quick_steps = std::min(steps_left, quick_passes * (facts + graph.node_count()));
  steps_left -= quick_steps;
  SearchedOrder quick = OrderSearch(sources, chains, graph, likely, {}, quick_steps).run();
  steps_left += quick_steps;
  if (quick.answer != Answer::kUnknown || steps_left == 0) return quick;
  graph.keep_edges(facts);
  std::vector<AssumedOrder> forced = add_forced_orders(sources, chains, graph, steps_left);
  return OrderSearch(sources, chains, graph, likely, std::move(forced), steps_left).run();
}

}  // namespace causalcheck::keys
