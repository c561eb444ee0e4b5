#include "harness/shrink/scripts/delayed_scripts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "harness/shrink/scripts/script_edits.h"

namespace causalcheck {
namespace {

// Each is longer than a busy machine keeps a thread waiting, most of the time.
constexpr std::uint32_t kLagUs = 40'000;
constexpr std::uint32_t kSettleUs = 20'000;
constexpr std::uint32_t kSlowStepUs = 16'000;
// So many calls of a conflict are tried, from its end.
constexpr std::size_t kDelayedCallsMax = 5;

using Places = std::vector<std::size_t>;  // in a script

Places conflict_from_its_end(const CallScript& script) {
  Places places;
  for (std::size_t i = script.size(); i-- > 0 && places.size() < kDelayedCallsMax;) {
    if (script[i].is_involved && script[i].has_operations()) places.push_back(i);
  }
  return places;
}

/// Those of `among` that are under way together with the call at `one`.
Places overlapping(const CallScript& script, std::size_t one, Places among) {
  std::erase_if(among, [&](std::size_t other) {
    return other == one || script[other].end < script[one].start ||
           script[one].end < script[other].start;
  });
  return among;
}

/// A replica misses a write: it gets all before that one, and then lags.
void add_lagging(const CallScript& script, const std::vector<std::string>& nodes,
                 std::vector<CallScript>& forms) {
  const Places conflict = conflict_from_its_end(script);
  // What a fault takes away was written before it.
  Places writes = conflict;
  if (std::ranges::any_of(script, [](const ScriptEntry& entry) { return !entry.faults.empty(); })) {
    std::reverse(writes.begin(), writes.end());
  }
  for (const std::size_t write : writes) {
    if (!script[write].writes()) continue;
    CallScript form = script;
    form[write].delays = {.pause_us = kSettleUs, .lag_us = kLagUs};
    forms.push_back(form);
    // Where the backend draws whom it asks: the first node for all but the last call.
    if (!form[conflict.front()].draws.empty()) {
      CallScript& redrawn = forms.emplace_back(form);
      for (ScriptEntry& call : redrawn) call.draws.clear();
      std::vector<std::uint32_t>& draws = redrawn[conflict.front()].draws;
      draws.assign(form[conflict.front()].draws.size(), 1);
    }
    for (std::size_t node = 1; nodes.size() > 2 && node < nodes.size(); ++node) {
      forms.emplace_back(form)[write].delays.lag_node = nodes[node];
    }
    // A read has to find the write at another node first, which takes time, too.
    for (const std::size_t read : conflict) {
      if (read == conflict.front() || script[read].writes() ||
          script[read].end < script[write].start)
        continue;
      forms.emplace_back(form)[read].delays.hold_us = kLagUs * 3 / 2;
      for (std::size_t node = 1; nodes.size() > 2 && node < nodes.size(); ++node) {
        CallScript& one_lags = forms.emplace_back(form);
        one_lags[write].delays.lag_node = nodes[node];
        one_lags[read].delays.hold_us = kLagUs / 4;
      }
    }
  }
}

/// Calls of several steps: all go step by step, or the others fall between two steps of one.
void add_slow(const CallScript& script, const Places& conflict, std::vector<CallScript>& forms) {
  CallScript all = script;
  for (const std::size_t one : conflict) {
    if (!overlapping(script, one, conflict).empty()) all[one].delays.slow_us = kSlowStepUs / 2;
  }
  if (all == script) return;
  forms.push_back(all);
  for (std::uint32_t step = 0; step < 7; ++step) {
    for (const std::size_t one : conflict) {
      const Places others = overlapping(script, one, conflict);
      if (others.empty()) continue;
      CallScript& form = forms.emplace_back(script);
      form[one].delays.slow_us = kSlowStepUs;
      for (const std::size_t other : others) {
        form[other].delays.hold_us = step * kSlowStepUs + kSlowStepUs / 4;
      }
    }
  }
}

/// One call comes later: than those beside it, or than what the backend does by itself.
void add_late(const CallScript& script, const Places& conflict,
              std::initializer_list<std::uint32_t> lengths, std::vector<CallScript>& forms) {
  for (const std::uint32_t delay : lengths) {
    for (const std::size_t one : conflict) {
      CallDelays& delays = forms.emplace_back(script)[one].delays;
      (overlapping(script, one, conflict).empty() ? delays.pause_us : delays.hold_us) = delay;
    }
  }
}

}  // namespace

std::vector<CallScript> delayed_scripts(const CallScript& script,
                                        const std::vector<std::string>& lagging) {
  std::vector<CallScript> forms;
  if (!lagging.empty()) {
    add_lagging(in_sequence(script), lagging, forms);
    if (has_overlaps(script)) add_lagging(script, lagging, forms);
  }
  const Places conflict = conflict_from_its_end(script);
  add_late(script, conflict, {200U, 1000U, 4000U}, forms);
  add_slow(script, conflict, forms);
  add_late(script, conflict, {kSettleUs, 100'000U}, forms);
  return forms;
}

}  // namespace causalcheck
