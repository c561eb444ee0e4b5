#include "checker/keys/registers/register_uses.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "checker/keys/registers/tried_states.h"

namespace causalcheck::keys {
namespace {

/// A depth-first search that branches only on writes. Values are numbered from 0, which is nothing.
class RegisterSearch {
 public:
  /// With `spares_last`, a write of unknown outcome may take effect any number of times.
  RegisterSearch(const std::vector<RegisterUse>& uses, bool spares_last, std::size_t& steps_left)
      : uses_(uses),
        spares_last_(spares_last),
        steps_left_(steps_left),
        states_(uses.size()),
        tried_(uses.size()) {
    number_values();
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint32_t> pool_of;
    for (std::uint32_t use = 0; use < uses.size(); ++use) {
      const UseState& state = states_[use];
      count(use, 1);
      if (uses[use].returns) returning_[state.leaves].push_back(use);
      // One that can land whenever somebody needs it has no place of its own.
      if (lands_by_itself(uses[use])) continue;
      if (is_spare(uses[use])) {
        const auto [pool, is_new] = pool_of.try_emplace({state.sees, state.leaves},
                                                        static_cast<std::uint32_t>(pools_.size()));
        if (is_new) values_[state.leaves].pools.push_back(pool->second);
        if (is_new) pools_.emplace_back();
        pools_[pool->second].uses.push_back(use);
        states_[use].pool = pool->second;
        continue;
      }
      events_.push_back({uses[use].called, use, true});
      if (!uses[use].optional) events_.push_back({uses[use].ended, use, false});
    }
    for (Pool& pool : pools_) {
      std::stable_sort(pool.uses.begin(), pool.uses.end(), [&](std::uint32_t a, std::uint32_t b) {
        return uses[a].called < uses[b].called;
      });
    }
    link_events();
  }

  OperationIndex run() {
    take_reads();
    if (to_order_ > 0) branch();
    while (to_order_ > 0 && !branches_.empty() && steps_left_ > 0) {
      const Branch& top = branches_.back();
      while (taken_.size() > top.taken) put_back();
      if (moves_.size() == top.first_move) {
        branches_.pop_back();
        continue;
      }
      const Move move = moves_.back();
      moves_.pop_back();
      take(move.use, move.value);
      take_reads();
      TriedStates::Hash hash = hash_;
      hash.toggle(uses_.size() + value_);
      if (tried_.insert(hash, steps_) && to_order_ > 0) branch();
      steps_left_ -= std::min(steps_left_, 1 + steps_ / kLooksOfAStep);
      steps_ %= kLooksOfAStep;
    }
    return to_order_ == 0 ? kNoOperation : uses_[blamed()].operation;
  }

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};
  static constexpr std::uint32_t kUnread = 1;
  static constexpr std::size_t kLooksOfAStep = 32;
  static constexpr std::size_t kLooksOfAState = 64;  // for the memory that it takes

  /// A call or a return, in a list from which what is ordered already is taken out.
  struct Event {
    Position at = 0;
    std::uint32_t use = 0;
    bool is_call = false;
    std::uint32_t before = 0;
    std::uint32_t after = 0;
  };
  struct UseState {
    std::uint32_t sees = kNone;
    std::uint32_t leaves = kNone;
    std::uint32_t call = 0;  // events; 0: none
    std::uint32_t end = 0;
    std::uint32_t pool = kNone;
    bool is_taken = false;
    std::vector<std::pair<std::uint32_t, std::uint32_t>> extends{};
  };
  struct ValueState {
    int readers = 0;  // uses left that must see it
    int writers = 0;  // uses left that can write it
    std::size_t wanted_in = 0;
    std::vector<std::uint32_t> pools{};  // that write it
  };
  /// Spare writes that do the same, by their calls. Only the first one left is worth trying.
  struct Pool {
    std::vector<std::uint32_t> uses{};
    std::uint32_t taken = 0;
  };
  struct Move {
    std::uint32_t use = 0;
    std::uint32_t value = 0;  // after it; in `taken_`, before it
  };
  struct Branch {
    std::size_t taken = 0;
    std::size_t first_move = 0;
  };

