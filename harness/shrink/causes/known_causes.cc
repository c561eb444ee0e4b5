#include "harness/shrink/causes/known_causes.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "harness/shrink/scripts/phases.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kLearningTime{10};
// Each failure takes as long to reduce as dozens of runs.
constexpr std::uint32_t kFirstPause = 8;
constexpr std::uint32_t kPauseGrowth = 4;
constexpr std::uint32_t kPauseMax = 512;

using FeatureKind = ScriptFeature::Kind;
using Features = std::set<ScriptFeature>;

ScriptFeature named_feature(FeatureKind kind, const std::string& label, std::string member = {}) {
  return {kind, label, label, std::move(member)};
}

ScriptFeature feature_of_call(const Invocation& call) {
  ScriptFeature feature = named_feature(FeatureKind::kCall, "call " + call.method());
  feature.is_read = !row_of(call.verb).returns_nothing() && !row_of(call.verb).writes;
  return feature;
}

// Runs make up ever new numbered keys and long values, so all of those are one feature. And one bug
// mostly takes any key of a family. A plain key or value has a feature without a label.

ScriptFeature feature_of_key(const Datum& key) {
  if (is_plain(key)) return {};
  const auto has_it = [&](const KeyFamily& one) { return std::ranges::count(one.keys, key) > 0; };
  const auto family = std::ranges::find_if(key_families(), has_it);
  if (family != key_families().end()) {
    return {FeatureKind::kKey, "key " + brief_text(key), "key family " + family->name};
  }
  return {FeatureKind::kKey, key.is_text() ? "key of no family" : "key " + brief_text(key),
          "another key"};
}

ScriptFeature feature_of_value(const Datum& value) {
  if (is_plain(value)) return {};
  if (has_long_text(value)) return {FeatureKind::kValue, "value (of many bytes)", "a long value"};
  const std::string label = "value " + brief_text(value);
  const auto is_wide = [](char c) { return static_cast<unsigned char>(c) > '~'; };
  return {FeatureKind::kValue, label,
          std::ranges::any_of(label, is_wide) ? "a value beyond ASCII" : label};
}

void add_features_of(const Invocation& call, Features& features) {
  const auto note = [&features](ScriptFeature (*feature_of)(const Datum&)) {
    return [&features, feature_of](const Datum& datum) {
      if (!is_plain(datum)) features.insert(feature_of(datum));
    };
  };
  const bool is_basic = call.verb == ApiVerb::kPut || call.verb == ApiVerb::kGet;
  if (!is_basic || !call.way.empty()) features.insert(feature_of_call(call));
  for (const auto& [name, member] : call.arguments.at(0).members()) {
    if (!is_range(row_of(call.verb).argument())) break;
    features.insert(named_feature(FeatureKind::kRange, "range " + name, name));
  }
  if (call.on.is_text()) features.insert(named_feature(FeatureKind::kNamespaces, "namespaces"));
  visit_keys(call, note(&feature_of_key));
  visit_values(call, note(&feature_of_value));
}

Features features_of(const Plan& plan) {
  Features features;
  for (const auto& [name, choice] : plan.options) {
    features.insert(named_feature(FeatureKind::kOption, "option " + name, name));
  }
  for (const ScriptEntry& entry : plan.script) {
    if (entry.start != 0) features.insert(named_feature(FeatureKind::kOverlap, "overlap"));
    if (entry.is(Verb::kInvoke)) add_features_of(entry.invocation, features);
  }
  return features;
}

/// Without its end, a transaction would block the calls after it.
void drop_transactions_with(const ScriptFeature& feature, CallScript& script) {
  std::set<double> handles;
  for (const ScriptEntry& entry : script) {
    const Invocation& call = entry.invocation;
    // A cursor that stayed open would keep its transaction from ending.
    const bool is_needed = row_of(call.verb).group == ApiGroup::kTransaction ||
                           (call.verb == ApiVerb::kClose && call.on.is_number());
    if (is_needed && feature_of_call(call) == feature) {
      handles.insert(call.verb == ApiVerb::kBegin ? call.handle : call.on.number());
    }
  }
  std::erase_if(script, [&handles](const ScriptEntry& entry) {
    return handles.contains(entry.invocation.handle) ||
           handles.contains(entry.invocation.on.number());
  });
}

Plan without_feature(Plan plan, const ScriptFeature& feature) {
  if (feature.kind == FeatureKind::kOption) {
    plan.options.erase(feature.member);
  } else if (feature.kind == FeatureKind::kOverlap) {
    for (ScriptEntry& entry : plan.script) entry.start = entry.end = 0;
  } else if (feature.kind == FeatureKind::kRange) {
    for (ScriptEntry& entry : plan.script) {
      Invocation& call = entry.invocation;
      if (!is_range(row_of(call.verb).argument())) continue;
      call.arguments = Datum::of_list({call.arguments.at(0).with(feature.member, {})});
    }
  } else {
    drop_transactions_with(feature, plan.script);
    std::erase_if(plan.script, [&](const ScriptEntry& entry) {
      Features features;
      if (entry.is(Verb::kInvoke)) add_features_of(entry.invocation, features);
      return features.contains(feature);
    });
  }
  return plan;
}

