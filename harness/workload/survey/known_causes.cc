#include "harness/workload/survey/known_causes.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "harness/workload/plan/split_mix.h"
#include "harness/workload/survey/plain_failure.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kLearningTime{10};

bool takes_range(const Invocation& call) {
  const std::string_view letters = row_of(call.verb).arguments;
  return letters == "r" || letters == "b" || letters == "d";
}

/// `kind` is "key " or "value ". Runs make up ever new long values and numbered keys, so all of
/// those are one feature. Empty for a plain key or value.
std::string feature_of_argument(std::string_view kind, const Datum& datum) {
  if (is_plain(datum)) return {};
  const auto has_it = [&](const KeyFamily& one) { return std::ranges::count(one.keys, datum) > 0; };
  if (kind == "key " && datum.is_text() && std::ranges::none_of(key_families(), has_it)) {
    return "key of no family";
  }
  const std::string text = brief_text(datum);
  const bool is_long = kind == "value " && text.find(" bytes)") != std::string::npos;
  return is_long ? "value (of many bytes)" : std::string(kind) + text;
}

/// Without its end, a transaction would block the calls after it.
void drop_transactions_with(const std::string& feature, CallScript& script) {
  std::set<double> handles;
  for (const ScriptEntry& entry : script) {
    const Invocation& call = entry.invocation;
    const bool begins = call.verb == ApiVerb::kBegin;
    if ((begins || ends_transaction(call.verb)) && "call " + call.method() == feature) {
      handles.insert(begins ? call.handle : call.on.number());
    }
  }
  std::erase_if(script, [&handles](const ScriptEntry& entry) {
    return handles.contains(entry.invocation.handle) ||
           handles.contains(entry.invocation.on.number());
  });
}

std::set<std::string> features_of(const Plan& plan) {
  std::set<std::string> features;
  const auto note = [&features](const char* kind) {
    return [&features, kind](const Datum& datum) {
      if (!is_plain(datum)) features.insert(feature_of_argument(kind, datum));
      return datum;
    };
  };
  for (const auto& [name, choice] : plan.options) features.insert("option " + name);
  for (const ScriptEntry& entry : plan.script) {
    if (entry.start != 0) features.insert("overlap");
    if (!entry.is(Verb::kInvoke)) continue;
    const Invocation& call = entry.invocation;
    if (call.verb > ApiVerb::kGet || !call.way.empty()) features.insert("call " + call.method());
    for (const auto& [name, member] : call.arguments.at(0).members()) {
      if (takes_range(call)) features.insert("range " + name);
    }
    if (call.on.is_text()) features.insert("namespaces");
    static_cast<void>(with_values(with_keys(call, note("key ")), note("value ")));
  }
  return features;
}

Plan without_feature(Plan plan, const std::string& feature) {
  std::erase_if(plan.options, [&](const auto& one) { return "option " + one.first == feature; });
  drop_transactions_with(feature, plan.script);
  std::erase_if(plan.script, [&](const ScriptEntry& entry) {
    if (!entry.is(Verb::kInvoke)) return false;
    const Invocation& call = entry.invocation;
    bool has_it =
        "call " + call.method() == feature || (feature == "namespaces" && call.on.is_text());
    const auto look_for = [&](const char* kind) {
      return [&has_it, &feature, kind](const Datum& datum) {
        has_it =
            has_it || (feature.starts_with(kind) && feature_of_argument(kind, datum) == feature);
        return datum;
      };
    };
    static_cast<void>(with_values(with_keys(call, look_for("key ")), look_for("value ")));
    return has_it;
  });
  for (ScriptEntry& entry : plan.script) {
    Invocation& call = entry.invocation;
    if (!feature.starts_with("range ") || !takes_range(call)) continue;
    call.arguments =
        Datum::of_list({call.arguments.at(0).with(feature.substr(feature.find(' ') + 1), {})});
  }
  if (feature != "overlap") return plan;
  for (ScriptEntry& entry : plan.script) entry.start = entry.end = 0;
  return plan;
}

