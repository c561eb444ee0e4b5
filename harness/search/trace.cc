#include "harness/search/trace.h"

#include <algorithm>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {

void StepTrace::clear() {
  steps_.clear();
  reversals_.clear();
  calls_.clear();
}

void StepTrace::call_begins(std::uint32_t fiber) {
  open_call_[fiber] = calls_.size();
  calls_.push_back({steps_.size(), steps_.size()});
}

void StepTrace::call_ends(std::uint32_t fiber) { calls_[open_call_[fiber]].last = steps_.size(); }

void StepTrace::add(std::uint32_t fiber, const Footprint& footprint) {
  const std::size_t last = steps_.size();
  const std::size_t known = reversals_.size();
  Step& step = steps_.emplace_back(Step{fiber, footprint, {}});
  for (std::size_t i = last; i-- > 0;) {
    const Step& earlier = steps_[i];
    if (precedes(i, last)) continue;
    if (earlier.fiber != fiber) {
      if (!earlier.footprint.conflicts(footprint)) continue;
      reversals_.push_back({i, 0});
    }
    for (std::size_t f = 0; f < kTracedFibers; ++f) {
      step.past[f] = std::max(step.past[f], earlier.past[f]);
    }
  }
  step.past[fiber] = static_cast<std::uint32_t>(last + 1);
  for (std::size_t i = known; i < reversals_.size(); ++i) {
    reversals_[i].instead = could_begin(reversals_[i].first);
  }
}

// Of the last step and those after `first` that do not depend on it, the ones that need no other.
FiberSet StepTrace::could_begin(std::size_t first) const {
  FiberSet fibers = 0;
  FiberSet seen = 0;
  for (std::size_t i = first + 1; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    bool is_free =
        (seen & only_fiber(step.fiber)) == 0 && (i + 1 == steps_.size() || !precedes(first, i));
    for (std::size_t f = 0; is_free && f < kTracedFibers; ++f) {
      is_free = f == step.fiber || step.past[f] <= first + 1;
    }
    seen |= only_fiber(step.fiber);
    if (is_free) fibers |= only_fiber(step.fiber);
  }
  return fibers;
}

bool StepTrace::may_break_real_time(const History& history) const {
  for (std::size_t a = 0; a < calls_.size(); ++a) {
    const Operation& larger = history.operations[a];
    if (larger.outcome != Outcome::kOk) return true;  // its slot is the checker's to tell
    for (std::size_t b = 0; b < calls_.size(); ++b) {
      const Operation& smaller = history.operations[b];
      if (smaller.topic != larger.topic || smaller.slot >= larger.slot) continue;
      if (!precedes(calls_[b].first, calls_[a].last)) return true;
    }
  }
  return false;
}

std::uint64_t behaviour_of(const History& history) {
  std::vector<std::uint64_t> lines(history.clients.size() + 1);  // the last one is the drain's
  const auto mix = [](std::uint64_t& hash, std::uint64_t word) {
    hash = split_mix(hash + kSplitMixGamma + word);
  };
  for (const Operation& operation : history.operations) {
    std::uint64_t& line = operation.is_drain() ? lines.back() : lines[operation.client];
    mix(line, static_cast<std::uint64_t>(operation.slot));
    mix(line, std::uint64_t{operation.node} << 32U | operation.topic << 8U |
                  static_cast<std::uint32_t>(operation.outcome));
    if (operation.message == kNothing) continue;
    for (const char c : history.messages[operation.message])
      mix(line, static_cast<unsigned char>(c));
  }
  for (const ApiCall& call : history.api_calls) {
    if (row_of(call.invocation.verb).is_record()) continue;
    for (const char c : call.reply.result.json()) {
      mix(lines[call.client], static_cast<unsigned char>(c));
    }
  }
  std::uint64_t all = 0;
  for (const std::uint64_t line : lines) mix(all, line);
  return all;
}

}  // namespace causalcheck
