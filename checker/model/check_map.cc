// Takes a history through the model of a map, one cluster of overlapping calls at a time.
//
// A call without a conflict has the exact result of the model. Conflicting calls are searched for
// one order if they are atomic. Otherwise they race, and a read may show any version that was not
// replaced before it began. A search that grows too large falls back to the rule of races, which
// still finds violations, and leaves the run undecided.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "checker/model/busy_register.h"
#include "checker/model/call_clusters.h"
#include "checker/model/call_errors.h"
#include "checker/model/linearize.h"
#include "checker/model/map_ranges.h"
#include "checker/model/models.h"
#include "checker/model/possible_maps.h"
#include "checker/model/unsynced.h"
#include "checker/model/version_pruner.h"

namespace causalcheck::model {
namespace {

using Group = std::vector<std::size_t>;

// Without real time, all calls that share keys are one search.
constexpr std::size_t kUnorderedCallsMax = 24;
// Each order of appends leaves another value, so a search is also limited in the versions that it
// copies, the states that it compares, and the versions that it leaves.
constexpr std::size_t kSearchWorkMax = 300'000;
constexpr std::size_t kSearchWorkOfACall = 2000;
constexpr std::size_t kOutcomesMax = 2000;

/// The versions beyond one for each key.
std::size_t spare_versions_in(const MapState& state) {
  std::size_t spare = 0;
  for (const auto& [name, space] : state.spaces) {
    for (const auto& [key, cell] : space) spare += cell.versions.size() - 1;
  }
  return spare;
}

bool is_of_map(const ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  const bool was_made = call.reply.is_ok() || call.reply.is_unknown();
  return was_made && row_of(verb).reach != ApiReach::kQueue && !row_of(verb).is_of_harness() &&
         verb != ApiVerb::kOperation && verb != ApiVerb::kInvariant && !opens_watch(verb) &&
         !returns_notifications(verb);
}

bool sets_expiry(const ApiCall& call) {
  return call.invocation.verb == ApiVerb::kPutExpiring || call.invocation.verb == ApiVerb::kExpire;
}

class MapCheck {
 public:
  MapCheck(const History& history, Contract contract)
      : history_(history), calls_(history.api_calls), contract_(std::move(contract)) {
    if (contract_.capacity && static_cast<double>(keys().places().size()) <= *contract_.capacity) {
      contract_.capacity.reset();
    }
    // A range delete that arrives late also meets keys that are first written after its start.
    for (std::size_t i = 0; i + 1 < calls_.size(); ++i) {
      if (!row_at(i).writes || row_at(i).reach != ApiReach::kStore) continue;
      if (calls_[i].reply.is_unknown() || !contract_.sees_latest() ||
          calls_[i + 1].start < end_of(calls_[i]) ||
          (calls_[i].invocation.on.is_number() && !history.faults.empty())) {
        for (const auto& [space, key] : keys().places()) maps_.merged().spaces[space][key];
        break;
      }
    }
  }

  Result in_real_time() && {
    Group group;
    Position until = 0;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (!is_of_map(calls_[i]) || (!only_.empty() && !only_[i])) continue;
      if (calls_[i].start > until && !group.empty()) {
        if (!take(group)) return std::move(result_);
        group.clear();
      }
      group.push_back(i);
      until = std::max(until, end_of(calls_[i]));
      if (calls_[i].reply.is_ok() && !row_at(i).returns_nothing()) ++result_.checked;
    }
    if ((group.empty() || take(group)) && !busy_keys_.empty()) decide_busy_keys();
    return std::move(result_);
  }

  /// Whether any order of all calls explains them, as serializability asks.
  Result in_any_order() && {
    Group all;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (is_of_map(calls_[i])) all.push_back(i);
    }
    for (const CallCluster& cluster : clusters_of(with_footprints(all), history_, true)) {
      // Most serializable stores also respect real time, which is much faster to check.
      MapCheck timed(history_, contract_);
      timed.only_.resize(calls_.size());
      for (const Footprint* const one : cluster) timed.only_[one->call] = true;
      Result found = std::move(timed).in_real_time();
      if (found.failure) {
        const Linearized::Answer answer = search_without_time(cluster);
        if (answer != Linearized::Answer::kNoOrder) found.failure.reset();
        found.is_undecided = answer == Linearized::Answer::kTooLarge;
      }
      result_.ordered += found.ordered;
      result_.add(std::move(found));
    }
    return std::move(result_);
  }

 private:
  using Effect = StepMode::Effect;

