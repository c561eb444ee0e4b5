#include "harness/shrink/scripts/long_scripts.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/guesses.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace long_scripts {
namespace {

constexpr std::size_t kFewKeys = 16;
constexpr std::size_t kPartsOfAFill = 32;
constexpr std::size_t kCoarseParts = 8;

bool is_put(const ScriptEntry& entry) {
  return entry.invocation.verb == ApiVerb::kPut && entry.faults.empty();
}
/// Whether it is such a call of the store itself, which needs no handle or namespace.
bool is_plain(const ScriptEntry& entry, ApiVerb verb) {
  return entry.invocation.verb == verb && entry.faults.empty() && entry.invocation.on.is_null();
}
bool is_plain_put(const ScriptEntry& entry) { return is_plain(entry, ApiVerb::kPut); }
bool has_one_key(const ScriptEntry& entry) {
  return entry.is(Verb::kInvoke) && row_of(entry.invocation.verb).reach == ApiReach::kKey;
}
const Datum& key_in(const ScriptEntry& entry) { return entry.invocation.arguments.at(0); }

/// In the order of their first puts.
std::vector<Datum> put_keys(const CallScript& script) {
  std::set<Datum> seen;
  std::vector<Datum> keys;
  for (const ScriptEntry& entry : script) {
    if (is_put(entry) && seen.insert(key_in(entry)).second) keys.push_back(key_in(entry));
  }
  return keys;
}

/// If `script` ends with a get, `shorter` ends with a get of each of its keys.
CallScript reading_all(CallScript shorter, const CallScript& script) {
  ScriptEntry get = script.back();
  if (get.is(Verb::kInvoke) && get.invocation.verb == ApiVerb::kGet && get.faults.empty()) {
    for (const Datum& key : put_keys(shorter)) {
      get.invocation.arguments = Datum::of_list({key});
      shorter.push_back(get);
    }
  }
  return as_they_stand(std::move(shorter));
}

/// Keeps the faults and the last call.
template <class Predicate>
CallScript without_calls(const CallScript& script, const Predicate& goes) {
  return sublist(script, [&](const ScriptEntry& entry) {
    return !entry.is(Verb::kInvoke) || !entry.faults.empty() || &entry == &script.back() ||
           !goes(entry);
  });
}

void drop_reads(const CallScript& best, const TryScript& attempt) {
  attempt(up_to_failure(best));
  attempt(without_calls(best, [](const ScriptEntry& entry) {
    return !entry.is_involved && !entry.writes() && row_of(entry.invocation.verb).only_reads_map();
  }));
}

void drop_kinds_of_calls(const CallScript& best, const TryScript& attempt) {
  const auto drop = [&](const auto& goes) {
    const CallScript shorter = without_calls(best, goes);
    if (shorter.size() < best.size() && attempt(reading_all(shorter, best)))
      drop_reads(best, attempt);
  };
  std::set<ApiVerb> verbs;
  for (const ScriptEntry& entry : best) verbs.insert(entry.invocation.verb);
  verbs.erase(ApiVerb::kPut);
  for (const ApiVerb verb : verbs) {
    drop([verb](const ScriptEntry& entry) { return entry.invocation.verb == verb; });
  }
  std::set<Datum> seen;
  drop([&](const ScriptEntry& entry) {
    return is_put(entry) && !seen.insert(key_in(entry)).second;
  });
}

/// Looks for the least count below `fails` for which `attempt` succeeds, to within an eighth. With
/// `is_exact` it goes on from there, unless one less is too few already.
void bisect(std::size_t fails, bool is_exact, const std::function<bool(std::size_t)>& attempt) {
  std::size_t passes = 0;
  const auto narrow = [&](std::size_t count) { (attempt(count) ? fails : passes) = count; };
  while (fails - passes > 1 + fails / kCoarseParts) narrow((passes + fails) / 2);
  if (is_exact && fails - passes > 1) narrow(fails - 1);
  while (is_exact && fails - passes > 1) narrow((passes + fails) / 2);
}

/// Keeps the calls on as few of the first `keys` as possible.
void bisect_keys(const std::vector<Datum>& keys, bool is_exact, const CallScript& best,
                 const TryScript& attempt) {
  const CallScript whole = as_they_stand(best);
  bisect(keys.size(), is_exact, [&](std::size_t count) {
    const std::set<Datum> gone(keys.begin() + static_cast<std::ptrdiff_t>(count), keys.end());
    const auto goes = [&](const ScriptEntry& entry) {
      return has_one_key(entry) && gone.contains(key_in(entry));
    };
    return attempt(reading_all(without_calls(whole, goes), whole));
  });
  drop_reads(best, attempt);
}

/// `script` with one put of each key at its start, in their order, and no other puts. Many bugs
/// need a store of some size, however it came by that.
CallScript with_fill_first(const CallScript& script) {
  std::map<Datum, const ScriptEntry*> puts;
  for (const ScriptEntry& entry : script) {
    if (is_plain_put(entry)) puts.try_emplace(key_in(entry), &entry);
  }
  CallScript filled;
  for (const auto& [key, put] : puts) filled.push_back(*put);
  for (const ScriptEntry& entry : script) {
    if (!is_plain_put(entry) || &entry == &script.back()) filled.push_back(entry);
  }
  return filled;
}

/// `script` as a fill with the keys that it leaves in the store, and then as many puts of the
/// first one as make up `factor` times its writes. A log that is rotated or compacted counts those.
CallScript as_fill_and_overwrites(const CallScript& script, double factor) {
  const auto is_counted = [&](const ScriptEntry& entry) {
    return (is_plain_put(entry) || is_plain(entry, ApiVerb::kDelete)) && &entry != &script.back();
  };
  std::map<Datum, const ScriptEntry*> left;
  std::size_t writes = 0;
  for (const ScriptEntry& entry : script) {
    if (!is_counted(entry)) continue;
    ++writes;
    left[key_in(entry)] = &entry;
    if (!is_put(entry)) left.erase(key_in(entry));
  }
  if (left.empty()) return script;
  CallScript plain;
  for (const auto& [key, put] : left) plain.push_back(*put);
  plain.resize(static_cast<std::size_t>(factor * static_cast<double>(writes)),
               *left.begin()->second);
  std::ranges::remove_copy_if(script, std::back_inserter(plain), is_counted);
  return plain;
}

/// Keeps as few as possible of the puts that write the key of the put before them.
void bisect_overwrites(const CallScript& best, const TryScript& attempt) {
  const auto have_one_key = [](const ScriptEntry& one, const ScriptEntry& next) {
    return is_put(one) && is_put(next) && key_in(one) == key_in(next);
  };
  if (std::ranges::adjacent_find(best, have_one_key) == best.end()) return;
  const CallScript whole = as_they_stand(best);
  const auto repeats = [&](const ScriptEntry& entry) {
    return &entry != &whole.front() && have_one_key(*std::prev(&entry), entry);
  };
  bisect(static_cast<std::size_t>(std::ranges::count_if(whole, repeats)), true,
         [&](std::size_t count) {
           std::size_t seen = 0;
           return attempt(without_calls(
               whole, [&](const auto& entry) { return repeats(entry) && ++seen > count; }));
         });
}

CallScript with_sorted_fills(CallScript script) {
  for (auto first = script.begin(); first != script.end();) {
    const auto last = std::find_if_not(first, script.end(), is_put);
    std::stable_sort(first, last, [](const ScriptEntry& one, const ScriptEntry& other) {
      return key_in(one) < key_in(other);
    });
    first = std::find_if(last, script.end(), is_put);
  }
  return script;
}

CallScript with_numbered_values(CallScript script) {
  std::size_t number = 0;
  for (ScriptEntry& entry : script) {
    if (!is_put(entry) || !entry.invocation.arguments.at(1).is_text()) continue;
    entry.invocation.arguments =
        Datum::of_list({key_in(entry), plain_value(ValueType::kText, ++number)});
  }
  return script;
}

void shrink(const CallScript& best, const TryScript& attempt) {
  // Whether `best` has that form afterwards. Its values do not count.
  const auto rearrange = [&](const CallScript& other) {
    const auto is_alike = [](const ScriptEntry& one, const ScriptEntry& same) {
      return one.invocation.verb == same.invocation.verb && key_in(one) == key_in(same);
    };
    if (std::ranges::equal(other, best, is_alike)) return true;
    if (!attempt(reading_all(other, best))) return false;
    drop_reads(best, attempt);
    return true;
  };
  drop_reads(best, attempt);
  const bool is_filled = rearrange(with_fill_first(best));
  if (!is_filled) bisect_keys(put_keys(best), false, best, attempt);
  drop_kinds_of_calls(best, attempt);
  if (!is_filled && !rearrange(as_fill_and_overwrites(best, 1)) &&
      !rearrange(as_fill_and_overwrites(best, 1.25)))
    rearrange(with_sorted_fills(best));
  bisect_keys(put_keys(best), true, best, attempt);
  const std::vector<Datum> keys = put_keys(best);
  bisect_keys({keys.rbegin(), keys.rend()}, true, best, attempt);
  bisect_overwrites(best, attempt);
  if (const auto plain = with_plain_keys(best); !plain.empty()) attempt(plain.front());
  // A counter needs its digits.
  const auto counts = [](const auto& entry) {
    return entry.invocation.verb == ApiVerb::kIncrement;
  };
  if (std::ranges::none_of(best, counts)) attempt(with_numbered_values(best));
}

}  // namespace
}  // namespace long_scripts