  static bool lands_by_itself(const RegisterUse& use) {
    return use.returns && use.optional && use.sees == RegisterUse::kAny;
  }
  static bool is_spare(const RegisterUse& use) {
    return use.optional && !use.returns && !use.follows && !use.sees_other &&
           use.leaves != RegisterUse::kAny && use.extends.empty();
  }

  /// Values that no use asks for are all alike, and share the number kUnread.
  void number_values() {
    std::unordered_map<Value, std::uint32_t> numbers{{kNoValue, 0}, {RegisterUse::kAny, kNone}};
    const auto add = [&](Value value) {
      numbers.try_emplace(value, static_cast<std::uint32_t>(numbers.size()));
    };
    for (const RegisterUse& use : uses_) {
      add(use.sees);
      for (const auto& [found, left] : use.extends) add(found);
      asks_for_change_ = asks_for_change_ || use.sees_other;
    }
    const auto number = [&](Value value) {
      const auto found = numbers.find(value);
      return found == numbers.end() ? kUnread : found->second;
    };
    for (std::uint32_t use = 0; use < uses_.size(); ++use) {
      UseState& state = states_[use];
      state.sees = number(uses_[use].sees);
      state.leaves = number(uses_[use].leaves);
      for (const auto& [found, left] : uses_[use].extends)
        state.extends.emplace_back(number(found), number(left));
    }
    values_.resize(numbers.size());
  }

  /// Event 0 is the head of a ring, and stops every walk over calls.
  void link_events() {
    // What ends when another begins does not precede it.
    std::stable_sort(events_.begin(), events_.end(), [](const Event& a, const Event& b) {
      return a.at != b.at ? a.at < b.at : a.is_call > b.is_call;
    });
    events_.insert(events_.begin(), Event{kNever});
    const auto size = static_cast<std::uint32_t>(events_.size());
    for (std::uint32_t at = 0; at < size; ++at) {
      Event& event = events_[at];
      event.before = (at + size - 1) % size;
      event.after = (at + 1) % size;
      if (at != 0) (event.is_call ? states_[event.use].call : states_[event.use].end) = at;
    }
  }

  /// Adds a use to those that are left, or with -1 removes it.
  void count(std::uint32_t index, int change) {
    const RegisterUse& use = uses_[index];
    const UseState& state = states_[index];
    if (!use.optional) to_order_ += change;
    if (!use.optional && !use.sees_other && state.sees != kNone)
      values_[state.sees].readers += change;
    if (state.leaves != kNone) values_[state.leaves].writers += change;
    for (const auto& [found, left] : state.extends) values_[left].writers += change;
  }

  void take(std::uint32_t use, std::uint32_t value) {
    taken_.push_back({use, std::exchange(value_, value)});
    UseState& state = states_[use];
    if (state.pool != kNone && spares_last_) return;
    state.is_taken = true;
    count(use, -1);
    if (state.pool != kNone) {
      ++pools_[state.pool].taken;
      return tried_.spend(use);
    }
    hash_.toggle(use);
    for (const std::uint32_t at : {state.call, state.end}) {
      if (at == 0) continue;
      events_[events_[at].before].after = events_[at].after;
      events_[events_[at].after].before = events_[at].before;
    }
  }

  void put_back() {
    const auto [use, value] = taken_.back();
    taken_.pop_back();
    value_ = value;
    UseState& state = states_[use];
    if (state.pool != kNone && spares_last_) return;
    state.is_taken = false;
    count(use, 1);
    if (state.pool != kNone) {
      --pools_[state.pool].taken;
      return tried_.refund();
    }
    hash_.toggle(use);
    for (const std::uint32_t at : {state.end, state.call}) {
      if (at == 0) continue;
      events_[events_[at].before].after = at;
      events_[events_[at].after].before = at;
    }
  }

  [[nodiscard]] bool is_ready(std::uint32_t use) const {
    return !uses_[use].follows || states_[use - 1].is_taken;
  }
  [[nodiscard]] bool fits_now(std::uint32_t use) const {
    return states_[use].sees == kNone || (states_[use].sees == value_) != uses_[use].sees_other;
  }