  [[nodiscard]] const ApiVerbRow& row_at(std::size_t call) const {
    return row_of(calls_[call].invocation.verb);
  }
  [[nodiscard]] bool is_atomic(std::size_t call) const {
    return contract_.is_atomic(calls_[call].invocation.verb);
  }
  [[nodiscard]] bool is_atomic_on_several(std::size_t call) const {
    return row_at(call).writes && row_at(call).reach != ApiReach::kKey && is_atomic(call);
  }
  [[nodiscard]] bool counts_keys(std::size_t call) const {
    const ApiVerb verb = calls_[call].invocation.verb;
    return calls_[call].reply.is_ok() && (verb == ApiVerb::kSize || verb == ApiVerb::kCount);
  }
  /// Whether applying `call` twice does no harm.
  [[nodiscard]] bool only_reads(std::size_t call) const {
    return calls_[call].reply.is_ok() && !row_at(call).writes && !row_at(call).opens_handle() &&
           !calls_[call].invocation.on.is_number();
  }
  [[nodiscard]] bool may_fix(std::size_t call) const { return calls_[call].start > fixes_from_; }

  const NamedKeys& keys() { return keys_ ? *keys_ : keys_.emplace(history_, contract_); }

  /// The result is valid until the next call.
  CallCluster with_footprints(const Group& group) {
    footprints_.clear();
    for (const std::size_t call : group) footprints_.push_back(keys().footprint_of(call));
    CallCluster all;
    for (const Footprint& one : footprints_) all.push_back(&one);
    return all;
  }

  /// Applies the losses that began before the end of `group`. True if one overlaps it.
  bool apply_losses(const Group& group) {
    Position end = 0;
    for (const std::size_t call : group) end = std::max(end, end_of(calls_[call]));
    bool overlaps = false;
    std::erase_if(unsynced_.losses, [&](const LossWindow& loss) {
      if (loss.start > end) return false;
      const bool is_over = loss.end < calls_[group.front()].start;
      maps_.for_each_part([&](MapState& state) {
        undo_unsynced(state);
        if (is_over && loss.is_final) state.unsynced.clear();
      });
      if (contract_.capacity) allow_evictions_upto(group.front());
      overlaps = overlaps || !is_over;
      return is_over;
    });
    return overlaps;
  }

  void allow_evictions_upto(std::size_t call) {
    maps_.merged().evictable_upto = static_cast<std::uint32_t>(call);
  }

  // A write of one key may evict another, so this is decided before the keys are taken apart.
  void allow_evictions(const CallCluster& all, double capacity) {
    CallCluster writes = all;
    std::erase_if(writes, [this](const Footprint* one) {
      return !row_at(one->call).writes || row_at(one->call).reach == ApiReach::kStore;
    });
    if (writes.empty()) return;
    const std::vector<KeyPlace> written = keys().places_of(writes);
    const std::size_t added = written.size() - keys_held_in(maps_.slice(written));
    if (static_cast<double>(keys_held_in(maps_.merged()) + added) > capacity) {
      allow_evictions_upto(all.back()->call);
    }
  }

  /// Takes calls that overlap in time. This and the functions below are false after a failure.
  bool take(const Group& group) {
    const bool meets_loss = !unsynced_.losses.empty() && apply_losses(group);
    is_alone_ = group.size() == 1;
    is_uncertain_ = is_uncertain_ || !is_alone_ || !calls_[group.front()].reply.is_ok();
    if (is_alone_ && !maps_.has_knots() && !ties_keys(group.front())) {
      return alone(maps_.in_place(), group.front());
    }
    const CallCluster all = with_footprints(group);
    if (contract_.capacity) allow_evictions(all, *contract_.capacity);
    if (!meets_loss || is_alone_) return take_apart(all);
    return update(all, false, [&](MapStates& states) { return race(states, all, true); });
  }

  bool take_apart(const CallCluster& all) {
    return std::ranges::all_of(clusters_of(all, history_),
                               [this](const CallCluster& one) { return take_cluster(one); });
  }

  bool update(const CallCluster& cluster, bool ties, const PossibleMaps::Change& change) {
    if (!ties && !maps_.has_knots()) return change(maps_.in_place());
    const bool is_wide = std::ranges::any_of(cluster, &Footprint::is_wide);
    return maps_.update({keys().places_of(cluster), is_wide, ties}, change);
  }

