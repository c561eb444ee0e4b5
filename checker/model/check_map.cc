// Takes a history through the model of a map, one group of overlapping calls at a time.
#include <algorithm>
#include <vector>

#include "checker/model/accesses.h"
#include "checker/model/linearize.h"
#include "checker/model/map_state.h"
#include "checker/model/models.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace {

using Group = std::vector<std::size_t>;

constexpr std::size_t kStatesMax = 256;
// Without real time the whole run is one search.
constexpr std::size_t kUnorderedCallsMax = 24;

bool is_of_map(const ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  const bool was_made = call.reply.is_ok() || call.reply.is_unknown();
  return was_made && row_of(verb).reach != ApiReach::kQueue && verb < ApiVerb::kReconnect &&
         verb != ApiVerb::kInvariant && !opens_watch(verb) && !returns_notifications(verb);
}

bool calls_conflict(const ApiCall& one, const ApiCall& other) {
  const Invocation& a = one.invocation;
  const Invocation& b = other.invocation;
  if (one.start > end_of(other) || other.start > end_of(one)) return false;
  if (a.verb == ApiVerb::kMaintain || b.verb == ApiVerb::kMaintain) return false;
  if (!row_of(a.verb).writes && !row_of(b.verb).writes) return false;
  const bool are_on_keys =
      row_of(a.verb).reach == ApiReach::kKey && row_of(b.verb).reach == ApiReach::kKey;
  return !are_on_keys || (a.on == b.on && a.arguments.at(0) == b.arguments.at(0));
}

class MapCheck {
 public:
  MapCheck(const History& history, const Contract& contract)
      : history_(history), calls_(history.api_calls), contract_(contract) {
    // A range delete that arrives late also meets keys that are first written after its call.
    const auto may_be_late = [&contract](const ApiCall& call) {
      const ApiVerbRow& row = row_of(call.invocation.verb);
      return row.writes && row.reach == ApiReach::kStore &&
             (call.reply.is_unknown() || !contract.sees_latest());
    };
    if (std::ranges::none_of(calls_, may_be_late)) return;
    const Accesses accesses = project(history, contract);
    for (const AccessedKey& key : accesses.keys) states_.front().spaces[key.space][key.name];
  }

