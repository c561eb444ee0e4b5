#include "harness/run/decided_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/explain/model_counterexample.h"
#include "checker/model/call_errors.h"
#include "checker/visible.h"
#include "harness/run/run_gaps.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

bool is_decided_in(const Report& report, std::size_t call) {
  return call < report.decided_calls.size() && report.decided_calls[call];
}

std::uint32_t decided_after(Position start, const History& history, const Report& report) {
  std::uint32_t count = 0;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    if (history.api_calls[i].end > start && is_decided_in(report, i)) ++count;
  }
  for (const Operation& one : history.operations) {
    if (!one.is_write() && one.outcome == Outcome::kOk && one.end > start) ++count;
  }
  return count;
}

void count_verbs_after(const FaultWindow& fault, const History& history, RunResult& result) {
  std::map<ApiVerb, std::uint64_t> counts;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    const ApiVerbRow& row = row_of(call.invocation.verb);
    const bool is_of_handle = call.invocation.on.is_number() && row.is_on_map();
    if (call.end > fault.start && is_decided_in(result.report, i) && !is_of_handle &&
        !row.is_of_harness()) {
      ++counts[call.invocation.verb];
    }
  }
  for (const auto& [verb, count] : counts) {
    result.coverage.decided_after_fault[fault.kind][std::string(row_of(verb).name)] += count;
  }
}

void count_by_fault(const History& history, RunResult& result) {
  FaultSet counted;
  for (const FaultWindow& window : history.faults) {
    const std::optional<FaultKind> kind = parse_fault_kind(window.kind);
    if (!kind || counted.contains(*kind)) continue;
    counted.insert(*kind);
    FaultCount& count = result.faults[static_cast<std::size_t>(*kind)];
    count.decided = decided_after(window.start, history, result.report);
    count_verbs_after(window, history, result);
    // A store may answer damaged files by refusing to open, and that is its result.
    const bool needs_result = !history.api_calls.empty() && *kind != FaultKind::kCorruption &&
                              result.report.verdict != Verdict::kBreaks;
    if (needs_result && count.decided == 0) count.hit = 0;
  }
}

/// Such an error does not show that its method never works.
bool is_due_to_full_store(std::size_t index, const History& history) {
  return history.api_calls[index].reply.status == ApiReply::Status::kRejected
             ? row_of(history.api_calls[index].invocation.verb).writes &&
                   model::may_be_full(index, history)
             : model::has_filled_store(index, history);
}

void count_by_method(const History& history, const Report& report, Coverage& coverage) {
  struct Tally {
    std::uint64_t succeeded = 0;
    std::uint64_t decided = 0;
  };
  std::map<std::pair<ApiVerb, std::string_view>, Tally> tallies;
  const Position first_fault = history.faults.empty() ? kNever : history.faults.front().start;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    const Invocation& made = call.invocation;
    // The reads of a snapshot say nothing about the store's own methods of the same names.
    const bool is_of_snapshot = made.on.is_number() && row_of(made.verb).is_on_map();
    if (is_of_snapshot || row_of(made.verb).is_of_harness()) continue;
    if (call.reply.status >= ApiReply::Status::kRejected && call.end < first_fault &&
        !is_due_to_full_store(i, history)) {
      coverage.api_errors[made.method()].merge({1, visible(call.reply.result.text())});
    }
    if (!call.reply.is_ok()) continue;
    Tally& tally =
        tallies[{made.verb, made.verb == ApiVerb::kReopen ? std::string_view() : made.way}];
    ++tally.succeeded;
    if (!is_decided_in(report, i)) continue;
    ++tally.decided;
    if (made.on.is_text()) ++coverage.decided[kNamespaceMethod];
  }
  for (const auto& [way, tally] : tallies) {
    const std::string method = Invocation{way.first, std::string(way.second)}.method();
    coverage.api_calls[method] += tally.succeeded;
    coverage.decided[method] += tally.decided;
  }
}

/// Cascades and plain scripts call the first ways of put, get and delete.
void count_plain_calls(const History& history, const TableOffer& offer, Coverage& coverage) {
  std::vector<bool> was_read(history.messages.size());
  std::map<ApiVerb, std::uint64_t> decided;
  for (const Operation& one : history.operations) {
    if (one.outcome != Outcome::kOk) continue;
    if (one.is_write() && one.is_delete) ++decided[ApiVerb::kDelete];
    if (one.is_write() || one.message >= was_read.size()) continue;
    ++decided[ApiVerb::kGet];
    if (!was_read[one.message]) ++decided[ApiVerb::kPut];
    was_read[one.message] = true;
  }
  if (!decided.contains(ApiVerb::kGet)) return;
  for (const Invocation& method : methods_in(offer)) {
    const auto first = decided.extract(method.verb);
    if (first) coverage.decided[method.method()] += first.mapped();
  }
}