  bool take_cluster(const CallCluster& cluster) {
    if (cluster.size() == 1) {
      const std::size_t call = cluster.front()->call;
      return update(cluster, ties_keys(call), [&](MapStates& all) { return alone(all, call); });
    }
    const std::vector<bool> conflicts = conflicts_in(cluster, history_);
    if (!std::ranges::contains(conflicts, true)) {
      return update(cluster, false, [&](MapStates& all) { return side_by_side(all, cluster); });
    }
    CallCluster rest;  // without the reads that race
    CallCluster core;  // without the atomic reads that have a conflict, either
    bool are_atomic = contract_.sees_latest();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      const bool races = conflicts[i] && !is_atomic(cluster[i]->call);
      are_atomic = are_atomic && !races;
      const bool stays = !only_reads(cluster[i]->call) || cluster[i]->is_wide;
      if (stays || !races) rest.push_back(cluster[i]);
      if (stays || !conflicts[i]) core.push_back(cluster[i]);
    }
    if (are_atomic) return take_atomic(cluster);
    // Beside a write that is not atomic, an atomic read races too.
    if (rest.size() == cluster.size()) rest = std::move(core);
    if (rest.size() < cluster.size() && contract_.sees_latest())
      return take_reads_first(cluster, rest);
    return update(cluster, false, [&](MapStates& all) { return race(all, cluster); });
  }

  // A read that is not atomic excuses nothing in the other calls, so it is checked on a copy.
  bool take_reads_first(const CallCluster& cluster, const CallCluster& rest) {
    const bool is_wide = std::ranges::any_of(cluster, &Footprint::is_wide);
    MapStates copy;
    copy.push_back(is_wide ? maps_.merged() : maps_.slice(keys().places_of(cluster)));
    if (!race(copy, cluster) || !take_apart(rest)) return false;
    const auto has_written = [this](const Footprint* one) {
      return row_at(one->call).writes && calls_[one->call].reply.is_ok();
    };
    if (is_wide || std::ranges::any_of(cluster, has_written)) return true;
    return update(cluster, false, [&](MapStates& states) {
      for (const Footprint* const one : cluster) fix_writes(states, one->call);
      return true;
    });
  }

  bool take_atomic(const CallCluster& cluster) {
    for (const Footprint* const one : cluster) {
      if (calls_[one->call].reply.is_ok()) ++result_.ordered;
    }
    const bool fits = update(cluster, true, [&](MapStates& all) { return search(all, cluster); });
    result_.is_undecided = result_.is_undecided || maps_.has_cut_knots();
    return fits;
  }

  [[nodiscard]] StepMode late_mode(std::size_t call) const {
    return {.effect = Effect::kLate,
            .checks = false,
            .is_atomic = is_atomic_on_several(call),
            .fixes = may_fix(call) && is_atomic(call) && !has_expiry_};
  }

  [[nodiscard]] StepMode mode_of(std::size_t call) const {
    if (calls_[call].reply.is_ok()) {
      // A call that is not atomic may read a key twice, in any order.
      const bool is_one_moment = !only_reads(call) || row_at(call).reach == ApiReach::kKey;
      return {.is_atomic = unsynced_.may_undo(call) && is_atomic_on_several(call),
              .fixes = may_fix(call) && (is_one_moment || is_atomic(call))};
    }
    if (!is_settled_by_crash(calls_[call], history_, contract_)) return late_mode(call);
    return {Effect::kMaybe, false};
  }

  [[nodiscard]] std::optional<Mismatch> step(MapState& state, std::size_t call, StepMode mode) {
    mode.evidence = &result_;
    mode.pruner = &pruner_;
    mode.may_be_undone = unsynced_.may_undo(call);
    mode.is_alone = is_alone_;
    return step_map(state, contract_, history_, call, mode);
  }

  /// Keeps the states in which `call` is possible.
  bool apply(MapStates& states, std::size_t call, const StepMode& mode) {
    std::optional<Mismatch> first;
    for (auto state = states.begin(); state != states.end();) {
      std::optional<Mismatch> wrong = step(*state, call, mode);
      state = wrong ? states.erase(state) : state + 1;
      if (!first) first = std::move(wrong);
    }
    if (states.empty()) result_.failure = {call, std::move(first).value_or(Mismatch{})};
    return !states.empty();
  }

  /// Rules out what a read, which has been checked, shows to be replaced by unanswered writes. An
  /// overlapping read may have ruled out its own result since, which is no failure.
  void fix_writes(MapStates& states, std::size_t call) {
    if (!may_fix(call) || !only_reads(call)) return;
    for (MapState& state : states) static_cast<void>(step(state, call, {.fixes = true}));
  }

  /// Whether `call`, without any conflict, may leave combinations of versions.
  [[nodiscard]] bool ties_keys(std::size_t call) const {
    if (counts_keys(call)) return is_uncertain_ && contract_.sees_latest() && only_reads(call);
    return !calls_[call].reply.is_ok() && mode_of(call).effect == Effect::kMaybe &&
           is_atomic_on_several(call);
  }

  bool alone(MapStates& states, std::size_t call) {
    const bool ties = ties_keys(call);
    if (ties && !counts_keys(call)) {  // a crash has left all of it, or nothing
      MapStates without = states;
      apply(states, call, {.checks = false, .is_atomic = true});
      apply(without, call, {Effect::kNone, false});
      for (MapState& state : without) states.push_back(std::move(state));
      return true;
    }
    const StepMode mode = mode_of(call);
    if (!apply(states, call, mode)) return false;
    if (!mode.fixes) fix_writes(states, call);
    if (ties) split_by_count(states, contract_, calls_[call], {.fixes = may_fix(call)});
    return true;
  }

  // An unanswered write may land between two reads that overlap, so each fixes it only at its end.
  bool side_by_side(MapStates& states, const CallCluster& cluster) {
    std::vector<std::tuple<Position, bool, std::size_t>> events;
    for (const Footprint* const one : cluster) {
      events.emplace_back(calls_[one->call].start, false, one->call);
      events.emplace_back(end_of(calls_[one->call]), true, one->call);
    }
    std::ranges::sort(events);
    for (const auto& [position, is_end, call] : events) {
      StepMode mode = mode_of(call);
      mode.fixes = mode.fixes && row_at(call).writes;
      if (is_end) fix_writes(states, call);
      if (!is_end && !apply(states, call, mode)) return false;
    }
    return true;
  }

  // A call adds its versions at its start, and is checked at its end. It replaces the older
  // versions once all calls that it overlaps have ended, or during a loss once all have.
  bool race(MapStates& states, const CallCluster& cluster, bool meets_loss = false) {
    enum Phase : std::uint8_t { kAdds, kIsChecked, kReplaces };
    std::vector<Position> open_until;  // the last end of the calls up to each one
    for (const Footprint* const one : cluster) {
      const Position end = calls_[one->call].end;
      open_until.push_back(open_until.empty() ? end : std::max(open_until.back(), end));
    }
    std::vector<std::tuple<Position, Phase, Position, std::size_t>> events;
    for (const Footprint* const one : cluster) {
      const ApiCall& call = calls_[one->call];
      events.emplace_back(call.start, kAdds, 0, one->call);
      if (!call.reply.is_ok()) continue;
      events.emplace_back(call.end, kIsChecked, 0, one->call);
      const auto later = std::ranges::partition_point(cluster, [&](const Footprint* other) {
        return meets_loss || calls_[other->call].start <= std::max(call.start, call.end);
      });
      events.emplace_back(*(open_until.begin() + (later - cluster.begin() - 1)), kReplaces,
                          call.end, one->call);
    }
    std::ranges::sort(events);
    for (const auto& [position, phase, end, call] : events) {
      constexpr std::array kEffects{Effect::kRacing, Effect::kNone, Effect::kSettle};
      const StepMode mode{kEffects.at(phase), phase == kIsChecked};
      if (!apply(states, call, calls_[call].reply.is_ok() ? mode : late_mode(call))) return false;
    }
    return true;
  }

  bool search(MapStates& states, const CallCluster& cluster) {
    std::vector<CallSpan> spans;
    bool may_merge = true;  // a count depends on the combination of versions
    for (const Footprint* const one : cluster) {
      // The versions of an unanswered call are pending from its start.
      const ApiCall& call = calls_[one->call];
      spans.push_back({one->call, call.start, call.reply.is_ok() ? call.end : call.start});
      may_merge = may_merge && !counts_keys(one->call);
    }
    std::map<std::size_t, Mismatch> first;
    std::size_t work = 0;
    const std::size_t work_max = kSearchWorkMax + kSearchWorkOfACall * cluster.size();
    const auto try_step = [&](MapState& state, std::size_t call) {
      work += spare_versions_in(state);
      if (work > work_max) return false;
      StepMode mode =
          calls_[call].reply.is_ok() ? StepMode{.fixes = mode_of(call).fixes} : late_mode(call);
      mode.is_searched = true;
      std::optional<Mismatch> wrong = step(state, call, mode);
      if (!wrong) return true;
      first.try_emplace(call, *std::move(wrong));
      return false;
    };
    MapStates after = states;
    const Linearized found =
        linearize(after, spans, try_step, [&](MapState& into, const MapState& other) {
          ++work;
          return may_merge ? merge_states(into, other) : into == other;
        });
    std::size_t outcomes = 0;
    for (std::size_t i = 1; i < after.size(); ++i) outcomes += 1 + spare_versions_in(after[i]);
    if (found.answer == Linearized::Answer::kTooLarge || work > work_max ||
        outcomes > kOutcomesMax) {
      note_busy_keys(cluster);
      return race(states, cluster);
    }
    if (found.answer == Linearized::Answer::kFits) {
      states = std::move(after);
      return true;
    }
    result_.failure = {found.call, first[found.call]};
    for (const CallSpan& span : spans) result_.failure->race.push_back(span.call);
    return false;
  }

  void note_busy_keys(const CallCluster& cluster) {
    for (const Footprint* const one : cluster) {
      for (const std::uint32_t key : one->keys) busy_keys_[key];
    }
  }

  void decide_busy_keys() {
    // A register loses no write, not even one without an answer that a read has shown.
    bool may_lose = !unsynced_.undoable.empty();
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (!is_of_map(calls_[i])) continue;
      may_lose = may_lose || (!calls_[i].reply.is_ok() && !may_fix(i));
      // The rule of races has checked the reads that are not atomic.
      if (!row_at(i).writes && !is_atomic(i)) continue;
      for (const std::uint32_t key : keys().footprint_of(i).keys) {
        const auto busy = busy_keys_.find(key);
        if (busy != busy_keys_.end()) busy->second.push_back(i);
      }
    }
    for (const auto& [key, calls] : busy_keys_) {
      const auto found = may_lose ? std::nullopt : check_busy_register(history_, contract_, calls);
      result_.add(found.value_or(Result{.is_undecided = true}));
    }
  }

  Linearized::Answer search_without_time(const CallCluster& cluster) {
    if (cluster.size() > kUnorderedCallsMax) return Linearized::Answer::kTooLarge;
    std::vector<CallSpan> spans;
    for (const Footprint* const one : cluster) {
      spans.push_back({one->call, 0, 1 + one->call, !calls_[one->call].reply.is_ok()});
    }
    MapStates states(1);
    const auto try_step = [this](MapState& state, std::size_t call) {
      return !step_map(state, contract_, history_, call, {.checks = calls_[call].reply.is_ok()});
    };
    return linearize(states, spans, try_step).answer;
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  Contract contract_;
  const Position fixes_from_ = reads_fix_writes_from(history_, contract_);
  const bool has_expiry_ = contract_.ttl_ms > 0 || std::ranges::any_of(calls_, sets_expiry);
  UnsyncedCalls unsynced_ = unsynced_calls(history_, contract_);
  VersionPruner pruner_{history_, contract_};
  std::optional<NamedKeys> keys_{};  // most runs never need them
  std::vector<Footprint> footprints_{};
  std::vector<bool> only_{};  // the calls to check; empty for all
  PossibleMaps maps_{};
  std::map<std::uint32_t, Group> busy_keys_{};  // their search was too large
  bool is_alone_ = false;                       // the current call overlaps no other
  bool is_uncertain_ = false;  // some call has overlapped another, or has had no answer
  Result result_{};
};

Result check_serializable(const History& history, Contract contract) {
  contract.is_linearizable = true;
  Result result = MapCheck(history, contract).in_real_time();
  if (!result.failure || contract.is_strictly_serializable) return result;
  // The transactions of one cluster may evict the keys of another.
  contract.evicts = contract.evicts || contract.capacity.has_value();
  return MapCheck(history, contract).in_any_order();
}

Result check_in_real_time(const History& history, Contract contract) {
  // Without strictness a transaction has no promise of real time.
  contract.is_serializable = contract.is_strictly_serializable;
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

}  // namespace

bool has_only_transactions(const History& history) {
  return std::ranges::all_of(history.api_calls, [](const ApiCall& call) {
    return !is_of_map(call) || call.invocation.verb == ApiVerb::kTransact;
  });
}

Result check_map(const History& history, Contract contract) {
  if (!contract.is_serializable || !has_only_transactions(history)) {
    return check_in_real_time(history, std::move(contract));
  }
  Result result = check_serializable(history, contract);
  if (!result.failure && !contract.is_strictly_serializable) {
    result.add(check_in_real_time(history, std::move(contract)));
  }
  return result;
}

}  // namespace causalcheck::model
