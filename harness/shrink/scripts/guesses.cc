#include "harness/shrink/scripts/guesses.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "checker/model/failure_keys.h"
#include "harness/run/record/shaped_value.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kSingleCausesMax = 3;
constexpr std::size_t kRacingPairsMax = 8;
constexpr std::size_t kFirstWritesMax = 32;

bool is_final_read(const ScriptEntry& entry) { return entry.kind == ScriptEntry::Kind::kFinalRead; }
bool has_fault(const ScriptEntry& entry) { return !entry.faults.empty(); }
bool is_plain_read(const ScriptEntry& entry) {
  return entry.has_operations() && !entry.writes() && !has_fault(entry) && !entry.is_involved;
}

/// What a marked script says of its failure.
class Failure {
 public:
  explicit Failure(const CallScript& script) : script_(script) {
    for (const ScriptEntry& entry : script) {
      if (!entry.is_involved) continue;
      if (last_ == nullptr || last_->end < entry.end) last_ = &entry;
      if (entry.is(Verb::kInvoke)) keys_of_table_.add(entry.invocation);
      // A listing of many keys is wrong about one that an involved write has.
      if (entry.steps.size() > 1 && entry.verb != Verb::kTransact) continue;
      for (const ScriptStep& step : entry.steps) keys_.insert(step.key);
    }
  }

  /// The call that shows the failure; null if none is known.
  [[nodiscard]] const ScriptEntry* last() const { return last_; }
  [[nodiscard]] bool is_on_keys(const ScriptEntry& entry) const {
    if (entry.is(Verb::kInvoke))
      return entry.is_involved || keys_of_table_.may_be_reached_by(entry.invocation);
    return keys_.empty() || entry.steps.empty() ||
           std::ranges::any_of(entry.steps,
                               [&](const auto& step) { return keys_.contains(step.key); });
  }
  [[nodiscard]] bool is_before_end(const ScriptEntry& entry) const {
    return is_final_read(entry) ? is_on_keys(entry) : last_ == nullptr || entry.start < last_->end;
  }
  [[nodiscard]] CallScript part(const std::function<bool(const ScriptEntry&)>& keeps) const {
    return sublist(script_, [&](const ScriptEntry& e) { return is_before_end(e) && keeps(e); });
  }
  [[nodiscard]] static bool is_core(const ScriptEntry& entry) {
    return entry.is_involved || is_final_read(entry) || entry.is(Verb::kSubscribe);
  }
  /// The involved calls without their faults, and `cause` as it is.
  [[nodiscard]] CallScript core(const ScriptEntry* cause = nullptr) const {
    CallScript kept = part([&](const ScriptEntry& e) { return is_core(e) || &e == cause; });
    for (ScriptEntry& entry : kept) {
      if (cause == nullptr || entry.start != cause->start) entry.faults.clear();
    }
    return kept;
  }
  /// The last few entries before the failure for which `is_cause` holds, the last one first.
  [[nodiscard]] std::vector<const ScriptEntry*> last_few(
      const std::function<bool(const ScriptEntry&)>& is_cause, std::size_t count) const {
    std::vector<const ScriptEntry*> found;
    for (auto entry = script_.rbegin(); entry != script_.rend() && found.size() < count; ++entry) {
      if (is_before_end(*entry) && is_cause(*entry)) found.push_back(&*entry);
    }
    return found;
  }

 private:
  const CallScript& script_;
  const ScriptEntry* last_ = nullptr;
  std::set<std::string> keys_{};
  model::FailureKeys keys_of_table_{};
};

/// `calls` in sequence, with `fault` before the last read.
CallScript with_fault_before_read(CallScript calls, const CallScript& fault) {
  calls = in_sequence(std::move(calls));
  const auto last_write =
      std::find_if(calls.rbegin(), calls.rend(), std::mem_fn(&ScriptEntry::writes));
  const auto place = calls.insert(last_write.base(), fault.front());
  reconnect_after(static_cast<std::size_t>(place - calls.begin()), calls);
  return as_they_stand(std::move(calls));
}

/// The first few writes and then a cut: a store loses its first compaction or its first files.
void add_first_writes(const CallScript& script, const ScriptEntry& cut,
                      std::vector<CallScript>& guesses) {
  for (std::size_t count = 1; count <= kFirstWritesMax; count *= 2) {
    std::size_t taken = 0;
    CallScript calls = sublist(
        script, [&](const ScriptEntry& entry) { return entry.writes() && taken++ < count; });
    if (taken < count) return;
    for (ScriptEntry& entry : calls) entry.faults.clear();
    const std::vector<std::string> keys = keys_of(calls);
    for (const ScriptEntry& entry : script) {
      if (is_final_read(entry) && std::ranges::count(keys, entry.steps[0].key) > 0) {
        calls.push_back(entry);
      }
    }
    guesses.push_back(with_fault_before_read(std::move(calls), {cut}));
  }
}