/// What follows the last call is left out, since the history lacks the calls that caused it.
void count_node_messages(const History& history, RunResult& result) {
  result.coverage.node_calls = static_cast<std::uint64_t>(std::ranges::count_if(
      history.api_calls, [](const ApiCall& call) { return call.node.has_value(); }));
  for (const NetworkEvent& event : history.network_events) {
    if (event.kind == NetworkEvent::Kind::kSend && event.from != event.to &&
        event.at < history.api_calls.back().end)
      ++result.coverage.node_messages;
  }
}

bool offers_method(const TableOffer& offer, const Invocation& call) {
  return std::ranges::any_of(methods_in(offer), [&call](const Invocation& method) {
    return method.verb == call.verb && (call.way.empty() || method.way == call.way);
  });
}

}  // namespace

std::string option_label(const std::string& name, const Datum& choice) {
  return name + '=' + (choice.is_text() ? choice.text() : brief_text(choice));
}

void count_decided(const History& history, const TableOffer& offer, RunResult& result) {
  count_by_fault(history, result);
  if (offer.json.is_null()) return;
  Datum chosen;
  if (history.api_calls.empty()) {
    count_plain_calls(history, offer, result.coverage);
  } else {
    count_by_method(history, result.report, result.coverage);
    note_run_gaps(history, offer, result.coverage);
    if (offer.network && offer.network->is_real_time) count_node_messages(history, result);
    chosen = history.api_calls.front().invocation.arguments.at(0);
    if (history.api_calls.front().reply.result["network"]["outage"].is_true())
      chosen = chosen.with("tolerates", offer.json["contract"]["tolerates"]);
  }
  std::map<std::string, Datum> options;
  for (const auto& [name, choices] : offer.options.members()) options[name] = choices.at(0);
  for (const auto& [name, choice] : chosen.members()) options[name] = choice;
  const std::uint32_t decided = options.empty() ? 0 : decided_after(0, history, result.report);
  for (const auto& [name, choice] : options) {
    result.coverage.decided_by_option[option_label(name, choice)] += decided;
  }
}

// A connection, namespace or snapshot may have fewer verbs than its store, and drawn scripts ask
// for them all the same. But the last call of a saved script is the one that failed.
std::string missing_call(const Plan& plan, const History& history) {
  const std::vector<ApiCall>& calls = history.api_calls;
  for (std::size_t i = 1; i < calls.size(); ++i) {
    const Invocation& call = calls[i].invocation;
    if (call.verb == ApiVerb::kReopen && !calls[i].reply.is_ok()) break;
    if (calls[i].reply.status != ApiReply::Status::kSkipped) continue;
    // Whether these are made depends on earlier results.
    const bool is_conditional = call.verb == ApiVerb::kAck || call.verb == ApiVerb::kNack ||
                                (!row_of(call.verb).is_listed && call.verb != ApiVerb::kSeek &&
                                 call.verb != ApiVerb::kOperation);
    if (is_conditional || call.uses_results()) continue;
    const TableOffer offer = offer_in(history);
    const bool is_lacking = !call.on.is_number() && !offers_method(offer, call);
    // Reads of a shared store are also skipped when foreign rows turn up during a run.
    const bool is_needed =
        (offer.is_owned && !offer.is_crowded) || row_of(call.verb).writes || plan.choices;
    const bool is_of_store = call.on.is_null() && !offer.connects && is_needed;
    if (!is_lacking && !is_of_store && !(plan.choices && i + 1 == calls.size())) continue;
    return fmt::format("call {} of the script, {}, was not made: {}", i, invocation_text(call),
                       is_lacking || offer.is_owned ? "the adapter has no " + visible(call.method())
                                                    : "it needs a store that is disposable");
  }
  return {};
}

void add_offer(const TableOffer& offer, Coverage& coverage) {
  for (const Invocation& method : methods_in(offer)) coverage.decided.try_emplace(method.method());
  if (offer.has_namespaces) coverage.decided.try_emplace(kNamespaceMethod);
  if (offer.contract.has_concurrent_close && offer.can_burst()) {
    coverage.decided.try_emplace(Invocation{ApiVerb::kClose, kWhileBusy}.method());
  }
  if (offer.contract.is_persistent) coverage.decided.try_emplace("reopen");
  if (offer.contract.watch.lists("resumable")) coverage.decided.try_emplace("resume");
  for (const auto& [name, choices] : offer.options.members()) {
    for (const Datum& choice : choices.items()) {
      coverage.decided_by_option.try_emplace(option_label(name, choice));
    }
  }
  for (const Datum& name : offer.contract.points.items())
    coverage.runs_at_point.try_emplace(name.text());
  for (const Datum& gap : offer.contract.untested.items()) {
    coverage.merge({.untested = {gap.text()}});
  }
}

}  // namespace causalcheck
