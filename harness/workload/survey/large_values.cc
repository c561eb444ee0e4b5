#include "harness/workload/survey/large_values.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/explain/model_counterexample.h"
#include "checker/model/call_errors.h"
#include "checker/model/model.h"
#include "harness/workload/survey/capacity.h"
#include "harness/workload/survey/legal_variation.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

bool is_get(const ScriptEntry& entry) {
  return entry.is_call() && entry.invocation.verb == ApiVerb::kGet;
}

/// The place at which the section of the entry `place` begins.
std::size_t start_of_section(const CallScript& script, std::size_t place) {
  while (!script[place].writes()) --place;
  while (place > 0 && !is_get(script[place - 1])) --place;
  return place;
}

/// Why `call` shows that the store is at its limit; empty if it does not.
std::string limit_shown_by(const ApiCall& call) {
  if (call.invocation.verb != ApiVerb::kGet)
    return call.reply.is_ok() ? "" : failed_call_text(call);
  if (!call.reply.is_ok() || !finds_nothing(call)) return "";
  return invocation_text(call.invocation) +
         " found nothing; if the store is no cache, declare evicts: false";
}

/// Whether a simulated store cuts a value into so many pieces that a huge one would take seconds.
bool has_tiny_pieces(const ApiMenu& menu, TrialScript& trial, const Trials& trials) {
  constexpr std::uint64_t kStepsMax = 2000;
  const auto steps_of = [&](const Datum& value) {
    trial.add(ApiVerb::kPut, {trial.numbered_key(1), value});
    static_cast<void>(trial.run());
    trial.begin();
    return trials.steps;
  };
  const Datum longest = std::ranges::max(menu.pools.unusual_values, {}, &model::bytes_in);
  const std::uint64_t of_any_put = steps_of(trial.next_value());
  return steps_of(longest) >
         of_any_put + kStepsMax * model::bytes_in(longest) / model::kUsualValueBytesMax;
}

}  // namespace

bool drop_refused_sizes(ApiMenu& menu, Plan empty, Trials& trials, CallScript& script) {
  // Otherwise a store has to return what it has accepted, which the run checks.
  const bool reads = may_hide_capacity(menu) && menu.contract.sees_latest();
  TrialScript trial(menu, std::move(empty), trials);
  if (menu.offer.library.has_storage_calls && has_tiny_pieces(menu, trial, trials)) {
    note_gap(menu.pools.left_out, Gap::kLargeValues, {}, "they would take too many storage calls");
    script.clear();
    return true;
  }
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < script.size(); ++i) {
    const Invocation& call = script[i].invocation;
    if (!script[i].is_call() || call.verb == ApiVerb::kReopen || (is_get(script[i]) && !reads))
      continue;
    trial.add(call, call.arguments.items());
    places.push_back(i);
  }
  trials.may_fail = true;
  const History* const history = trial.run();
  trials.may_fail = false;
  std::size_t longest = 0;
  for (std::size_t i = 0; i < places.size(); ++i) {
    const Invocation& made = script[places[i]].invocation;
    longest = std::max(longest, model::bytes_in(made.arguments.at(1)));
    const bool is_usual = longest <= longest_value(menu.pools);
    const bool is_recorded = history != nullptr && i + 1 < history->api_calls.size();
    if (!is_recorded && is_usual) continue;
    const ApiCall call = is_recorded
                             ? history->api_calls[i + 1]
                             : ApiCall{made, {ApiReply::Status::kFailed, "the trial did not end"}};
    const std::string limit = limit_shown_by(call);
    if (limit.empty()) continue;
    // At a size that it has taken before, the store can only be full, and has to say so.
    const bool is_of_machine =
        call.reply.status == ApiReply::Status::kFailed && !model::is_fatal(call);
    if (is_usual && !call.reply.is_ok() && !is_clean_refusal(call) && !is_of_machine) return false;
    note_gap(menu.pools.left_out, Gap::kLargeValues, {}, limit);
    // A hang would cost a whole timeout each time.
    if (!is_usual && (!is_recorded || model::is_fatal(call))) menu.pools.has_huge_values = false;
    script.resize(start_of_section(script, places[i]));
    return true;
  }
  return false;
}

}  // namespace causalcheck