  [[nodiscard]] std::uint32_t left_by(std::uint32_t use, std::uint32_t seen) const {
    for (const auto& [found, left] : states_[use].extends) {
      if (found == seen) return left;
    }
    return states_[use].leaves == kNone ? seen : states_[use].leaves;
  }
  /// A read, or a write that nobody reads in place of another such write.
  [[nodiscard]] bool changes_nothing(std::uint32_t use) const {
    const UseState& state = states_[use];
    return state.leaves == kNone || (value_ == kUnread && state.leaves == kUnread &&
                                     !asks_for_change_ && state.extends.empty());
  }

  /// What changes nothing and fits now loses nothing by coming now.
  void take_reads() {
    for (std::uint32_t at = events_[0].after; events_[at].is_call; ++steps_) {
      const std::uint32_t use = events_[at].use;
      if (changes_nothing(use) && fits_now(use) && is_ready(use)) {
        take(use, value_);
        const bool frees_another = use + 1 < uses_.size() && uses_[use + 1].follows;
        at = frees_another ? 0 : events_[at].before;
      }
      at = events_[at].after;
    }
  }

  /// Lists the moves from the current state, the most promising one last.
  void branch() {
    const std::size_t first_move = moves_.size();
    branches_.push_back({taken_.size(), first_move});
    steps_ += kLooksOfAState;
    std::uint32_t first_end = events_[0].after;
    for (; events_[first_end].is_call; ++steps_) first_end = events_[first_end].after;
    const Position now = events_[first_end].at;
    // A value that is still to be read and cannot be written again must stay.
    const ValueState& current = values_[value_];
    const int owed = current.writers == 0 && !returning_.contains(value_) ? current.readers : 0;
    if (first_end >= furthest_) {
      furthest_ = first_end;
      owed_value_ = owed > 0 ? value_ : kNone;
    }
    const auto offer = [&](std::uint32_t use, std::uint32_t seen) {
      const UseState& state = states_[use];
      const bool is_reader = state.sees == value_ && !uses_[use].optional && !uses_[use].sees_other;
      if (owed > (is_reader ? 1 : 0)) return;
      moves_.push_back({use, left_by(use, seen)});
    };
    wanted_.clear();
    bool any_is_wanted = false;
    for (std::uint32_t at = events_[0].after; at != first_end; at = events_[at].after) {
      const std::uint32_t use = events_[at].use;
      if (!is_ready(use)) continue;
      if (fits_now(use)) {
        offer(use, value_);
        for (const auto& [found, left] : states_[use].extends) wanted_.push_back(found);
        continue;
      }
      any_is_wanted = any_is_wanted || uses_[use].sees_other;
      wanted_.push_back(states_[use].sees);
      if (const std::uint32_t landed = landing_for(use, now); landed != kNone) offer(use, landed);
    }
    for (std::uint32_t pool = 0; any_is_wanted && pool < pools_.size(); ++pool) {
      wanted_.push_back(states_[pools_[pool].uses.front()].leaves);
    }
    each_wanted_spare(now, [&](std::uint32_t use) { offer(use, value_); });
    sort_moves(first_move);
  }

  /// A spare write is worth taking only just before a use that needs its value.
  template <class Visit>
  void each_wanted_spare(Position now, const Visit& visit) {
    ++branch_number_;
    for (std::size_t next = 0; next < wanted_.size() && !pools_.empty(); ++next, ++steps_) {
      const std::uint32_t value = wanted_[next];
      if (value == value_) continue;
      if (std::exchange(values_[value].wanted_in, branch_number_) == branch_number_) continue;
      for (const std::uint32_t index : values_[value].pools) {
        const Pool& pool = pools_[index];
        if (pool.taken == pool.uses.size() || uses_[pool.uses[pool.taken]].called > now) continue;
        const std::uint32_t use = pool.uses[pool.taken];
        if (fits_now(use)) {
          visit(use);
        } else {
          wanted_.push_back(states_[use].sees);
          if (landing_for(use, now) != kNone) visit(use);
        }
      }
    }
  }

