#include "harness/shrink/causes/cause_pass.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <set>
#include <span>
#include <utility>

#include "checker/cause_marks.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/model.h"
#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/long_scripts.h"
#include "harness/shrink/scripts/phases.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

bool has_other_model(const ScriptEntry& entry) {
  const ApiVerb verb = entry.invocation.verb;
  return row_of(verb).is_of_queue_or_log() || verb == ApiVerb::kOperation;
}

/// If gets show the failure too, the state was wrong already, and the last call is not to blame.
/// They read its key, or all keys if it has not just one.
std::vector<CallScript> with_gets_for_last_call(const CallScript& script) {
  ScriptEntry last = script.back();
  const ApiVerbRow& row = row_of(last.invocation.verb);
  if (std::ranges::any_of(script, has_other_model)) return {};
  std::set<Datum> keys;
  for (const ScriptEntry& entry : row.reach == ApiReach::kKey ? CallScript{last} : script) {
    const ApiVerbRow& other = row_of(entry.invocation.verb);
    if (!other.takes(ApiArgument::kKey) && other.group != ApiGroup::kBulk) continue;
    visit_keys(entry.invocation, [&keys](const Datum& key) { keys.insert(key); });
  }
  const Datum place = last.invocation.on.is_text() ? last.invocation.on : Datum();
  CallScript reading(script.begin(), script.end() - 1);
  for (const Datum& key : keys) {
    last.invocation = {ApiVerb::kGet, {}, Datum::of_list({key}), place};
    reading.push_back(last);
  }
  return {std::move(reading)};
}

/// A wrong state may show only many calls later, and in another way each time. This reads the keys
/// so far after each write, and leaves out the last call.
std::vector<CallScript> with_gets_after_writes(const CallScript& script) {
  constexpr std::size_t kCallsMax = 40;
  if (script.size() > kCallsMax) return {};
  CallScript reading;
  std::set<Datum> keys;
  for (std::size_t i = 0; i + 1 < script.size(); ++i) {
    const Invocation& call = script[i].invocation;
    if (call.verb == ApiVerb::kOperation || call.on.is_text()) return {};
    reading.push_back(script[i]);
    if (!script[i].writes() || !row_of(call.verb).is_on_map() || !call.on.is_null()) continue;
    if (row_of(call.verb).reach == ApiReach::kKey) keys.insert(call.arguments.at(0));
    for (const Datum& key : keys) {
      reading.emplace_back(script[i]).invocation = {ApiVerb::kGet, {}, Datum::of_list({key})};
    }
  }
  return {std::move(reading)};
}

/// The calls of `history` up to the one at `last`, one after another and without faults, as a plan
/// with the options of `plan`.
Plan in_sequence_up_to(std::size_t last, Plan plan, const History& history) {
  plan.script.clear();
  plan.faults.clear();
  for (std::size_t i = 1; i <= last; ++i) {
    const ApiCall& call = history.api_calls[i];
    const bool is_step = call.invocation.on.is_number() || call.invocation.verb == ApiVerb::kBegin;
    if (i < last && !call.reply.is_ok() && !is_step) continue;
    plan.script.push_back({.verb = Verb::kInvoke, .invocation = call.invocation});
    plan.script.back().client = client_label(call.client);
  }
  fit_to_script(plan);
  return plan;
}

/// `script` with the first or the second `half` of the list of a call, or with half of its limit.
std::vector<CallScript> with_shorter_call(const CallScript& script, std::size_t place, int half) {
  const Invocation& call = script[place].invocation;
  const std::vector<Datum>& items = call.arguments.at(0).items();
  const double limit = call.arguments.at(0)["limit"].number();
  Datum shorter;
  if (row_of(call.verb).group == ApiGroup::kBulk && items.size() > 1) {
    const auto middle = items.begin() + std::ssize(items) / 2;
    shorter = Datum::of_list(half == 0 ? std::vector(items.begin(), middle)
                                       : std::vector(middle, items.end()));
  } else if (is_range(row_of(call.verb).argument()) && limit > 1 && half == 0) {
    shorter = call.arguments.at(0).with("limit", Datum::of_number(std::floor(limit / 2)));
  } else {
    return {};
  }
  std::vector<CallScript> one{script};
  one.front()[place].invocation.arguments = Datum::of_list({shorter});
  return one;
}

/// The steps of a short batch can then be dropped one by one.
std::vector<CallScript> with_bulk_writes_spelled_out(const CallScript& script) {
  if (keys_written_in(script) > kFewKeysMax) return {};
  CallScript plain;
  for (const ScriptEntry& entry : script) {
    const bool is_bulk = entry.writes() && row_of(entry.invocation.verb).group == ApiGroup::kBulk;
    for (const Invocation& call :
         is_bulk ? as_plain_calls(entry.invocation) : std::vector{entry.invocation})
      plain.emplace_back(entry).invocation = call;
  }
  if (plain == script) return {};
  return {std::move(plain)};
}

/// None if there are many.
std::set<Datum> deleted_keys(const CallScript& script) {
  std::set<Datum> keys;
  for (const ScriptEntry& entry : script) {
    if (entry.invocation.verb == ApiVerb::kDelete) keys.insert(entry.invocation.arguments.at(0));
  }
  return keys.size() > kFewKeysMax ? std::set<Datum>() : keys;
}

CallScript without_calls_on(const Datum& key, CallScript script) {
  std::erase_if(script, [&key](const ScriptEntry& entry) {
    const Invocation& call = entry.invocation;
    return row_of(call.verb).reach == ApiReach::kKey && call.arguments.at(0) == key;
  });
  return script;
}

