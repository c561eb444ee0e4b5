#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "checker/history.h"

namespace causalcheck::model {

/// When a call can have taken effect.
struct CallSpan {
  std::size_t call = 0;
  Position start = 0;
  Position end = kNever;
  bool is_optional = false;  // it may also have had no effect
};

struct Linearized {
  enum class Answer : std::uint8_t { kFits, kNoOrder, kTooLarge };
  Answer answer = Answer::kFits;
  std::size_t call = 0;  // of kNoOrder: the first one whose return no order explains
};

/// Searches the orders of `spans` that respect real time, and puts each call off until it returns
/// (Lowe 2017). `states` has the possible states before the calls, and afterwards those after them.
/// `step(state, call)` applies a call, and is false if its result is impossible there.
/// `merge(into, other)` is true if `into` stands for `other` too, and may change it to that end.
template <class State, class Step, class Merge>
class Linearizer {
 public:
  Linearizer(std::vector<State>& states, const Step& step, const Merge& merge)
      : states_(states), step_(step), merge_(merge) {
    frontier_[0].swap(states);
  }

  [[nodiscard]] Linearized run(const std::vector<CallSpan>& spans) {
    std::vector<std::pair<Position, const CallSpan*>> events;
    for (const CallSpan& span : spans) {
      events.emplace_back(span.start, &span);
      if (span.end != kNever) events.emplace_back(span.end, &span);
    }
    std::ranges::stable_sort(events, {}, &std::pair<Position, const CallSpan*>::first);
    for (const auto& [position, span] : events) {
      const auto slot = std::ranges::find(open_, span);
      if (slot == open_.end()) {
        const auto free = std::ranges::find(open_, nullptr);
        (free == open_.end() ? open_.emplace_back() : *free) = span;
        if (open_.size() > kOpenMax) return {Linearized::Answer::kTooLarge};
        continue;
      }
      finish(static_cast<std::size_t>(slot - open_.begin()));
      if (steps_ > kStepsMax) return {Linearized::Answer::kTooLarge};
      if (frontier_.empty()) return {Linearized::Answer::kNoOrder, span->call};
      steps_ -= std::min(steps_, kStepsOfACall);
    }
    for (auto& [done, states] : frontier_) {
      for (State& state : states) add(states_, std::move(state));
    }
    return {};
  }

 private:
  static constexpr std::size_t kOpenMax = 32;
  static constexpr std::uint64_t kStepsMax = 20'000;
  static constexpr std::uint64_t kStepsOfACall = 200;  // that each return gives back
  /// The states, by the open calls that have taken effect in them: a bit for each slot.
  using Frontier = std::map<std::uint32_t, std::vector<State>>;

  void add(std::vector<State>& states, State state) const {
    const auto takes_it = [&](State& other) { return merge_(other, state); };
    if (std::ranges::none_of(states, takes_it)) states.push_back(std::move(state));
  }

  // A step only sets bits, so the loop meets each new entry later.
  void finish(std::size_t slot) {
    const std::uint32_t own = 1U << slot;
    Frontier after;
    for (auto& [done, states] : frontier_) {
      for (State& state : states) {
        for (std::size_t i = 0; (done & own) == 0 && i < open_.size(); ++i) {
          if (open_[i] == nullptr || (done >> i & 1U) != 0 || ++steps_ > kStepsMax) continue;
          State next = state;
          if (step_(next, open_[i]->call)) add(frontier_[done | 1U << i], std::move(next));
        }
        if ((done & own) != 0 || open_[slot]->is_optional) {
          add(after[done & ~own], std::move(state));
        }
      }
    }
    open_[slot] = nullptr;
    frontier_ = std::move(after);
  }

  std::vector<State>& states_;
  const Step& step_;
  const Merge& merge_;
  Frontier frontier_{};
  std::vector<const CallSpan*> open_{};  // by slot; null: free
  std::uint64_t steps_ = 0;
};

template <class State, class Step, class Merge = std::equal_to<>>
[[nodiscard]] Linearized linearize(std::vector<State>& states, const std::vector<CallSpan>& spans,
                                   const Step& step, const Merge& merge = {}) {
  return Linearizer<State, Step, Merge>(states, step, merge).run(spans);
}

}  // namespace causalcheck::model
