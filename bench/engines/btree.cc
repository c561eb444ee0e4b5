// A B+tree in memory, for one thread. Its leaves are linked both ways, and it reuses freed nodes.
//
// Planted bugs:
//   stale-separator  when two inner nodes share out their children, the parent keeps its old key
//   stale-back-link  a merge of leaves mends the next leaf's link only if that has the same parent
//   freelist-spill   when the list of recently freed nodes spills, one of them stays in both lists

#include <algorithm>
#include <deque>
#include <stdexcept>

#include "bench/engines/counters.h"
#include "bench/engines/engine.h"

namespace engines {
namespace {

using NodeId = std::size_t;
constexpr NodeId kNoNode = 0;
constexpr std::size_t kRecentlyFreed = 32;

/// A row of a leaf, or a child of an inner node with the lower bound of its keys.
struct Item {
  std::string key{};
  std::string value{};
  NodeId child = kNoNode;
};
using Items = std::vector<Item>;

struct Node {
  int height = 0;  // 0 for a leaf
  Items items{};
  NodeId previous = kNoNode;
  NodeId next = kNoNode;
};

Items::iterator first_from(Items& items, const std::string& key) {
  return std::partition_point(items.begin(), items.end(),
                              [&](const Item& item) { return item.key < key; });
}

Items::iterator child_for(Items& items, const std::string& key) {
  return std::partition_point(items.begin() + 1, items.end(),
                              [&](const Item& item) { return item.key <= key; }) -
         1;
}

Items cut_upper_half(Items& items) {
  const auto middle = items.begin() + std::ssize(items) / 2;
  Items upper(std::make_move_iterator(middle), std::make_move_iterator(items.end()));
  items.erase(middle, items.end());
  return upper;
}

class Btree : public Engine {
 public:
  explicit Btree(const Setup& setup)
      : bug_(setup.bug), node_items_(setup.options.at("node_items")), root_(allocate({})) {}

  Value get(const std::string& key) override {
    Items& items = node(leaf_for(key), 0).items;
    const auto found = first_from(items, key);
    return found != items.end() && found->key == key ? Value(found->value) : std::nullopt;
  }

  Rows scan(const Range& range) override {
    Rows rows;
    NodeId id = leaf_for(range.reverse ? range.to.value_or("\xff") : range.from);
    for (std::size_t visited = 0; id != kNoNode; ++visited) {
      if (visited == nodes_.size()) throw std::runtime_error("the leaves form a cycle");
      const Node& leaf = node(id, 0);
      for (std::size_t i = 0; i < leaf.items.size(); ++i) {
        const Item& item = leaf.items[range.reverse ? leaf.items.size() - 1 - i : i];
        const bool is_past = range.reverse ? item.key < range.from : !range.ends_after(item.key);
        if (is_past || rows.size() == range.limit) return rows;
        if (range.contains(item.key)) rows.emplace_back(item.key, item.value);
      }
      id = range.reverse ? leaf.previous : leaf.next;
    }
    return rows;
  }

  void batch(const std::vector<Write>& writes) override {
    for (const Write& write : writes) {
      apply(write, root_, height_);
      if (nodes_[root_].items.size() > node_items_) {
        root_ = allocate({++height_, {{.child = root_}}});
        split(nodes_[root_], nodes_[root_].items.begin());
      } else if (height_ > 0 && nodes_[root_].items.size() == 1) {
        release(std::exchange(root_, nodes_[root_].items[0].child));
        --height_;
      }
    }
  }

 private:
  Node& node(NodeId id, int height) {
    Node& found = nodes_.at(id);
    if (found.height != height || (height > 0 && found.items.empty())) {
      throw std::runtime_error("node " + std::to_string(id) + " is corrupt");
    }
    return found;
  }

  NodeId leaf_for(const std::string& key) {
    NodeId id = root_;
    for (int height = height_; height > 0; --height) {
      id = child_for(node(id, height).items, key)->child;
    }
    return id;
  }

  void apply(const Write& write, NodeId id, int height) {
    Items& items = node(id, height).items;
    if (height == 0) {
      auto place = first_from(items, write.key);
      if (place != items.end() && place->key == write.key) place = items.erase(place);
      if (write.value) items.insert(place, {write.key, *write.value});
      return;
    }
    const NodeId child = child_for(items, write.key)->child;
    apply(write, child, height - 1);
    Node& parent = node(id, height);
    const auto place = child_for(parent.items, write.key);
    const std::size_t size = nodes_[child].items.size();
    if (size > node_items_) {
      split(parent, place);
    } else if (size < node_items_ / 2 && parent.items.size() > 1) {
      rebalance(parent, place == parent.items.begin() ? place + 1 : place);
    }
  }

  void split(Node& parent, Items::iterator place) {
    const NodeId left_id = place->child;
    const std::ptrdiff_t index = place - parent.items.begin();
    Node& left = nodes_[left_id];
    Items upper = cut_upper_half(left.items);
    const std::string separator = upper.at(0).key;
    const int parent_height = parent.height;
    const NodeId right_id = allocate({left.height, std::move(upper), left_id, left.next});
    if (parent.height != parent_height) throw std::runtime_error("a node in use was allocated");
    if (left.height == 0) {
      nodes_[left.next].previous = right_id;
      left.next = right_id;
    }
    parent.items.insert(parent.items.begin() + index + 1, {.key = separator, .child = right_id});
  }

  /// Merges the child at `place` into its left sibling, or shares out their items evenly.
  void rebalance(Node& parent, Items::iterator place) {
    const NodeId left_id = (place - 1)->child, right_id = place->child;
    Node& left = node(left_id, parent.height - 1);
    Node& right = node(right_id, parent.height - 1);
    for (Item& item : std::exchange(right.items, {})) left.items.push_back(std::move(item));
    if (left.items.size() > node_items_) {
      right.items = cut_upper_half(left.items);
      if (left.height == 0 || bug_ != "stale-separator") place->key = right.items[0].key;
      return;
    }
    if (left.height == 0) {
      ++counters().removed_leaves;
      left.next = right.next;
      if (place + 1 != parent.items.end() || bug_ != "stale-back-link") {
        nodes_[right.next].previous = left_id;
      }
    }
    parent.items.erase(place);
    release(right_id);
  }

  NodeId allocate(Node content) {
    std::vector<NodeId>& list = recently_freed_.empty() ? spilled_ : recently_freed_;
    if (list.empty()) {
      list.push_back(nodes_.size());
      nodes_.emplace_back();
    }
    const NodeId id = list.back();
    list.pop_back();
    nodes_[id] = std::move(content);
    return id;
  }

  void release(NodeId id) {
    nodes_[id].items.clear();
    if (recently_freed_.size() == kRecentlyFreed) {
      spilled_.insert(spilled_.end(), recently_freed_.begin(), recently_freed_.end());
      recently_freed_.resize(bug_ == "freelist-spill" ? 1 : 0);
    }
    recently_freed_.push_back(id);
  }

  std::string bug_;
  std::size_t node_items_;
  std::deque<Node> nodes_ = std::deque<Node>(1);  // kNoNode absorbs the links of the last leaf
  std::vector<NodeId> recently_freed_;
  std::vector<NodeId> spilled_;
  NodeId root_;
  int height_ = 0;
};

}  // namespace

Kind btree_kind() {
  return {.name = "btree",
          .open = open_as<Btree>,
          .options = {{"node_items", {64, 16, 6}}},
          .bugs = {"stale-separator", "stale-back-link", "freelist-spill"},
          .has_erase_range = true};
}

}  // namespace engines
