#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "tests/reference/table_case.h"

// The reference for checker/model. It follows docs/spec/tables.md and the list of verbs, and
// searches all executions for one that gives the recorded results. It is usable up to about 20
// calls.

namespace causalcheck::reference {

[[nodiscard]] bool is_legal_map(const TableCase& table);
[[nodiscard]] bool is_legal_eviction(const TableCase& table);
[[nodiscard]] bool is_legal_queue(const TableCase& table);
[[nodiscard]] bool is_legal_watch(const TableCase& table);
[[nodiscard]] bool is_legal_on_replicas(const TableCase& table);
/// The same, but a client depends only on the writes whose values it has read.
[[nodiscard]] bool is_legal_without_ambiguous_links(const TableCase& table);

/// A part of a call that takes effect at one moment.
template <typename State>
struct AtomicStep {
  const ApiCall* call = nullptr;
  /// Every state that it can lead to; none if its result is impossible.
  std::function<std::vector<State>(State)> take{};
  bool repeats = false;
};

/// Whether some order of up to 64 steps respects real time, and ends in a state that `accepts`
/// takes. A step of an unanswered call may come at any time after its start, or never.
template <typename State>
bool has_order(const std::vector<AtomicStep<State>>& steps, State first,
               const std::function<bool(const State&)>& accepts = {}) {
  std::set<std::pair<std::uint64_t, State>> seen;
  std::vector<std::pair<std::uint64_t, State>> open{{0, std::move(first)}};
  while (!open.empty()) {
    const auto [at, is_new] = seen.insert(std::move(open.back()));
    open.pop_back();
    if (!is_new) continue;
    const auto& [done, state] = *at;
    Position next_end = UINT64_MAX;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const ApiCall& call = *steps[i].call;
      if ((done >> i & 1) == 0 && call.reply.is_ok() && call.end < next_end) next_end = call.end;
    }
    if (next_end == UINT64_MAX && (!accepts || accepts(state))) return true;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if ((done >> i & 1) != 0 || steps[i].call->start > next_end) continue;
      for (State& next : steps[i].take(state))
        open.emplace_back(steps[i].repeats ? done : done | 1ULL << i, std::move(next));
    }
  }
  return false;
}

}  // namespace causalcheck::reference
