#include "harness/run/api_run.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "checker/model/model.h"
#include "checker/model/open_transactions.h"
#include "harness/run/awaited_read.h"
#include "harness/run/burst.h"
#include "harness/run/inconclusive.h"
#include "harness/run/response_size.h"
#include "harness/run/run.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/run/settled_reads.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

constexpr std::size_t kCallsOfAStretch = 1024;
constexpr std::size_t kItemsOfAStretch = 4096;  // in the lists of its calls
constexpr std::chrono::seconds kDrawnScriptTime{5};
constexpr std::size_t kItemsOfThatTime = 40'000;
// A slow store makes fewer rounds of a burst.
constexpr std::chrono::milliseconds kDrawnBurstTime{100};
constexpr std::chrono::seconds kSavedBurstTime{2};

bool has_spans(const CallScript& script) {
  return std::ranges::any_of(script, [](const ScriptEntry& entry) { return entry.start != 0; });
}

std::vector<ApiCall> api_calls_of(const CallScript& script) {
  std::vector<ApiCall> calls;
  calls.reserve(script.size());
  for (const ScriptEntry& entry : script) {
    const Position start = entry.start != 0 ? entry.start : 2 * calls.size() + 1;
    calls.push_back({entry.invocation,
                     {},
                     client_index(entry.client).value_or(0),
                     start,
                     entry.start != 0 ? entry.end : start + 1});
  }
  return calls;
}

bool waits_for_write(const ScriptEntry& entry) {
  return entry.awaits != ScriptEntry::Await::kNo && entry.start == 0;
}

/// Repeats the read of `entry`, which is the last recorded call. Errors: of make_calls.
Result<void> await_between_stretches(const ScriptEntry& entry, const AgreementLimits& limits,
                                     OffersApi& api, Recorder& recorder) {
  SteadyRuntime clock;
  Result<void> outcome;
  await_latest_write(entry.awaits, limits, clock, recorder, [&] {
    Result<std::vector<ApiCall>> made = make_in_sequence(api_calls_of({entry}), api);
    if (made.has_error()) {
      outcome = made.error();
    } else {
      recorder.add_api_calls(*made);
    }
    return made.has_value();
  });
  return outcome;
}

/// How many of `calls` go into the next request. It ends where no call is open.
std::size_t stretch_length(std::span<const ApiCall> calls, std::span<const ScriptEntry> entries,
                           std::size_t listings_max) {
  Position open_until = 0;
  std::size_t listings = 0;
  std::size_t items = 0;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const bool is_full =
        i >= kCallsOfAStretch || items >= kItemsOfAStretch || listings >= listings_max;
    if ((is_full && calls[i].start > open_until) || entries[i].burst != 0) return i;
    items += items_in(calls[i]);
    if (is_listing(calls[i])) ++listings;
    if (waits_for_write(entries[i])) return i + 1;
    open_until = std::max(open_until, calls[i].end);
  }
  return calls.size();
}

}  // namespace

std::size_t items_in(const ApiCall& call) { return call.invocation.arguments.at(0).items().size(); }

void record_opening(const Plan& plan, const OffersApi& api, Recorder& recorder) {
  const TableOffer offer = offer_of_last_run(api);
  ApiCall opening{{ApiVerb::kOpen, {}, Datum::of_list({chosen_options(offer, plan.options)})},
                  {ApiReply::Status::kOk, offer.json},
                  0,
                  1,
                  2};
  recorder.add_api_calls({&opening, 1});
}

void note_withheld_calls(const Plan& plan, const History& history, Report& report) {
  if (history.api_calls.empty() || report.cut_off || report.verdict == Verdict::kBreaks) return;
  const StoreAccess access = StoreAccess::recorded_in(offer_in(history));
  if (access.is_owned) return;
  if (const char* const obstacle = access.obstacle_to_all()) {
    return cut_off_by(std::string("nothing was tested: ") + obstacle + "; " + access.remedy(),
                      report);
  }
  for (const ApiCall& call : history.api_calls) {
    const Invocation& made = call.invocation;
    if (call.reply.status != ApiReply::Status::kSkipped) continue;
    const bool has_effect = row_of(made.verb).writes || made.verb == ApiVerb::kWait;
    if (const char* const obstacle = has_effect ? access.obstacle_to(made) : nullptr) {
      return cut_off_by(made.method() + " was not called: " + obstacle + "; " + access.remedy(),
                        report);
    }
  }
  if (plan.store == StoreNeed::kDisposable) {
    cut_off_by("the plan was made for a disposable store; " + access.remedy(), report);
  }
}

Result<void> run_in_stretches(const Plan& plan, OffersApi& api, Recorder& recorder,
                              const AgreementLimits& limits, const RunnerOptions& options) {
  std::vector<ApiCall> all = has_spans(plan.script) ? api_calls_of(with_all_spans(plan.script))
                                                    : api_calls_of(plan.script);
  std::size_t items = 0;
  for (const ApiCall& call : all) items += items_in(call);
  const Time time = kDrawnScriptTime * static_cast<int>(1 + items / kItemsOfThatTime);
  const auto has_had_its_time = [&, until = std::chrono::steady_clock::now() + time] {
    return options.has_run_for ? options.has_run_for(time)
                               : std::chrono::steady_clock::now() > until;
  };
  model::TransactionRule transaction(true);
  const std::size_t listings_max = listings_per_request(all);
  for (std::span<ApiCall> rest(all); !rest.empty();) {
    const auto entries = std::span(plan.script).last(rest.size());
    if (entries.front().burst != 0) {
      const std::span burst(entries.begin(), std::ranges::find(entries, 0U, &ScriptEntry::burst));
      if (!run_burst(burst, api, recorder, plan.choices ? kSavedBurstTime : Time(kDrawnBurstTime),
                     listings_max))
        break;
      rest = rest.subspan(burst.size());
      continue;
    }
    const Result<std::size_t> made =
        api.make_calls(rest.first(stretch_length(rest, entries, listings_max)));
    if (made.has_error()) return made.error();
    bool has_hung =
        std::ranges::any_of(rest.first(*made), [](const ApiCall& call) { return call.end == 0; });
    for (const ApiCall& call : rest.first(*made)) {
      static_cast<void>(transaction.admits(call.invocation));
    }
    recorder.add_api_calls(rest.first(*made));
    rest = rest.subspan(*made);
    if (*made > 0 && waits_for_write(entries[*made - 1])) {
      Result<void> waited = await_between_stretches(entries[*made - 1], limits, api, recorder);
      if (waited.has_error()) return waited;
      const ApiCall& read = recorder.history().api_calls.back();
      has_hung = has_hung || read.end == 0;
      // Such a wait only prepares the write that follows it.
      if (read.outlasted_lag) continue;
    }
    // The final reads must not meet an open transaction.
    const bool may_stop = !plan.choices && !plan.turn && !transaction.is_open() && !rest.empty();
    if (has_hung || (options.is_late && options.is_late())) break;
    if (may_stop && has_had_its_time()) break;
    if (may_stop && options.skips_call && options.skips_call(all.size() - rest.size())) break;
  }
  return {};
}

FatalEnd note_api_error(const Report& report, Recorder& recorder) {
  const ApiCall* const call =
      report.cut_off ? model::first_unexplained(recorder.history()) : nullptr;
  if (call == nullptr) return FatalEnd::kNone;
  recorder.note_unexplained(*call);
  return call->reply.fatal;
}

}  // namespace causalcheck