/// `plan` with a plain key or value for the unusual one that `feature` names, so that the calls on
/// it stay. Other features go with their calls.
Plan with_plain_feature(Plan plan, const ScriptFeature& feature, std::size_t& number) {
  const bool is_key = feature.kind == FeatureKind::kKey;
  if (!is_key && feature.kind != FeatureKind::kValue)
    return without_feature(std::move(plan), feature);
  std::map<Datum, std::size_t> numbers;
  const auto edit = [&](const Datum& datum) {
    if ((is_key ? feature_of_key(datum) : feature_of_value(datum)) != feature) return datum;
    if (!numbers.contains(datum)) numbers[datum] = ++number;
    return plain_value(type_of(datum), kScriptEntriesMax + numbers[datum]);
  };
  for (ScriptEntry& entry : plan.script) {
    entry.invocation = (is_key ? with_keys : with_values)(std::move(entry.invocation), edit);
  }
  return plan;
}

/// A wrong state shows in any read, so leaving out one read would not avoid it. All of `cause` if
/// it has only reads.
std::vector<ScriptFeature> without_reads(const std::vector<ScriptFeature>& cause) {
  std::vector<ScriptFeature> rest = cause;
  std::erase_if(rest, [](const ScriptFeature& feature) { return feature.is_read; });
  return rest.empty() ? cause : rest;
}

/// `plan` with the calls that have `feature` replaced by plain ones with the same effect.
Plan with_plain_calls(Plan plan, const ScriptFeature& feature) {
  for (ScriptEntry& entry : std::exchange(plan.script, {})) {
    if (feature.kind == FeatureKind::kNamespaces && entry.invocation.on.is_text())
      entry.invocation.on = {};
    const bool is_replaced =
        entry.is(Verb::kInvoke) && entry.start == 0 && feature_of_call(entry.invocation) == feature;
    for (const Invocation& call :
         is_replaced ? as_plain_calls(entry.invocation) : std::vector{entry.invocation}) {
      plan.script.emplace_back(entry).invocation = call;
    }
  }
  return plan;
}

std::string features_text(const Features& features) {
  std::set<std::string> classes;
  for (const ScriptFeature& feature : features) classes.insert(feature.words);
  std::string text;
  for (const std::string& one : classes) text += (text.empty() ? "" : ", ") + one;
  return text;
}

std::size_t size_class_of(const CallScript& script) {
  const std::size_t keys = keys_written_in(script);
  return keys <= kFewKeysMax ? 0 : keys <= kKeysOfAShortRun ? 1 : 2;
}

}  // namespace

std::optional<std::string> KnownCauses::learn(Plan failing, const CallScript& drawn,
                                              const std::function<bool(const Plan&)>& fails) {
  const auto until = std::chrono::steady_clock::now() + kLearningTime;
  const std::size_t size = size_class_of(drawn);
  std::size_t number = 0;
  const auto take = [&](Plan plainer) {
    const bool is_taken = !plainer.script.empty() && plainer != failing && fails(plainer);
    if (is_taken) failing = std::move(plainer);
    return is_taken;
  };
  // A feature may be needed only until another one has gone.
  for (Features tried; tried != features_of(failing);) {
    tried = features_of(failing);
    for (const ScriptFeature& feature : tried) {
      if (std::chrono::steady_clock::now() > until) return std::nullopt;
      if (!take(with_plain_feature(failing, feature, number)))
        take(with_plain_calls(failing, feature));
    }
  }
  const Features needed = features_of(failing);
  const std::lock_guard lock(mutex_);
  if (needed.empty()) return std::string();
  const std::vector<ScriptFeature> cause(needed.begin(), needed.end());
  const std::vector<ScriptFeature> rest = without_reads(cause);
  const bool shows_in_other_reads = std::ranges::any_of(causes_, [&](const auto& known) {
    return known.first != cause && without_reads(known.first) == rest;
  });
  Pause& pause = causes_[shows_in_other_reads ? rest : cause].at(size);
  pause.left = pause.length = std::clamp(kPauseGrowth * pause.length, kFirstPause, kPauseMax);
  return features_text(needed);
}

void KnownCauses::avoid(Plan& plan) {
  const std::lock_guard lock(mutex_);
  std::uint64_t bits = plan.seed;
  if (causes_.empty()) return;
  Features features = features_of(plan);
  const std::size_t size = size_class_of(plan.script);
  for (auto& [cause, pauses] : causes_) {
    std::uint32_t& left = pauses.at(size).left;
    if (!std::ranges::includes(features, cause)) continue;
    if (left == 0 && avoids_ == Avoids::kForAWhile) continue;
    if (left > 0) --left;
    const std::vector<ScriptFeature> likely = without_reads(cause);
    bits = split_mix(bits);
    Plan plainer = without_feature(plan, likely[bits % likely.size()]);
    if (plainer.script.empty()) continue;
    plan = std::move(plainer);
    features = features_of(plan);
  }
}

}  // namespace causalcheck
