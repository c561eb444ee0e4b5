#include "harness/shrink/causes/repeated_failures.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace repeated_failures {
namespace {

// A failure repeats once it has ended so many runs, and one in so many of those with a suspect.
constexpr std::uint64_t kRunsLeast = 3;
constexpr std::uint64_t kRunsPerFailureMax = 8;
// The others may still find another bug that needs the same.
constexpr std::uint32_t kRunsPerRunWithSuspects = 4;

std::string suspect_of_fault(const std::string& kind) { return "the fault " + kind; }

/// Plain keys, and those that a run has made up, are of no family.
std::set<std::string> families_in(const CallScript& script) {
  std::set<Datum> keys;
  for (const ScriptEntry& entry : script) {
    if (entry.is(Verb::kInvoke))
      visit_keys(entry.invocation, [&](const Datum& key) { keys.insert(key); });
  }
  std::set<std::string> families;
  for (const Datum& key : keys) {
    if (is_plain(key)) continue;
    const auto has_it = [&](const KeyFamily& one) { return std::ranges::count(one.keys, key) > 0; };
    const auto family = std::ranges::find_if(key_families(), has_it);
    if (family != key_families().end()) families.insert("keys of the family " + family->name);
  }
  return families;
}

std::set<std::string> suspects_in(const Plan& plan) {
  std::set<std::string> suspects = families_in(plan.script);
  for (const std::string& kind :
       names_of(faults_of(plan.faults) | faults_in(plan.script) | kinds_of_long_faults(plan)))
    suspects.insert(suspect_of_fault(kind));
  return suspects;
}

}  // namespace
}  // namespace repeated_failures

void RepeatedFailures::note(const Plan& plan, const std::string& fingerprint) {
  const std::lock_guard lock(mutex_);
  if (fingerprint.empty() && failures_.empty()) return;
  const std::set<std::string> present = repeated_failures::suspects_in(plan);
  if (!fingerprint.empty()) {
    Failure& failure = failures_[fingerprint];
    if (++failure.runs == 1) failure.suspects = present;
    std::erase_if(failure.suspects, [&](const std::string& one) { return !present.contains(one); });
  }
  for (auto& [name, failure] : failures_) {
    const auto is_present = [&](const std::string& one) { return present.contains(one); };
    if (std::ranges::any_of(failure.suspects, is_present)) ++failure.runs_with_suspects;
    std::ranges::remove_copy_if(failure.suspects, std::inserter(avoidable_, avoidable_.end()),
                                is_present);
  }
}

std::set<std::string> RepeatedFailures::left_out_by(std::uint64_t seed) const {
  std::set<std::string> left_out;
  ShapeDraws draws(split_mix(seed) + 48);
  for (const auto& [name, failure] : failures_) {
    if (failure.suspects.empty() || failure.runs < repeated_failures::kRunsLeast ||
        failure.runs * repeated_failures::kRunsPerFailureMax < failure.runs_with_suspects ||
        draws.one_in(repeated_failures::kRunsPerRunWithSuspects))
      continue;
    left_out.insert(*std::next(failure.suspects.begin(), draws.below(failure.suspects.size())));
  }
  return left_out;
}

PlanOptions RepeatedFailures::with_fewer_faults(PlanOptions options, std::uint64_t seed) {
  const std::lock_guard lock(mutex_);
  for (const std::string& suspect : left_out_by(seed)) {
    const auto is_it = [&](const std::string& kind) {
      return repeated_failures::suspect_of_fault(kind) == suspect;
    };
    if (std::erase_if(options.faults, is_it) > 0) ++runs_without_[suspect];
    std::erase_if(options.long_faults.kinds, is_it);
  }
  return options;
}

bool RepeatedFailures::has_keys_to_leave_out(const Plan& plan) {
  const std::lock_guard lock(mutex_);
  const std::set<std::string> left_out = left_out_by(plan.seed);
  if (left_out.empty()) return false;
  for (const std::string& family : repeated_failures::families_in(plan.script)) {
    if (!left_out.contains(family) || !avoidable_.contains(family)) continue;
    ++runs_without_[family];
    return true;
  }
  return false;
}

std::map<std::string, std::uint64_t> RepeatedFailures::drawn_less() const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, std::uint64_t> runs = runs_without_;
  std::erase_if(runs, [this](const auto& one) {
    return std::ranges::none_of(failures_, [&](const auto& failure) {
      return failure.second.suspects.contains(one.first);
    });
  });
  return runs;
}

}  // namespace causalcheck