  Result in_real_time() && {
    Group group;
    Position until = 0;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (!is_of_map(calls_[i])) continue;
      if (calls_[i].start > until && !group.empty()) {
        if (!take(group)) return std::move(result_);
        group.clear();
      }
      group.push_back(i);
      until = std::max(until, end_of(calls_[i]));
    }
    if (!group.empty()) take(group);
    return std::move(result_);
  }

  /// Whether any order of all calls explains them, as serializability asks.
  Linearized in_any_order() && {
    std::vector<CallSpan> spans;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (is_of_map(calls_[i])) spans.push_back({i, 0, 1 + i, !calls_[i].reply.is_ok()});
    }
    if (spans.size() > kUnorderedCallsMax) return {Linearized::Answer::kTooLarge};
    return linearize(states_, spans, [this](MapState& state, std::size_t call) {
      return !step_map(state, contract_, history_, call, {.checks = calls_[call].reply.is_ok()});
    });
  }

 private:
  /// Applies the losses that began before the end of `group`. True if one overlaps it.
  bool apply_losses(const Group& group) {
    Position end = 0;
    for (const std::size_t call : group) end = std::max(end, end_of(calls_[call]));
    bool overlaps = false;
    std::erase_if(unsynced_.losses, [&](const LossWindow& loss) {
      if (loss.start > end) return false;
      const bool is_over = loss.end < calls_[group.front()].start;
      for (MapState& state : states_) {
        undo_unsynced(state);
        if (contract_.capacity) state.evictable_upto = static_cast<std::uint32_t>(group.front());
        if (is_over && loss.is_final) state.unsynced.clear();
      }
      overlaps = overlaps || !is_over;
      return is_over;
    });
    return overlaps;
  }

  /// False once the check is over.
  bool take(const Group& group) {
    const bool meets_loss = !unsynced_.losses.empty() && apply_losses(group);
    // Under a capacity, a write of one key may evict another.
    bool races = group.size() > 1 && (contract_.capacity.has_value() || meets_loss);
    bool is_atomic = contract_.sees_latest() && !races;
    for (std::size_t i = 0; i < group.size(); ++i) {
      for (std::size_t k = 0; k < i; ++k) {
        const ApiCall& one = calls_[group[i]];
        const ApiCall& other = calls_[group[k]];
        if (!calls_conflict(one, other)) continue;
        races = true;
        is_atomic = is_atomic && contract_.is_atomic(one.invocation.verb) &&
                    contract_.is_atomic(other.invocation.verb);
      }
      const ApiCall& call = calls_[group[i]];
      if (call.reply.is_ok() && row_of(call.invocation.verb).returns != '-') ++result_.checked;
    }
    if (races) return is_atomic ? search(group) : race(group);
    return std::ranges::all_of(group, [this](std::size_t call) { return alone(call); });
  }

  [[nodiscard]] StepMode mode_of(std::size_t index) const {
    const ApiCall& call = calls_[index];
    if (call.reply.is_ok()) return {};
    const bool is_settled = is_settled_by_crash(call, history_, contract_);
    return {is_settled ? StepMode::Effect::kMaybe : StepMode::Effect::kLate, false};
  }

  /// Keeps the states in which `call` is possible.
  bool apply(std::size_t call, StepMode mode) {
    mode.evidence = &result_;
    mode.may_be_undone = unsynced_.may_undo(call);
    std::optional<Mismatch> first;
    for (std::size_t i = 0; i < states_.size();) {
      std::optional<Mismatch> wrong = step_map(states_[i], contract_, history_, call, mode);
      if (!wrong) {
        ++i;
        continue;
      }
      if (!first) first = std::move(wrong);
      states_.erase(states_.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (states_.empty()) result_.failure = {call, std::move(first).value_or(Mismatch{})};
    return !states_.empty();
  }

  bool alone(std::size_t call) {
    StepMode mode = mode_of(call);
    const ApiVerb verb = calls_[call].invocation.verb;
    const auto is_atomic = [&] {
      return row_of(verb).reach != ApiReach::kKey && contract_.is_atomic(verb);
    };
    mode.is_atomic = unsynced_.may_undo(call) && calls_[call].reply.is_ok() && is_atomic();
    const bool is_whole_or_nothing =
        mode.effect == StepMode::Effect::kMaybe && is_atomic() && states_.size() < kStatesMax;
    if (!is_whole_or_nothing) return apply(call, mode);
    std::vector<MapState> without = states_;
    apply(call, {.checks = false, .is_atomic = true});
    for (MapState& state : without) states_.push_back(std::move(state));
    return true;
  }

  // Each read may show any value from before the group or from inside it. The writes go twice, so
  // that a range delete also meets the keys that are new.
  bool race(const Group& group) {
    const auto begins = static_cast<std::uint32_t>(group.front());
    for (int pass = 0; pass < 2; ++pass) {
      for (const std::size_t call : group) {
        const bool is_ok = calls_[call].reply.is_ok();
        apply(call, {is_ok ? StepMode::Effect::kRacing : StepMode::Effect::kLate, false});
      }
    }
    for (const std::size_t call : group) {
      if (calls_[call].reply.is_ok() && !apply(call, {StepMode::Effect::kNone})) return false;
    }
    for (const std::size_t call : group) {
      if (calls_[call].reply.is_ok()) apply(call, {StepMode::Effect::kSettle, false, begins});
    }
    return true;
  }

  bool search(const Group& group) {
    std::vector<CallSpan> spans;
    for (const std::size_t call : group) {
      if (calls_[call].reply.is_ok()) {
        spans.push_back({call, calls_[call].start, calls_[call].end});
      } else {
        apply(call, {StepMode::Effect::kLate, false});
      }
    }
    std::map<std::size_t, Mismatch> first;
    const Linearized found = linearize(states_, spans, [&](MapState& state, std::size_t call) {
      std::optional<Mismatch> wrong =
          step_map(state, contract_, history_, call,
                   {.evidence = &result_, .may_be_undone = unsynced_.may_undo(call)});
      if (!wrong) return true;
      first.try_emplace(call, *std::move(wrong));
      return false;
    });
    result_.ordered += spans.size();
    result_.is_undecided =
        found.answer == Linearized::Answer::kTooLarge || states_.size() > kStatesMax;
    if (found.answer == Linearized::Answer::kNoOrder) {
      result_.failure = {found.call, first[found.call], group};
    }
    return !result_.failure && !result_.is_undecided;
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  UnsyncedCalls unsynced_ = unsynced_calls(history_, contract_);
  std::vector<MapState> states_{MapState{}};
  Result result_{};
};

// Most serializable stores also respect real time, which is much faster to check.
Result check_serializable(const History& history, Contract contract) {
  const bool is_strict = contract.is_strictly_serializable;
  contract.is_linearizable = true;
  Result result = MapCheck(history, contract).in_real_time();
  if (!result.failure || is_strict) return result;
  const Linearized::Answer answer = MapCheck(history, contract).in_any_order().answer;
  if (answer != Linearized::Answer::kNoOrder) result.failure.reset();
  result.is_undecided = answer == Linearized::Answer::kTooLarge;
  return result;
}

}  // namespace

bool has_only_transactions(const History& history) {
  return std::ranges::all_of(history.api_calls, [](const ApiCall& call) {
    return !is_of_map(call) || call.invocation.verb == ApiVerb::kTransact;
  });
}

Result check_map(const History& history, Contract contract) {
  if (contract.is_serializable && has_only_transactions(history)) {
    return check_serializable(history, contract);
  }
  // Among other calls a transaction has no promise of real time.
  contract.is_serializable = contract.is_strictly_serializable;
  contract.is_strictly_serializable = false;
  Result result = MapCheck(history, contract).in_real_time();
  const bool updates = std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    const ApiVerb verb = call.invocation.verb;
    return verb == ApiVerb::kIncrement || verb == ApiVerb::kAppend || verb == ApiVerb::kTransact;
  });
  if (!result.failure || !updates || contract.updates_keep_ttl) return result;
  // Either is legal, if the store keeps to it.
  contract.updates_keep_ttl = false;
  Result other = MapCheck(history, contract).in_real_time();
  return !other.failure || other.failure->call > result.failure->call ? other : result;
}

}  // namespace causalcheck::model
