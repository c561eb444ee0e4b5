#include "tests/keys/literal_end.h"

#include <algorithm>
#include <set>
#include <vector>

namespace causalcheck::keys {

namespace {

std::vector<Version> possible_versions(const LiteralModel& model, const FinalRead& found) {
  std::vector<Version> versions = model.writers(found.key, found.value);
  if (found.value == kNoValue) {
    std::erase_if(versions, [&](Version write) { return !model.is_final(write); });
  }
  if (found.value == kNoValue) versions.push_back(kInitial);
  return versions;
}

/// Whether some acknowledged write is newer than all of these versions.
bool is_something_lost(const World& world, KeyIndex key, const std::vector<Version>& versions) {
  const LiteralModel& model = world.model;
  for (OperationIndex write = 0; write < model.operation_count(); ++write) {
    if (!model.is_write(write) || model.outcome(write) != Outcome::kOk) continue;
    if (model.operation(write).key != key) continue;
    const auto is_older = [&](Version version) { return world.older(version, write); };
    if (std::ranges::all_of(versions, is_older)) return true;
  }
  return false;
}

/// Whether the replicas may have shown versions, one each of those in `found`, that leave no
/// acknowledged write behind everywhere.
bool may_have_lost_nothing(const World& world, KeyIndex key,
                           const std::vector<std::vector<Version>>& found,
                           const std::vector<Version>& chosen) {
  if (chosen.size() == found.size()) return !is_something_lost(world, key, chosen);
  const std::vector<Version>& possible = found[chosen.size()];
  return possible.empty() || std::ranges::any_of(possible, [&](Version version) {
           std::vector<Version> more = chosen;
           more.push_back(version);
           return may_have_lost_nothing(world, key, found, more);
         });
}

/// How often a conditional write may have found this value: once for each time it came.
std::size_t times_there(const LiteralModel& model, KeyIndex key, Value value) {
  std::size_t times = value == kNoValue ? 1 : 0;
  for (const Version write : model.writers(key, value)) {
    if (!model.cannot_land_again(write)) return model.operation_count();
    ++times;
  }
  return times;
}

}  // namespace

Answer no_lost_writes(const std::optional<World>& world, const LiteralModel& model) {
  if (model.history.final_reads.empty()) return Answer::kNotApplicable;
  if (!world) return Answer::kUnknown;
  for (KeyIndex key = 0; key < model.history.key_count(); ++key) {
    std::vector<std::vector<Version>> found;
    for (const FinalRead& read : model.history.final_reads) {
      if (read.key == key) found.push_back(possible_versions(model, read));
    }
    if (!found.empty() && !may_have_lost_nothing(*world, key, found, {})) return Answer::kBreaks;
  }
  return Answer::kHolds;
}

Answer convergence(const LiteralModel& model) {
  if (!model.history.rules.claims.contains(Guarantee::kConvergence)) return Answer::kNotApplicable;
  bool compared = false;
  for (const FinalRead& a : model.history.final_reads) {
    for (const FinalRead& b : model.history.final_reads) {
      if (a.key != b.key || a.replica == b.replica) continue;
      compared = true;
      if (a.value != b.value) return Answer::kBreaks;
    }
  }
  return compared ? Answer::kHolds : Answer::kNotApplicable;
}

Answer no_lost_updates(const LiteralModel& model) {
  const KeyedHistory& history = model.history;
  // What each write replaces: what it asked for, or else what its transaction had read last.
  std::vector<Value> replaces = history.expected;
  replaces.resize(model.operation_count(), kUnconditional);
  for (TransactionIndex t = 0; t < history.transaction_count(); ++t) {
    if (history.outcomes[t] != Outcome::kOk) continue;
    for (auto i = history.transaction_begin[t]; i < history.transaction_begin[t + 1]; ++i) {
      if (!model.is_write(i) || replaces[i] != kUnconditional) continue;
      for (auto before = history.transaction_begin[t]; before < i; ++before) {
        if (model.operation(before).key != model.operation(i).key) continue;
        if (model.operation(before).action == Action::kRead)
          replaces[i] = model.operation(before).value;
        if (!model.is_write(before)) continue;
        replaces[i] = kUnconditional;
        break;
      }
    }
  }
  if (std::ranges::count(replaces, kUnconditional) == std::ssize(replaces)) {
    return Answer::kNotApplicable;
  }
  std::vector<OperationIndex> conditional;
  for (OperationIndex i = 0; i < model.operation_count(); ++i) {
    const bool succeeded = model.is_write(i) && model.outcome(i) == Outcome::kOk;
    if (succeeded && replaces[i] != kUnconditional) conditional.push_back(i);
  }
  for (const OperationIndex first : conditional) {
    const KeyIndex key = model.operation(first).key;
    const Value expected = replaces[first];
    const auto same = std::ranges::count_if(conditional, [&](OperationIndex i) {
      return model.operation(i).key == key && replaces[i] == expected;
    });
    const std::size_t times = times_there(model, key, expected);
    if (same > 1 && static_cast<std::size_t>(same) > times) return Answer::kBreaks;
  }
  return Answer::kHolds;
}

Answer version_order(const LiteralModel& model) {
  if (model.history.lists.empty()) return Answer::kNotApplicable;
  for (const ListRead& a : model.history.lists) {
    if (!model.is_read(a.read)) continue;
    const std::set<Value> different(a.elements.begin(), a.elements.end());
    if (different.size() < a.elements.size()) return Answer::kBreaks;
    for (const ListRead& b : model.history.lists) {
      if (a.key != b.key || !model.is_read(b.read)) continue;
      for (const Value first : a.elements) {
        for (const Value second : a.elements) {
          const auto place = [](const ListRead& list, Value element) {
            return std::ranges::find(list.elements, element);
          };
          const bool in_b =
              place(b, first) != b.elements.end() && place(b, second) != b.elements.end();
          if (in_b && place(a, first) < place(a, second) && place(b, second) < place(b, first)) {
            return Answer::kBreaks;
          }
        }
      }
    }
  }
  return Answer::kHolds;
}

}  // namespace causalcheck::keys