/// Such a plan with fewer calls, with gets in place of its last read, and with plain keys and
/// values, as far as it still `fails`.
/// `wrong_place` is that of the call that was wrong in the last plan that failed.
Plan plainest_failure(Plan plan, const std::function<bool(const Plan&)>& fails,
                      const std::function<std::size_t()>& wrong_place) {
  // The campaign waits meanwhile, so a failure that needs many calls is left to the shrinker.
  constexpr int kTrialsMax = 200;
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  int trials = 0;
  const auto attempt = [&](CallScript script) {
    if (script.empty()) return false;
    ++trials;
    plan.script.swap(script);
    if (fails(plan)) return true;
    plan.script.swap(script);
    return false;
  };
  const auto try_first = [&](std::vector<CallScript> scripts) {
    return !scripts.empty() && attempt(std::move(scripts.front()));
  };
  const auto size = [&] {
    return trials < kTrialsMax && std::chrono::steady_clock::now() < until ? plan.script.size() : 0;
  };
  // So is what remains of a long life once it can lose no large part.
  constexpr std::size_t kPartsOfALife = 16;
  const auto is_life = [&] { return keys_written_in(plan.script) > kKeysOfAShortRun; };
  bool is_stuck_life = false;
  const auto drop_calls = [&] {
    for (std::size_t before = 0; before != size() && !is_stuck_life;) {
      before = size();
      const bool is_coarse = is_life();
      drop_stretches(
          size,
          [&](std::size_t first, std::size_t count) {
            if (is_sliver_of_fill(plan.script, first, count)) return;
            if (is_coarse && count < plan.script.size() / kPartsOfALife) return;
            attempt(without(plan.script, first, count));
          },
          is_coarse);
      is_stuck_life = is_coarse && 2 * size() > before && is_life();
    }
  };
  shrink_by_phases(plan.script,
                   [&](CallScript one) { return size() > 0 && attempt(std::move(one)); });
  drop_calls();
  try_first(without_transactions(plan.script));
  const std::size_t last = plan.script.size() - 1;
  // A get shows no more than another plain read has, but it needs no calls that lead up to it.
  const Invocation& read = plan.script.back().invocation;
  const bool was_plain_read = row_of(read.verb).only_reads_map() && !read.on.is_number();
  if (!try_first(with_gets_after_writes(plan.script)) &&
      try_first(with_gets_for_last_call(plan.script)) && is_stuck_life) {
    is_stuck_life = was_plain_read;
    // Of the many gets, only the wrong one is needed.
    const std::size_t wrong = std::max(wrong_place(), last);
    attempt(without(without(plan.script, wrong + 1, plan.script.size()), last, wrong - last));
  }
  trials = std::min(trials, kTrialsMax / 2);
  try_first(with_bulk_writes_spelled_out(plan.script));
  // Where the number of rows matters, a put can go only together with the delete of its key.
  for (const Datum& key : deleted_keys(plan.script)) {
    if (size() > 0) attempt(without_calls_on(key, plan.script));
  }
  drop_calls();
  // A limit or a long list may be all that keeps many keys in the script.
  if (keys_written_in(plan.script) > kFewKeysMax) {
    trials = std::min(trials, kTrialsMax / 2);
    for (std::size_t place = size(); place-- > 0;) {
      for (const int half : {0, 1}) {
        while (place < size() && try_first(with_shorter_call(plan.script, place, half)))
          is_stuck_life = false;
      }
    }
    drop_calls();
  }
  try_first(with_plain_keys(plan.script));
  try_first(with_plain_values(plan.script));
  return plan;
}

/// `features` are those of KnownCauses that the failure needs.
Cause cause_shown_by(const WrongRun& run, const std::string& features) {
  const model::Failure& failure = *run.wrong.failure;
  const ApiReply& reply = run.history.api_calls[failure.call].reply;
  const std::string& kind = run.wrong.anomaly;
  if (!reply.is_ok()) {
    const auto threw = [](const ApiCall& call) {
      return call.reply.status == ApiReply::Status::kThrew;
    };
    const bool is_first =
        std::ranges::none_of(std::span(run.history.api_calls).first(failure.call), threw);
    const std::string gist = gist_of_error(reply.result.text());
    // As with a crash, the place says more than the calls that lead there.
    if (is_first && !run.thrown_at.empty())
      return {gist + "; thrown in " + run.thrown_at, run.thrown_at};
    return {kind + ": " + gist + "; " + features};
  }
  if (features.empty()) return {kind};
  return {failure.of_watch.empty() ? features : kind + "; " + features};
}

}  // namespace

Cause find_cause(const Plan& plan, const History& history, const Violation& wrong,
                 const WrongTrial& trial, KnownCauses& causes) {
  Cause unreduced{wrong.anomaly + std::string(kNotReduced)};
  if (plan.long_fault || is_on_network(history) || !wrong.failure) return unreduced;
  Plan plainest = in_sequence_up_to(wrong.failure->call, plan, history);
  std::optional<WrongRun> last = trial(plainest, wrong.anomaly);
  if (!last) return unreduced;
  const auto fails = [&](const Plan& candidate) {
    std::optional<WrongRun> run = trial(candidate, {});
    if (!run) return false;
    last = std::move(run);
    plainest = candidate;
    return true;
  };
  const auto wrong_place = [&last] { return last->wrong.failure->call - 1; };  // after the offer
  std::optional<std::string> features =
      causes.learn(plainest_failure(plainest, fails, wrong_place), plan.script, fails);
  if (!features) return unreduced;
  // One method may have a bug in small stores, and another in large ones.
  if (!features->empty() && keys_written_in(plainest.script) > kFewKeysMax)
    *features += kWithManyKeys;
  Cause cause = cause_shown_by(*last, *features);
  cause.plan = std::move(plainest);
  return cause;
}

}  // namespace causalcheck