  /// Tries first the write that ends first, and of writes that do the same only that one.
  void sort_moves(std::size_t first_move) {
    const auto first = moves_.begin() + static_cast<std::ptrdiff_t>(first_move);
    // Of the spare writes a conditional one goes first, since it can serve less often.
    const auto rank = [&](const Move& move) {
      return std::tuple(uses_[move.use].ended, states_[move.use].sees, move.use);
    };
    std::sort(first, moves_.end(), [&](const Move& a, const Move& b) { return rank(a) < rank(b); });
    const auto is_plain = [&](std::uint32_t use) {
      return !uses_[use].optional && !uses_[use].returns && !uses_[use].sees_other &&
             uses_[use].extends.empty() && (use + 1 == uses_.size() || !uses_[use + 1].follows);
    };
    auto kept = first;
    for (auto move = first; move != moves_.end(); ++move) {
      const UseState& state = states_[move->use];
      const auto is_twin = [&](const Move& other) {
        return states_[other.use].leaves == state.leaves && states_[other.use].sees == state.sees &&
               is_plain(other.use) && is_plain(move->use);
      };
      if (std::none_of(first, kept, is_twin)) *kept++ = *move;
      steps_ += static_cast<std::size_t>(kept - first) / 4;
    }
    moves_.erase(kept, moves_.end());
    std::reverse(moves_.begin() + static_cast<std::ptrdiff_t>(first_move), moves_.end());
  }

  /// A value that fits `use`, and that a write can leave by landing once more; or kNone.
  [[nodiscard]] std::uint32_t landing_for(std::uint32_t use, Position now) const {
    const auto can_land = [&](std::uint32_t write) {
      if (!lands_by_itself(uses_[write])) return states_[write].is_taken;
      return uses_[write].called <= now && is_ready(write);
    };
    const std::uint32_t sees = states_[use].sees;
    if (!uses_[use].sees_other) {
      const auto writes = returning_.find(sees);
      return writes != returning_.end() && std::ranges::any_of(writes->second, can_land) ? sees
                                                                                         : kNone;
    }
    for (const auto& [value, writes] : returning_) {
      if (value != sees && std::ranges::any_of(writes, can_land)) return value;
    }
    return kNone;
  }

  /// The use that no order gets past, or the late read for which a value had to stay.
  [[nodiscard]] std::uint32_t blamed() const {
    std::uint32_t blamed = events_[furthest_].use;
    const UseState& stuck = states_[blamed];
    if (owed_value_ == kNone || stuck.leaves == kNone ||
        (stuck.sees != kNone && stuck.sees != owed_value_)) {
      return blamed;
    }
    for (std::uint32_t use = 0; use < uses_.size(); ++use) {
      if (states_[use].sees == owed_value_ && !uses_[use].optional && !uses_[use].sees_other &&
          uses_[use].called > uses_[blamed].called) {
        blamed = use;
      }
    }
    return blamed;
  }

  const std::vector<RegisterUse>& uses_;
  bool spares_last_;
  std::size_t& steps_left_;
  std::size_t steps_ = 0;  // uses and states that were looked at, and not yet charged
  std::vector<UseState> states_;
  std::vector<ValueState> values_{};
  std::vector<Event> events_{};
  std::vector<Pool> pools_{};
  std::map<std::uint32_t, std::vector<std::uint32_t>> returning_{};  // by what they leave
  std::vector<Move> taken_{};
  std::vector<Move> moves_{};  // still to try, branch after branch
  std::vector<Branch> branches_{};
  std::vector<std::uint32_t> wanted_{};
  std::size_t branch_number_ = 0;
  TriedStates tried_;
  TriedStates::Hash hash_{};
  bool asks_for_change_ = false;  // some use found anything but a value
  std::int64_t to_order_ = 0;
  std::uint32_t value_ = 0;
  std::uint32_t furthest_ = 0;        // the last return that was waited for
  std::uint32_t owed_value_ = kNone;  // the value that had to stay there
};

}  // namespace

OperationIndex find_impossible_use(const std::vector<RegisterUse>& uses, std::size_t& steps_left) {
  if (std::ranges::any_of(uses, &RegisterUse::optional)) {
    // Which writes of unknown outcome are used up multiplies the states. Most violations remain if
    // none ever is, and are then found quickly.
    std::size_t share = steps_left / 2;
    steps_left -= share;
    const OperationIndex impossible = RegisterSearch(uses, true, share).run();
    steps_left += share;
    if (impossible != kNoOperation && share > 0) return impossible;
  }
  return RegisterSearch(uses, false, steps_left).run();
}

}  // namespace causalcheck::keys
