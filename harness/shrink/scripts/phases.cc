#include "harness/shrink/scripts/phases.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace phases {
namespace {

constexpr std::size_t kPhasesMax = 8;
constexpr std::size_t kSpellingsMax = 24;
// Under faults each call is a request of its own.
constexpr std::size_t kCallsUnderFaultsMax = 2000;
constexpr std::size_t kCalmCallsMax = 20'000;

/// Tries `best` without the calls that `go`. Faults and the last call stay.
template <class Predicate>
void drop_calls(const CallScript& best, const TryScript& attempt, const Predicate& go) {
  const CallScript shorter = sublist(best, [&](const ScriptEntry& entry) {
    return !entry.is(Verb::kInvoke) || !entry.faults.empty() || &entry == &best.back() ||
           !go(entry.invocation);
  });
  if (shorter.size() < best.size()) attempt(shorter);
}

void drop_reads_and_views(const CallScript& best, const TryScript& attempt) {
  const Datum needed = best.back().invocation.on;
  drop_calls(best, attempt, [&](const Invocation& call) {
    const ApiVerbRow& row = row_of(call.verb);
    if (row.group == ApiGroup::kView) return Datum::of_number(call.handle) != needed;
    if (row.group == ApiGroup::kMove) return call.on != needed;
    return row.only_reads_map() || call.verb == ApiVerb::kClose;
  });
}

void drop_verbs(const CallScript& best, const TryScript& attempt) {
  std::set<ApiVerb> verbs;
  for (const ScriptEntry& entry : best) verbs.insert(entry.invocation.verb);
  for (const ApiVerb verb : verbs) {
    // The others fill the store, and are spelled out later.
    const ApiGroup group = row_of(verb).group;
    if (verb == ApiVerb::kPut || group == ApiGroup::kBulk || group == ApiGroup::kTransaction)
      continue;
    drop_calls(best, attempt, [verb](const Invocation& call) { return call.verb == verb; });
  }
}

/// The first place from `place` on that is not inside a transaction.
std::size_t outside_transaction(std::size_t place, const CallScript& script) {
  while (place + 1 < script.size() && script[place].writes() &&
         script[place].invocation.on.is_number()) {
    ++place;
  }
  return place + 1 < script.size() && script[place].invocation.verb == ApiVerb::kRollback
             ? place + 1
             : place;
}

void drop_phases(const CallScript& best, const TryScript& attempt) {
  for (std::size_t phases = 2; phases <= kPhasesMax; phases *= 2) {
    const std::size_t length = best.size() / phases;
    for (std::size_t end = best.size() - 1; end > 0 && length > 0;) {
      const std::size_t first = end - std::min(end, length);
      const std::size_t from = outside_transaction(first, best);
      const std::size_t to = outside_transaction(end, best);
      if (from < to) attempt(without(best, from, to - from));
      end = first;
    }
  }
}

/// `script` with puts and deletes for the bulk writes and transactions that begin in [first, end).
/// Those that meet a fault, or have the last call, stay.
CallScript spelled_out(const CallScript& script, std::size_t first, std::size_t end) {
  const auto stays = [&](const ScriptEntry& entry) {
    return !entry.faults.empty() || &entry == &script.back();
  };
  std::set<Datum> unwrapped;
  std::set<Datum> undone;
  for (std::size_t i = first; i < script.size(); ++i) {
    const Invocation& call = script[i].invocation;
    if (call.verb == ApiVerb::kBegin && i < end && !stays(script[i]))
      unwrapped.insert(Datum::of_number(call.handle));
    if (call.verb == ApiVerb::kRollback) undone.insert(call.on);
    if (stays(script[i])) unwrapped.erase(call.on);
  }
  CallScript plain;
  for (std::size_t i = 0; i < script.size(); ++i) {
    ScriptEntry entry = script[i];
    entry.start = entry.end = 0;
    const Invocation& call = script[i].invocation;
    const ApiGroup group = row_of(call.verb).group;
    if (unwrapped.contains(call.verb == ApiVerb::kBegin ? Datum::of_number(call.handle)
                                                        : call.on)) {
      if (group == ApiGroup::kTransaction || undone.contains(call.on)) continue;
      entry.invocation.on = {};
    }
    if (i < first || i >= end || group != ApiGroup::kBulk || !entry.writes() || stays(script[i])) {
      plain.push_back(std::move(entry));
      continue;
    }
    for (Invocation& one : as_plain_calls(call)) {
      plain.emplace_back(entry).invocation = std::move(one);
    }
  }
  return plain;
}

/// Halves the script until it has found the few bulk writes that the failure needs as they are.
void spell_out(const CallScript& best, const TryScript& attempt) {
  const std::size_t calls_max = faults_in(best).empty() ? kCalmCallsMax : kCallsUnderFaultsMax;
  if (spelled_out(best, 0, best.size()).size() > calls_max) return;
  // The later half comes first, so that the places of the earlier one stay valid.
  std::vector<std::pair<std::size_t, std::size_t>> stretches{{0, best.size()}};
  for (std::size_t tries = 0; !stretches.empty() && tries < kSpellingsMax;) {
    const auto [first, end] = stretches.back();
    stretches.pop_back();
    const CallScript plain = spelled_out(best, first, end);
    if (std::ranges::equal(plain, best, {}, &ScriptEntry::invocation, &ScriptEntry::invocation))
      continue;
    ++tries;
    if (attempt(plain) || end - first < 2) continue;
    stretches.emplace_back(first, (first + end) / 2);
    stretches.emplace_back((first + end) / 2, end);
  }
}

void shrink(const CallScript& best, const TryScript& attempt) {
  drop_reads_and_views(best, attempt);
  if (const auto plain = with_plain_values(best); !plain.empty()) attempt(plain.front());
  drop_verbs(best, attempt);
  drop_phases(best, attempt);
  spell_out(best, attempt);
  drop_calls(best, attempt, [](const Invocation& call) { return call.verb == ApiVerb::kDelete; });
}

}  // namespace
}  // namespace phases

std::size_t keys_written_in(const CallScript& script) {
  std::set<Datum> keys;
  for (const ScriptEntry& entry : script) {
    const ApiVerbRow& row = row_of(entry.invocation.verb);
    if (!entry.is(Verb::kInvoke) || !row.writes || !row.names_keys()) continue;
    visit_keys(entry.invocation, [&keys](const Datum& key) { keys.insert(key); });
  }
  return keys.size();
}

void shrink_by_phases(const CallScript& best, const TryScript& attempt) {
  if (keys_written_in(best) > kKeysOfAShortRun) phases::shrink(best, attempt);
}

}  // namespace causalcheck