void shrink_long_script(const CallScript& best, const TryScript& attempt) {
  if (long_scripts::put_keys(best).size() <= long_scripts::kFewKeys) return;
  if (!has_overlaps(best) || attempt(in_sequence(best))) long_scripts::shrink(best, attempt);
}

void drop_rare_calls(const CallScript& best, const TryScript& attempt) {
  constexpr std::size_t kRareCallsMax = 8;
  std::map<ApiVerb, std::size_t> counts;
  for (const ScriptEntry& entry : best) ++counts[entry.invocation.verb];
  const auto is_rare = [&](std::size_t at) {
    return counts[best[at].invocation.verb] <= kRareCallsMax;
  };
  for (std::size_t place = best.size(); place-- > 0;) {
    if (!is_rare(place)) continue;
    std::size_t first = place;
    while (first > 0 && !is_rare(first - 1)) --first;
    if (!best[place].is_involved) attempt(without(best, place, 1));
    if (first < place && attempt(without(best, first, place - first))) place = first;
  }
}

bool is_worth_another_pass(const CallScript& before, const CallScript& after) {
  if (before.empty() || after.size() <= kLongList) return before != after;
  return 50 * after.size() <= 49 * before.size();
}

bool is_sliver_of_fill(const CallScript& script, std::size_t first, std::size_t count) {
  std::size_t begin = first;
  std::size_t end = first;
  while (begin > 0 && long_scripts::is_put(script[begin - 1])) --begin;
  while (end < script.size() && long_scripts::is_put(script[end])) ++end;
  return begin < first && first + count < end &&
         count < (end - begin) / long_scripts::kPartsOfAFill;
}

}  // namespace causalcheck
