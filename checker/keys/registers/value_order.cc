#include "checker/keys/registers/value_order.h"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace causalcheck::keys {
namespace {

constexpr std::uint32_t kNoIndex = ~std::uint32_t{0};

/// All uses of one value. The initial state is a write in front of all.
struct Group {
  Position first_ended = kNever;
  Position last_called = 0;
  OperationIndex first = kNoOperation;  // the use that ended first
  OperationIndex last = kNoOperation;   // the use that was called last
  std::uint32_t waits_for = 0;          // how many groups transactions used before it
  bool is_done = false;

  void add(const RegisterUse& use) {
    if (use.ended < first_ended) {
      first_ended = use.ended;
      first = use.operation;
    }
    if (use.called >= last_called) {
      last_called = use.called;
      last = use.operation;
    }
  }
  /// Whether a use of this one had ended before one of `other` was called.
  [[nodiscard]] bool precedes(const Group& other) const { return first_ended < other.last_called; }
};

/// One group comes before another: a session used them in this order, or a write took effect before
/// it did again.
struct Change {
  std::uint32_t from = 0;  // groups
  std::uint32_t to = 0;
  OperationIndex before = 0;
  OperationIndex after = 0;
};

Finding wrong_order(std::vector<OperationIndex> operations) {
  std::erase(operations, kNoOperation);
  return Finding{Reason::kNotLinearizable, std::move(operations), {}};
}

class ValueOrder {
 public:
  explicit ValueOrder(const std::vector<RegisterUse>& uses)
      : uses_(uses), group_of_(uses.size(), kNoIndex) {}

  std::optional<Finding> find_fault() {
    note_writes();
    std::uint32_t before = kNoIndex;  // the group that its transaction used last
    OperationIndex operation = 0;
    for (std::uint32_t at = 0; at < uses_.size(); ++at) {
      if (!uses_[at].follows) before = kNoIndex;
      std::uint32_t group = kNoIndex;
      if (std::optional<Finding> finding = place(at, group)) return finding;
      group_of_[at] = group;
      if (group == kNoIndex) continue;
      if (before != kNoIndex && before != group) {
        changes_.push_back({before, group, operation, uses_[at].operation});
      }
      before = group;
      operation = uses_[at].operation;
    }
    for (const Change& landing : landings_) {
      const std::uint32_t from = group_of_[landing.from];
      if (from != kNoIndex) changes_.push_back({from, landing.to, landing.before, landing.after});
    }
    return order_groups();
  }

 private:
  struct Write {
    std::uint32_t use = kNoIndex;  // kNoIndex: the initial state
    std::uint32_t group = 0;
    std::uint32_t begin = 0;  // the first use of its transaction
  };

  void note_writes() {
    groups_.push_back({0, 0, kNoOperation, kNoOperation, 0, false});
    writes_.emplace(kNoValue, Write{});
    std::uint32_t begin = 0;
    for (std::uint32_t at = 0; at < uses_.size(); ++at) {
      if (!uses_[at].follows) begin = at;
      if (uses_[at].leaves == RegisterUse::kAny) continue;
      writes_.emplace(uses_[at].leaves,
                      Write{at, static_cast<std::uint32_t>(groups_.size()), begin});
      groups_.emplace_back();
    }
  }

  /// Adds a use to its group. Nobody else's write has none; nor has one that may never have
  /// happened and can land whenever it is read.
  std::optional<Finding> place(std::uint32_t at, std::uint32_t& group) {
    const RegisterUse& use = uses_[at];
    const bool writes = use.leaves != RegisterUse::kAny;
    if (writes && use.optional && use.returns) return std::nullopt;
    const auto found = writes_.find(writes ? use.leaves : use.sees);
    if (found == writes_.end()) return std::nullopt;
    group = found->second.group;
    const Write& by = found->second;
    if (writes || by.use == kNoIndex) {
      groups_[group].add(use);
      return std::nullopt;
    }
    const RegisterUse& write = uses_[by.use];
    const bool wrote_it_later = by.begin <= at && at < by.use;
    if (use.ended < write.called || wrote_it_later) {
      return wrong_order({use.operation, write.operation});
    }
    if (!write.returns) {
      groups_[group].add(use);
      return std::nullopt;
    }
    // The write may have landed again just for this read, after it did for the first time.
    group = static_cast<std::uint32_t>(groups_.size());
    if (!write.optional) changes_.push_back({by.group, group, write.operation, use.operation});
    if (write.optional && write.follows) {
      landings_.push_back({by.use - 1, group, uses_[by.use - 1].operation, use.operation});
    }
    groups_.emplace_back().add(use);
    groups_.back().last_called = std::max(use.called, write.called);
    return std::nullopt;
  }

