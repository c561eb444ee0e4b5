#include "harness/shrink/scripts/simpler_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "harness/run/record/shaped_value.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

constexpr std::size_t kNamesTriedSingly = 8;
constexpr std::size_t kKeysTriedInPairs = 4;
constexpr std::size_t kLetters = 26;

using NewNames = std::map<Datum, Datum>;
using Renaming = CallScript (*)(CallScript, const DatumEdit&);

CallScript with_each_key(CallScript script, const DatumEdit& edit) {
  for (ScriptEntry& entry : script) {
    if (entry.is(Verb::kInvoke)) entry.invocation = with_keys(std::move(entry.invocation), edit);
    for (ScriptStep& step : entry.steps) step.key = edit(step.key).text();
  }
  return script;
}

// A plain put may leave its value to the run. So `edit` gets a stand-in that no other put has:
// a plain text if the value is ordinary, or else an object with a short value of the same kind.
CallScript with_each_value(CallScript script, const DatumEdit& edit) {
  std::size_t puts = 0;
  for (ScriptEntry& entry : script) {
    if (entry.is(Verb::kInvoke)) entry.invocation = with_values(std::move(entry.invocation), edit);
    for (ScriptStep& step : entry.steps) {
      if (step.action != StepAction::kPut) continue;
      const std::string number = std::to_string(++puts);
      Datum old = 'p' + number;
      if (!step.shape.is_ordinary() || !is_plain(Datum(step.value.value_or("v")))) {
        const ValueKind kind = step.shape.kind;
        old = Datum::of_object(
            {{"put", old},
             {"$short", is_literal(kind) ? Datum() : short_shaped_value('v' + number, kind)}});
      }
      if (const Datum made = edit(old); made != old) step = {step.action, step.key, made.text()};
    }
  }
  return script;
}

std::vector<Datum> distinct_in(const CallScript& script, Renaming each) {
  std::vector<Datum> all;
  std::set<Datum> seen;
  each(script, [&](const Datum& one) {
    if (seen.insert(one).second) all.push_back(one);
    return one;
  });
  return all;
}

std::vector<Datum> keys_in_order(const CallScript& script) {
  if (!is_of_api(script)) {
    const std::vector<std::string> topics = keys_of(script);
    return {topics.begin(), topics.end()};
  }
  std::vector<Datum> keys = distinct_in(script, &with_each_key);
  std::sort(keys.begin(), keys.end());
  return keys;
}

CallScript renamed(const CallScript& script, Renaming each, const NewNames& names) {
  return each(script, [&names](const Datum& one) {
    const auto name = names.find(one);
    return name == names.end() ? one : name->second;
  });
}

/// Each of `first`, then all of its first names but one unusual one, then each unusual one alone.
std::vector<CallScript> renamings(const CallScript& script, Renaming each,
                                  std::vector<NewNames> first) {
  const NewNames names = first.front().size() > kNamesTriedSingly ? NewNames() : first.front();
  for (const bool is_alone : {false, true}) {
    for (const auto& [old, plain] : names) {
      NewNames some = is_alone ? NewNames{{old, plain}} : names;
      if (!is_alone) some.erase(old);
      if (!is_plain(old)) first.push_back(std::move(some));
    }
  }
  std::vector<CallScript> all;
  for (auto some = first.begin(); some != first.end(); ++some) {
    if (some->empty() || std::find(first.begin(), some, *some) != some) continue;
    CallScript made = renamed(script, each, *some);
    if (made != script && std::ranges::count(all, made) == 0) all.push_back(std::move(made));
  }
  return all;
}

}  // namespace

std::vector<CallScript> with_plain_keys(const CallScript& script) {
  const std::vector<Datum> keys = keys_in_order(script);
  // Only a table can list its keys in order.
  const bool is_ordered = is_of_api(script);
  const std::size_t digits = is_ordered ? std::to_string(keys.size()).size() : 1;
  NewNames names;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    names[keys[i]] = keys[i].is_number() ? Datum::of_number(static_cast<double>(i + 1))
                     : is_ordered && keys.size() <= kLetters
                         ? Datum(std::string(1, static_cast<char>('a' + i)))
                         : Datum(fmt::format("k{:0{}}", i + 1, digits));
  }
  return renamings(script, &with_each_key, {names});
}

std::vector<CallScript> with_merged_keys(const CallScript& script) {
  // A store may refuse a key twice in one call, or a range whose bounds have changed places.
  const auto has_several_keys = [](const ScriptEntry& entry) {
    return entry.is(Verb::kInvoke) && distinct_in({entry}, &with_each_key).size() > 1;
  };
  std::vector<CallScript> merged;
  if (std::ranges::any_of(script, has_several_keys)) return merged;
  std::vector<Datum> keys = keys_in_order(script);
  // A prefix or a bound need not be a key that the store takes.
  if (is_of_api(script)) std::erase_if(keys, [](const Datum& key) { return !is_plain(key); });
  for (std::size_t gone = keys.size(); gone-- > 1;) {
    for (std::size_t heir = 0; heir < (keys.size() > kKeysTriedInPairs ? 1 : gone); ++heir) {
      merged.push_back(renamed(script, &with_each_key, {{keys[gone], keys[heir]}}));
    }
  }
  return merged;
}

std::vector<CallScript> with_plain_values(const CallScript& script) {
  NewNames all;
  NewNames of_same_kind;
  NewNames ordinary;
  for (const Datum& value : distinct_in(script, &with_each_value)) {
    const Datum plain = plain_value(type_of(value), all.size() + 1);
    all[value] = plain;
    if (is_plain(value)) of_same_kind[value] = ordinary[value] = plain;
    if (value["$short"].is_text()) of_same_kind[value] = value["$short"];
  }
  return renamings(script, &with_each_value, {all, of_same_kind, ordinary});
}

std::vector<CallScript> with_text_values(const CallScript& script) {
  const auto counts = [](const ScriptEntry& entry) {
    return entry.invocation.verb == ApiVerb::kIncrement;
  };
  const std::vector<Datum> values = distinct_in(script, &with_each_value);
  if (std::ranges::any_of(script, counts) || std::ranges::none_of(values, &Datum::is_number))
    return {};
  NewNames names;
  for (std::size_t i = 0; i < values.size(); ++i)
    names[values[i]] = plain_value(ValueType::kText, i + 1);
  return {renamed(script, &with_each_value, names)};
}

std::vector<CallScript> with_graded_values(const CallScript& script) {
  const std::vector<Datum> values = distinct_in(script, &with_each_value);
  const auto is_text = [](const Datum& value) { return type_of(value) == ValueType::kText; };
  if (values.size() < 2 || !std::ranges::all_of(values, is_text)) return {};
  std::vector<CallScript> scripts;
  for (const bool is_falling : {true, false}) {
    NewNames names;
    for (std::size_t i = 0; i < values.size(); ++i) {
      const std::size_t grade = is_falling ? values.size() - 1 - i : i;
      names[values[i]] = 'v' + std::to_string(i + 1) + std::string(2 * grade, 'x');
    }
    scripts.push_back(renamed(script, &with_each_value, names));
  }
  return scripts;
}

}  // namespace causalcheck
