#include "harness/campaign/again/delays.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace causalcheck {
namespace {

// Each is longer than a busy machine keeps a thread waiting, most of the time.
constexpr std::uint32_t kLagUs = 40'000;
constexpr std::uint32_t kSettleUs = 20'000;
constexpr std::uint32_t kSlowStepUs = 16'000;
// So many calls of a conflict are tried, from its end.
constexpr std::size_t kDelayedCallsMax = 5;
constexpr std::size_t kDelayLinesMax = 4;

using Places = std::vector<std::size_t>;  // in a script

Places conflict_from_its_end(const Script& script) {
  Places places;
  for (std::size_t i = script.size(); i-- > 0 && places.size() < kDelayedCallsMax;) {
    if (script[i].in_conflict) places.push_back(i);
  }
  return places;
}

/// Those of `among` that are under way together with the call at `one`.
Places overlapping(const Script& script, std::size_t one, Places among) {
  std::erase_if(among, [&](std::size_t other) {
    return other == one || script[other].end() < script[one].start() ||
           script[one].end() < script[other].start();
  });
  return among;
}

/// A replica misses a write: it gets all before that one, and then lags.
void add_lagging(const Script& script, const std::vector<std::string>& nodes,
                 std::vector<Script>& forms) {
  const Places conflict = conflict_from_its_end(script);
  // What a fault takes away was written before it.
  Places writes = conflict;
  if (std::any_of(script.begin(), script.end(), std::mem_fn(&ScriptedCall::meets_fault))) {
    std::reverse(writes.begin(), writes.end());
  }
  for (const std::size_t write : writes) {
    if (!script[write].writes()) continue;
    Script form = script;
    form[write].planned.delays = {.pause_us = kSettleUs, .lag_us = kLagUs};
    forms.push_back(form);
    // Where the backend draws whom it asks: the first node for all but the last call.
    if (!form[conflict.front()].planned.draws.empty()) {
      Script& redrawn = forms.emplace_back(form);
      for (ScriptedCall& call : redrawn) call.planned.draws.clear();
      std::vector<std::uint32_t>& draws = redrawn[conflict.front()].planned.draws;
      draws.assign(form[conflict.front()].planned.draws.size(), 1);
    }
    for (std::size_t node = 1; nodes.size() > 2 && node < nodes.size(); ++node) {
      forms.emplace_back(form)[write].planned.delays.lag_node = nodes[node];
    }
    // A read has to find the write at another node first, which takes time, too.
    for (const std::size_t read : conflict) {
      if (read == conflict.front() || script[read].writes() ||
          script[read].end() < script[write].start())
        continue;
      forms.emplace_back(form)[read].planned.delays.hold_us = kLagUs * 3 / 2;
      for (std::size_t node = 1; nodes.size() > 2 && node < nodes.size(); ++node) {
        Script& one_lags = forms.emplace_back(form);
        one_lags[write].planned.delays.lag_node = nodes[node];
        one_lags[read].planned.delays.hold_us = kLagUs / 4;
      }
    }
  }
}

/// Calls of several steps: all go step by step, or the others fall between two steps of one.
void add_slow(const Script& script, const Places& conflict, std::vector<Script>& forms) {
  Script all = script;
  for (const std::size_t one : conflict) {
    if (!overlapping(script, one, conflict).empty())
      all[one].planned.delays.slow_us = kSlowStepUs / 2;
  }
  if (all == script) return;
  forms.push_back(all);
  for (std::uint32_t step = 0; step < 7; ++step) {
    for (const std::size_t one : conflict) {
      const Places others = overlapping(script, one, conflict);
      if (others.empty()) continue;
      Script& form = forms.emplace_back(script);
      form[one].planned.delays.slow_us = kSlowStepUs;
      for (const std::size_t other : others) {
        form[other].planned.delays.hold_us = step * kSlowStepUs + kSlowStepUs / 4;
      }
    }
  }
}

/// One call comes later: than those beside it, or than what the backend does by itself.
void add_late(const Script& script, const Places& conflict, std::vector<Script>& forms) {
  for (const std::uint32_t delay : {kSettleUs, 1000U, 4000U, 200U, 100'000U}) {
    for (const std::size_t one : conflict) {
      CallDelays& delays = forms.emplace_back(script)[one].planned.delays;
      (overlapping(script, one, conflict).empty() ? delays.pause_us : delays.hold_us) = delay;
    }
  }
}

std::string in_milliseconds(std::uint32_t micros) {
  return fmt::format("{:g} ms", micros / 1000.0);
}

}  // namespace

std::vector<Script> delayed_forms(const Script& script, const std::vector<std::string>& lagging) {
  std::vector<Script> forms;
  if (!lagging.empty()) {
    add_lagging(one_by_one(script), lagging, forms);
    add_lagging(script, lagging, forms);
  }
  const Places conflict = conflict_from_its_end(script);
  add_slow(script, conflict, forms);
  add_late(script, conflict, forms);
  return forms;
}

std::vector<std::string> delays_in_words(const Plan& plan, const History& history) {
  std::vector<std::string> lines;
  for (const PlannedCall& call : plan.calls) {
    const CallDelays& d = call.delays;
    if (!d.any()) continue;
    const auto made =
        std::find_if(history.operations.begin(), history.operations.end(),
                     [&](const Operation& o) { return o.start == call.at && !o.is_drain(); });
    if (made == history.operations.end()) continue;
    if (lines.size() == kDelayLinesMax) {
      lines.emplace_back("and more: see \"calls\" in the plan");
      break;
    }
    std::vector<std::string> parts;
    if (d.pause_us > 0) parts.push_back("comes after a pause of " + in_milliseconds(d.pause_us));
    if (d.hold_us > 0) parts.push_back("is sent " + in_milliseconds(d.hold_us) + " late");
    if (d.slow_us > 0)
      parts.push_back("takes " + in_milliseconds(d.slow_us) + " longer at each step");
    if (d.lag_us > 0) {
      parts.push_back(
          fmt::format("is the first with {} of lag between {}", in_milliseconds(d.lag_us),
                      d.lag_node.empty() ? "the nodes" : d.lag_node + " and the others"));
    }
    const char* const kind = made->is_write() ? (made->is_delete ? "delete" : "write") : "read";
    lines.push_back(fmt::format("{}'s {} at {} {}", history.clients[made->client],
                                made->transaction != 0 ? "transaction" : kind, call.at,
                                fmt::join(parts, " and ")));
  }
  return lines;
}

}  // namespace causalcheck