/// `first` and `second` race after `before`, and `after` follows.
CallScript race_of(CallScript before, ScriptEntry first, ScriptEntry second,
                   const CallScript& after) {
  for (ScriptEntry& entry : before) entry.start = entry.end = 0;
  const bool is_inside = second.end < first.end;
  first.start = 1;
  second.start = 2;
  first.end = is_inside ? 4 : 3;
  second.end = is_inside ? 3 : 4;
  first.sent = second.sent = 0;
  before.insert(before.end(), {std::move(first), std::move(second)});
  for (const ScriptEntry& entry : after) {
    before.push_back(entry);
    before.back().start = before.back().end = 0;
  }
  for (ScriptEntry& entry : before) entry.reconnects = false;
  return with_all_spans(std::move(before));
}

void add_race(const Failure& failure, const ScriptEntry& first, const ScriptEntry& second,
              std::vector<CallScript>& guesses) {
  const auto last_before = [&](const std::function<bool(const ScriptEntry&)>& fits) {
    return failure.last_few([&](const ScriptEntry& e) { return e.end < first.start && fits(e); },
                            1);
  };
  auto write = last_before([&](const ScriptEntry& e) {
    return !e.steps.empty() && e.steps.back().action == StepAction::kPut && failure.is_on_keys(e);
  });
  if (write.empty()) write = last_before(&ScriptEntry::writes);
  CallScript before;
  if (!write.empty()) before.emplace_back(*write.front()).faults.clear();
  const CallScript after = failure.part([&](const ScriptEntry& e) {
    const bool is_later = e.start > first.start && &e != &second;
    return is_final_read(e) || (e.is_involved && is_later && (&e == failure.last() || !e.writes()));
  });
  guesses.push_back(race_of(before, first, second, after));
  const auto reopening = last_before([](const ScriptEntry& e) { return e.is(Verb::kReopen); });
  if (reopening.empty()) return;
  before.push_back(*reopening.front());
  guesses.push_back(race_of(before, first, second, after));
}

/// The last involved write of the key that was misread, against each of the calls on that key that
/// overlap it. The writer also makes the calls before and after, so no other key has to order them.
void add_races_on_one_key(const Failure& failure, std::vector<CallScript>& guesses) {
  const ScriptEntry* const last = failure.last();
  if (last == nullptr || last->writes() || last->steps.size() != 1) return;
  const std::string& key = last->steps[0].key;
  const auto is_on_key = [&](const ScriptEntry& e) {
    return e.steps.size() == 1 && e.steps[0].key == key;
  };
  const auto writes = failure.last_few(
      [&](const ScriptEntry& e) { return e.is_involved && e.writes() && is_on_key(e); }, 1);
  if (writes.empty()) return;
  const ScriptEntry& write = *writes.front();
  const ScriptEntry put{
      .verb = Verb::kPut, .client = write.client, .steps = {{StepAction::kPut, key}}};
  ScriptEntry read = *last;
  if (!is_final_read(read)) read.client = write.client;
  const auto is_rival = [&](const ScriptEntry& e) { return is_on_key(e) && overlap(e, write); };
  for (const ScriptEntry* rival : failure.last_few(is_rival, 2)) {
    guesses.push_back(race_of({put}, *rival, write, {read}));
  }
}

void keep_smallest_first(std::vector<CallScript>& guesses) {
  std::erase_if(guesses, [](const CallScript& guess) { return guess.empty(); });
  std::ranges::stable_sort(guesses, {}, &CallScript::size);
}

}  // namespace

CallScript on_keys_of_failure(const CallScript& script) {
  const Failure failure(script);
  return failure.part([&](const ScriptEntry& e) { return failure.is_on_keys(e) || has_fault(e); });
}

CallScript up_to_failure(const CallScript& script) {
  return Failure(script).part([](const ScriptEntry&) { return true; });
}

std::vector<CallScript> cores_of(const CallScript& script) {
  const Failure failure(script);
  std::vector<CallScript> cores{failure.core()};
  const auto is_upkeep = [](const ScriptEntry& e) {
    return e.is(Verb::kReopen) || e.is(Verb::kMaintain);
  };
  for (const ScriptEntry* cause : failure.last_few(is_upkeep, 2))
    cores.push_back(failure.core(cause));
  for (const ScriptEntry* cause : failure.last_few(&has_fault, kSingleCausesMax)) {
    const CallScript alone = fault_alone(*cause);
    if (!alone.empty()) cores.push_back(with_fault_before_read(failure.core(), alone));
    cores.push_back(failure.core(cause));
  }
  cores.push_back(
      failure.part([](const ScriptEntry& e) { return Failure::is_core(e) || has_fault(e); }));
  return cores;
}

