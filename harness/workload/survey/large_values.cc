#include "harness/workload/survey/large_values.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/call_errors.h"
#include "checker/model/model.h"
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

/// Whether the store has declined `call` on purpose, or the machine had no room for it.
bool shows_limit(const ApiCall& call) {
  return is_clean_refusal(call) ||
         (call.reply.status == ApiReply::Status::kFailed && !model::is_fatal(call));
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
  TrialScript trial(menu, std::move(empty), trials);
  if (menu.offer.library.has_storage_calls && has_tiny_pieces(menu, trial, trials)) {
    note_gap(menu.pools.left_out, Gap::kLargeValues, {}, "they would take too many storage calls");
    script.clear();
    return true;
  }
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < script.size(); ++i) {
    const Invocation& call = script[i].invocation;
    if (!script[i].is_call() || call.verb == ApiVerb::kReopen || is_get(script[i])) continue;
    trial.add(call, call.arguments.items());
    places.push_back(i);
  }
  trials.may_fail = true;
  const History* const history = trial.run();
  trials.may_fail = false;
  for (std::size_t i = 0; history != nullptr && i < places.size(); ++i) {
    if (i + 1 >= history->api_calls.size()) break;
    const ApiCall& call = history->api_calls[i + 1];
    if (call.reply.is_ok()) continue;
    if (!shows_limit(call)) break;  // the run shows that failure
    note_gap(menu.pools.left_out, Gap::kLargeValues, {}, failed_call_text(call));
    script.resize(start_of_section(script, places[i]));
    return true;
  }
  return false;
}

}  // namespace causalcheck