/// `plan` with a plain key or value for the unusual one that `feature` names, so that the calls on
/// it stay. Other features go with their calls.
Plan with_plain_feature(Plan plan, const std::string& feature, std::size_t& number) {
  const bool is_key = feature.starts_with("key ");
  if (!is_key && !feature.starts_with("value ")) return without_feature(std::move(plan), feature);
  std::map<Datum, std::size_t> numbers;
  const auto edit = [&](const Datum& datum) {
    if (feature_of_argument(is_key ? "key " : "value ", datum) != feature) return datum;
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
std::vector<std::string> without_reads(const std::vector<std::string>& cause) {
  std::vector<std::string> rest = cause;
  std::erase_if(rest, [](const std::string& feature) {
    const auto call =
        feature.starts_with("call ") ? invocation_of(feature.substr(5)) : std::nullopt;
    return call && !row_of(call->verb).returns_nothing() && !row_of(call->verb).writes;
  });
  return rest.empty() ? cause : rest;
}

/// `plan` with the calls that have `feature` replaced by plain ones with the same effect.
Plan with_plain_calls(Plan plan, const std::string& feature) {
  for (ScriptEntry& entry : std::exchange(plan.script, {})) {
    if (feature == "namespaces" && entry.invocation.on.is_text()) entry.invocation.on = {};
    const bool is_replaced = entry.is(Verb::kInvoke) && entry.start == 0 &&
                             "call " + entry.invocation.method() == feature;
    for (const Invocation& call :
         is_replaced ? as_plain_calls(entry.invocation) : std::vector{entry.invocation}) {
      plan.script.emplace_back(entry).invocation = call;
    }
  }
  return plan;
}

/// One bug mostly takes any key of a family, and any long value.
std::string class_of_feature(const std::string& feature) {
  for (const KeyFamily& family : key_families()) {
    const auto is_it = [&](const Datum& key) { return "key " + brief_text(key) == feature; };
    if (std::ranges::any_of(family.keys, is_it)) return "key family " + family.name;
  }
  if (feature.starts_with("key ")) return "another key";
  if (!feature.starts_with("value ")) return feature;
  const auto is_wide = [](char c) { return static_cast<unsigned char>(c) > '~'; };
  return feature.ends_with(" bytes)")            ? "a long value"
         : std::ranges::any_of(feature, is_wide) ? "a value beyond ASCII"
                                                 : feature;
}

std::string features_text(const std::set<std::string>& features) {
  std::set<std::string> classes;
  for (const std::string& feature : features) classes.insert(class_of_feature(feature));
  std::string text;
  for (const std::string& one : classes) text += (text.empty() ? "" : ", ") + one;
  return text;
}

}  // namespace

std::optional<std::string> KnownCauses::learn(Plan failing,
                                              const std::function<bool(const Plan&)>& fails) {
  const auto until = std::chrono::steady_clock::now() + kLearningTime;
  std::size_t number = 0;
  const auto take = [&](Plan plainer) {
    const bool is_taken = !plainer.script.empty() && plainer != failing && fails(plainer);
    if (is_taken) failing = std::move(plainer);
    return is_taken;
  };
  // A feature may be needed only until another one has gone.
  for (std::set<std::string> tried; tried != features_of(failing);) {
    tried = features_of(failing);
    for (const std::string& feature : tried) {
      if (std::chrono::steady_clock::now() > until) return std::nullopt;
      if (!take(with_plain_feature(failing, feature, number)))
        take(with_plain_calls(failing, feature));
    }
  }
  const std::set<std::string> needed = features_of(failing);
  const std::lock_guard lock(mutex_);
  if (needed.empty()) return std::string();
  const std::vector<std::string> cause(needed.begin(), needed.end());
  const std::vector<std::string> rest = without_reads(cause);
  const bool shows_in_other_reads = std::ranges::any_of(
      causes_, [&](const auto& known) { return known != cause && without_reads(known) == rest; });
  causes_.insert(shows_in_other_reads ? rest : cause);
  return features_text(needed);
}

void KnownCauses::avoid(Plan& plan) const {
  const std::lock_guard lock(mutex_);
  std::uint64_t bits = plan.seed;
  std::set<std::string> features = causes_.empty() ? std::set<std::string>() : features_of(plan);
  for (const std::vector<std::string>& cause : causes_) {
    if (!std::ranges::includes(features, cause)) continue;
    const std::vector<std::string> likely = without_reads(cause);
    bits = split_mix(bits);
    Plan plainer = without_feature(plan, likely[bits % likely.size()]);
    if (plainer.script.empty()) continue;
    plan = std::move(plainer);
    features = features_of(plan);
  }
}

}  // namespace causalcheck
