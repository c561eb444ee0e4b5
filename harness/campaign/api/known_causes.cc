#include "harness/campaign/api/known_causes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/api/arguments.h"
#include "harness/api/pools.h"
#include "harness/plan/split_mix.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kLearningTime{5};

std::set<std::string> features_of(const Plan& plan) {
  std::set<std::string> features;
  const auto note = [&features](const char* kind) {
    return [&features, kind](const Datum& datum) {
      if (!is_plain(datum)) features.insert(kind + brief_text(datum));
      return datum;
    };
  };
  for (const auto& [name, choice] : plan.options) features.insert("option " + name);
  for (const ScriptEntry& entry : plan.script) {
    if (entry.start != 0) features.insert("overlap");
    if (!entry.is(Verb::kInvoke)) continue;
    const Invocation& call = entry.invocation;
    if (call.verb > ApiVerb::kGet || !call.way.empty()) features.insert("call " + call.method());
    if (call.on.is_text()) features.insert("namespaces");
    static_cast<void>(with_values(with_keys(call, note("key ")), note("value ")));
  }
  return features;
}

Plan without_feature(Plan plan, const std::string& feature) {
  std::erase_if(plan.options, [&](const auto& one) { return "option " + one.first == feature; });
  std::erase_if(plan.script, [&](const ScriptEntry& entry) {
    if (!entry.is(Verb::kInvoke)) return false;
    const Invocation& call = entry.invocation;
    bool has_it =
        "call " + call.method() == feature || (feature == "namespaces" && call.on.is_text());
    const auto look_for = [&](const char* kind) {
      return [&has_it, &feature, kind](const Datum& datum) {
        has_it = has_it || (feature.starts_with(kind) && kind + brief_text(datum) == feature);
        return datum;
      };
    };
    static_cast<void>(with_values(with_keys(call, look_for("key ")), look_for("value ")));
    return has_it;
  });
  if (feature != "overlap") return plan;
  for (ScriptEntry& entry : plan.script) entry.start = entry.end = 0;
  return plan;
}

/// `plan` with a plain key or value for the unusual one that `feature` names, so that the calls on
/// it stay. Other features go with their calls.
Plan with_plain_feature(Plan plan, const std::string& feature, std::size_t number) {
  const bool is_key = feature.starts_with("key ");
  if (!is_key && !feature.starts_with("value ")) return without_feature(std::move(plan), feature);
  const std::string text = feature.substr(feature.find(' ') + 1);
  const auto edit = [&](const Datum& datum) {
    if (brief_text(datum) != text) return datum;
    const char* const type = datum.is_number()           ? "number"
                             : datum["$bytes"].is_text() ? "bytes"
                                                         : "text";
    return plain_value(Datum::of_object({{"values", type}}), kScriptEntriesMax + number);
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
    return call && row_of(call->verb).returns != '-' && !row_of(call->verb).writes;
  });
  return rest.empty() ? cause : rest;
}

}  // namespace

void KnownCauses::learn(Plan failing, const std::function<bool(const Plan&)>& fails) {
  const auto until = std::chrono::steady_clock::now() + kLearningTime;
  std::size_t number = 0;
  for (const std::string& feature : features_of(failing)) {
    if (std::chrono::steady_clock::now() > until) return;
    Plan plainer = with_plain_feature(failing, feature, ++number);
    if (!plainer.script.empty() && fails(plainer)) failing = std::move(plainer);
  }
  const std::set<std::string> needed = features_of(failing);
  const std::lock_guard lock(mutex_);
  if (needed.empty()) return;
  const std::vector<std::string> cause(needed.begin(), needed.end());
  const std::vector<std::string> rest = without_reads(cause);
  const bool shows_in_other_reads = std::ranges::any_of(
      causes_, [&](const auto& known) { return known != cause && without_reads(known) == rest; });
  causes_.insert(shows_in_other_reads ? rest : cause);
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