  /// Takes away one group after another that no other has to precede.
  std::optional<Finding> order_groups() {
    std::sort(changes_.begin(), changes_.end(),
              [](const Change& a, const Change& b) { return a.from < b.from; });
    for (const Change& change : changes_) ++groups_[change.to].waits_for;
    by_end_ = sorted_by(&Group::first_ended);
    const std::vector<std::uint32_t> by_call = sorted_by(&Group::last_called);
    std::vector<std::uint32_t> ready;
    std::vector<char> in_time(groups_.size(), 0);
    const auto let_go = [&](std::uint32_t group) {
      if (in_time[group] != 0) return;
      in_time[group] = 1;
      if (groups_[group].waits_for == 0) ready.push_back(group);
    };
    std::size_t next = 0;
    for (std::size_t left = groups_.size(); left > 0; --left) {
      find_earliest();
      const Group& earliest = groups_[by_end_[earliest_]];
      while (next < by_call.size() && !earliest.precedes(groups_[by_call[next]])) {
        let_go(by_call[next++]);
      }
      // Nothing precedes itself.
      const bool is_last = second_ == by_end_.size();
      if (is_last || !groups_[by_end_[second_]].precedes(earliest)) let_go(by_end_[earliest_]);
      if (ready.empty()) return circle();
      const std::uint32_t done = ready.back();
      ready.pop_back();
      groups_[done].is_done = true;
      for (auto change = changes_of(done); change != changes_.end() && change->from == done;
           ++change) {
        if (--groups_[change->to].waits_for == 0 && in_time[change->to] != 0) {
          ready.push_back(change->to);
        }
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] std::vector<std::uint32_t> sorted_by(Position Group::*time) const {
    std::vector<std::uint32_t> order(groups_.size());
    std::iota(order.begin(), order.end(), 0U);
    std::sort(order.begin(), order.end(), [&](std::uint32_t a, std::uint32_t b) {
      return groups_[a].*time < groups_[b].*time;
    });
    return order;
  }

  [[nodiscard]] std::vector<Change>::const_iterator changes_of(std::uint32_t group) const {
    return std::lower_bound(
        changes_.begin(), changes_.end(), group,
        [](const Change& change, std::uint32_t from) { return change.from < from; });
  }

  /// Of the groups that are left the two of which a use ended first.
  void find_earliest() {
    const auto skip = [&](std::size_t& at) {
      while (at < by_end_.size() && groups_[by_end_[at]].is_done) ++at;
    };
    skip(earliest_);
    second_ = std::max(second_, earliest_ + 1);
    skip(second_);
  }

  /// Goes back from a group to one that has to precede it, until one comes again.
  [[nodiscard]] Finding circle() const {
    struct Cause {
      std::uint32_t from = 0;
      OperationIndex before = 0;
      OperationIndex after = 0;
    };
    const auto cause_of = [&](std::uint32_t group) -> Cause {
      for (const std::size_t at : {earliest_, second_}) {
        if (at == by_end_.size() || by_end_[at] == group) continue;
        const Group& other = groups_[by_end_[at]];
        if (other.precedes(groups_[group])) return {by_end_[at], other.first, groups_[group].last};
      }
      const auto change = std::find_if(changes_.begin(), changes_.end(), [&](const Change& one) {
        return one.to == group && !groups_[one.from].is_done;
      });
      return {change->from, change->before, change->after};
    };
    std::vector<Cause> causes;
    std::unordered_map<std::uint32_t, std::size_t> seen;
    std::uint32_t group = by_end_[earliest_];
    while (seen.emplace(group, causes.size()).second) {
      causes.push_back(cause_of(group));
      group = causes.back().from;
    }
    std::vector<OperationIndex> operations;
    for (std::size_t at = causes.size(); at > seen[group]; --at) {
      operations.push_back(causes[at - 1].before);
      operations.push_back(causes[at - 1].after);
    }
    return wrong_order(std::move(operations));
  }

  const std::vector<RegisterUse>& uses_;
  std::unordered_map<Value, Write> writes_{};
  std::vector<Group> groups_{};
  std::vector<std::uint32_t> group_of_;  // by use
  std::vector<Change> changes_{};
  /// Uses, in place of the first group, after which a write may land for a reader, the second.
  std::vector<Change> landings_{};
  std::vector<std::uint32_t> by_end_{};
  std::size_t earliest_ = 0;  // places in by_end_
  std::size_t second_ = 0;
};

}  // namespace

bool has_unique_values(const std::vector<RegisterUse>& uses) {
  std::unordered_set<Value> written{kNoValue};
  return std::all_of(uses.begin(), uses.end(), [&](const RegisterUse& use) {
    const bool writes = use.leaves != RegisterUse::kAny;
    if (use.sees_other || (writes && use.sees != RegisterUse::kAny)) return false;
    return !writes || written.insert(use.leaves).second;
  });
}

std::optional<Finding> find_forced_orders(const std::vector<RegisterUse>& uses) {
  return ValueOrder(uses).find_fault();
}

}  // namespace causalcheck::keys