std::vector<CallScript> sequential_guesses(const CallScript& script) {
  const Failure failure(script);
  std::vector<CallScript> guesses = cores_of(script);
  for (const ScriptEntry* cause : failure.last_few(&has_fault, 1)) {
    CallScript cut = fault_alone(*cause);
    if (cut.empty()) continue;
    cut.front().draws.clear();  // a power loss then takes all that it may
    guesses.push_back(with_fault_before_read(failure.core(), cut));
    add_first_writes(script, cut.front(), guesses);
  }
  const auto is_near = [&](const ScriptEntry& e) { return failure.is_on_keys(e) || has_fault(e); };
  guesses.push_back(
      failure.part([&](const ScriptEntry& e) { return is_near(e) && !is_plain_read(e); }));
  guesses.push_back(on_keys_of_failure(script));
  guesses.push_back(failure.part([](const ScriptEntry& e) { return !is_plain_read(e); }));
  guesses.push_back(up_to_failure(script));
  for (CallScript& guess : guesses) guess = in_sequence(std::move(guess));
  keep_smallest_first(guesses);
  return guesses;
}

std::vector<CallScript> overwrite_guesses(const CallScript& script) {
  const ScriptEntry* const last = Failure(script).last();
  if (last == nullptr || last->writes() || last->steps.size() != 1) return {};
  const ScriptEntry put{.verb = Verb::kPut, .steps = {{StepAction::kPut, last->steps[0].key}}};
  const ScriptEntry read{.kind = last->kind, .verb = last->verb, .steps = last->steps};
  return with_graded_values(as_they_stand({put, put, read}));
}

std::vector<CallScript> interrupted_write_guesses(
    const CallScript& script, const std::vector<std::vector<std::uint32_t>>& cuts) {
  const Failure failure(script);
  const auto puts = failure.last_few(
      [&](const ScriptEntry& e) { return e.is(Verb::kPut) && failure.is_on_keys(e); }, 1);
  const FaultSet kinds = faults_in(script);
  const FaultKind kind =
      kinds.contains(FaultKind::kPowerLoss) ? FaultKind::kPowerLoss : FaultKind::kCrash;
  if (puts.empty() || !kinds.contains(kind)) return {};

  ScriptEntry put{.verb = Verb::kPut, .steps = puts.front()->steps, .reconnects = true};
  put.steps[0].value = {};
  if (is_literal(put.steps[0].shape.kind)) put.steps[0].shape = {};  // the two values must differ
  const ScriptEntry restart{.kind = ScriptEntry::Kind::kFault, .faults = {{kind}}};
  const ScriptEntry read{.kind = ScriptEntry::Kind::kFinalRead,
                         .steps = {{.key = put.steps[0].key}}};
  ScriptEntry interrupted = put;
  interrupted.faults = restart.faults;
  std::vector<CallScript> guesses;
  for (const std::vector<std::uint32_t>& cut : cuts) {
    interrupted.draws = cut;
    guesses.push_back(as_they_stand({put, interrupted, read}));
    guesses.push_back(as_they_stand({interrupted, put, restart, read}));
  }
  return guesses;
}

std::vector<CallScript> racing_guesses(const CallScript& script) {
  const Failure failure(script);
  std::vector<CallScript> guesses = cores_of(script);
  add_races_on_one_key(failure, guesses);
  // The pairs with an involved call come first, and then those nearest to the failure.
  std::vector<std::pair<const ScriptEntry*, const ScriptEntry*>> pairs;
  for (auto first = script.begin(); first != script.end(); ++first) {
    for (auto second = first + 1; second != script.end() && second->start < first->end; ++second) {
      const bool conflicts = first->writes() || second->writes() || first->is(Verb::kMaintain) ||
                             second->is(Verb::kMaintain);
      const bool is_near = failure.is_on_keys(*first) || failure.is_on_keys(*second);
      if (conflicts && is_near && failure.is_before_end(*second) && first->is_call() &&
          second->is_call()) {
        pairs.emplace_back(&*first, &*second);
      }
    }
  }
  std::ranges::reverse(pairs);
  std::ranges::stable_sort(pairs, std::greater<>(), [&](const auto& pair) {
    return int{pair.first->is_involved} + int{pair.second->is_involved} +
           int{failure.is_on_keys(*pair.first) && failure.is_on_keys(*pair.second)};
  });
  pairs.resize(std::min(pairs.size(), kRacingPairsMax));
  for (const auto& [first, second] : pairs) add_race(failure, *first, *second, guesses);

  const CallScript core = failure.core();
  guesses.push_back(failure.part([&](const ScriptEntry& entry) {
    return Failure::is_core(entry) || entry.is(Verb::kReopen) ||
           std::ranges::any_of(core,
                               [&](const ScriptEntry& other) { return overlap(entry, other); });
  }));
  guesses.push_back(
      failure.part([&](const ScriptEntry& e) { return failure.is_on_keys(e) || has_fault(e); }));
  guesses.push_back(up_to_failure(script));
  std::erase_if(guesses, [](const CallScript& guess) { return !has_overlaps(guess); });
  keep_smallest_first(guesses);
  return guesses;
}

}  // namespace causalcheck
