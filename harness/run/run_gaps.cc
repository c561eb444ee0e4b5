#include "harness/run/run_gaps.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "checker/judge/maelstrom/workload.h"
#include "checker/model/call_errors.h"
#include "checker/model/replicas.h"
#include "checker/visible.h"
#include "harness/run/network/network_run.h"
#include "harness/store/network_steps.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

/// The model takes a bare key wherever it takes a pair, and then checks no value.
void note_bare_keys(const ApiCall& call, Coverage& coverage) {
  const ApiVerb verb = call.invocation.verb;
  if (verb != ApiVerb::kEntries && row_of(verb).group != ApiGroup::kMove) return;
  const Datum& row = verb == ApiVerb::kEntries ? call.reply.result.at(0) : call.reply.result;
  if (!row.is_text() && !row.is_number()) return;
  note_gap(coverage.left_out, Gap::kValuesOfMethod, call.invocation.method());
}

/// An object may hold statistics, so an error that is returned as one passes for success.
void note_ignored_invariant(const ApiCall& call, Coverage& coverage) {
  const Datum& result = call.reply.result;
  if (call.invocation.verb != ApiVerb::kInvariant || result["$"] == "undefined" ||
      result.members().empty())
    return;
  note_gap(coverage.left_out, Gap::kResultOfInvariant, {}, brief_text(result));
}

/// An error is allowed after a fault, and so would hide a lost value for good. This notes a key
/// whose last two reads have raised one outside any fault, while other keys could be read.
void note_unreadable_keys(const History& history, Coverage& coverage) {
  if (history.faults.empty() || is_on_network(history) || model::may_stop_for_good(history)) return;
  struct Errors {
    const ApiCall* first = nullptr;
    const ApiCall* last = nullptr;
  };
  std::map<std::pair<Datum, Datum>, Errors> by_key;
  Position last_success = 0;
  for (const ApiCall& call : history.api_calls) {
    if (call.invocation.verb != ApiVerb::kGet || call.invocation.on.is_number()) continue;
    const std::pair key(call.invocation.on, call.invocation.arguments.at(0));
    const auto overlaps = [&call](const FaultWindow& fault) {
      return fault.start < call.end && fault.end > call.start;
    };
    if (call.reply.is_ok()) {
      by_key.erase(key);
      last_success = call.start;
    } else if (call.reply.status == ApiReply::Status::kThrew &&
               std::ranges::none_of(history.faults, overlaps)) {
      Errors& errors = by_key[key];
      (errors.first == nullptr ? errors.first : errors.last) = &call;
    }
  }
  for (const auto& [key, errors] : by_key) {
    if (errors.last == nullptr || last_success < errors.first->end) continue;
    note_gap(coverage.left_out, Gap::kUnreadableKeys, {},
             visible(errors.last->reply.result.text()));
  }
}

/// A store that refuses every transaction with a write keeps any isolation level.
void note_refused_writers(const History& history, Coverage& coverage) {
  constexpr int kRefusalsOfNoChance = 20;
  const auto writes = [](const Datum& step) { return step["op"] != "get" && step["op"] != "scan"; };
  int refusals = 0;
  for (const ApiCall& call : history.api_calls) {
    if (call.invocation.verb != ApiVerb::kTransact ||
        std::ranges::none_of(call.invocation.arguments.at(0).items(), writes))
      continue;
    if (call.reply.status != ApiReply::Status::kRejected) return;
    ++refusals;
  }
  if (refusals >= kRefusalsOfNoChance && history.faults.empty()) {
    note_gap(coverage.left_out, Gap::kWritingTransactions);
  }
}

/// No error passes in silence unless a fault or the contract accounts for it.
void note_excused_errors(const History& history, Coverage& coverage) {
  const Position first_fault = history.faults.empty() ? kNever : history.faults.front().start;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (call.reply.status < ApiReply::Status::kRejected) continue;
    const auto note = [&](Gap gap) {
      note_gap(coverage.left_out, gap, {},
               call.invocation.method() + " failed: " + visible(call.reply.result.text()));
    };
    if (model::has_huge_value(call.invocation)) return note(Gap::kLargeValues);
    if (call.reply.status != ApiReply::Status::kThrew || call.end > first_fault) continue;
    if (model::has_filled_store(i, history)) return note(Gap::kLargerStore);
    if (model::is_huge_write(i, history)) return note(Gap::kLongLists);
  }
}

void note_reads_before_sync(const History& history, const TableOffer& offer, Coverage& coverage) {
  if (!offer.is_in_folder || offer.contract.needs_sync) return;
  const auto write = std::ranges::find_if(history.api_calls, [](const ApiCall& call) {
    return call.reply.is_unknown() && row_of(call.invocation.verb).writes;
  });
  if (write != history.api_calls.end() &&
      write->start <
          model::reads_fix_writes_from(history, model::contract_of(offer, history.declared)))
    note_gap(coverage.left_out, Gap::kReadsBeforeSync);
}

void note_gaps_of_nodes(const History& history, const TableOffer& offer, Coverage& coverage) {
  const Datum& timers = history.api_calls.front().reply.result["network"]["timers"];
  if (!can_outlast(timers.at(0).number(), timers.at(1).number()))
    note_gap(coverage.left_out, Gap::kLongestTimer);
  const model::Contract contract = model::contract_of(offer, history.declared);
  if (contract.sees_latest()) return;
  const bool has_requests = has_maelstrom_requests(history);
  if (contract.reads_own_writes && !contract.has_tokens && !offer.network->is_real_time)
    note_gap(coverage.left_out, Gap::kMovingClients);
  std::set<std::uint32_t> rejecting;
  std::set<std::uint32_t> serving;
  for (const ApiCall& call : std::span(history.api_calls).subspan(model::settle_in(history))) {
    if (!call.node || (!row_of(call.invocation.verb).only_reads() && !has_requests)) continue;
    (call.reply.status == ApiReply::Status::kRejected ? rejecting : serving).insert(*call.node);
  }
  for (const std::uint32_t node : rejecting) {
    if (!serving.contains(node))
      note_gap(coverage.left_out, Gap::kUnreadReplica, {}, node_name(node));
  }
}

}  // namespace

void note_late_bulk_writes(const Plan& plan, std::size_t left_out, Coverage& coverage) {
  if (left_out == 0) return;
  const auto planned =
      static_cast<std::size_t>(std::ranges::count_if(plan.script, &ScriptEntry::is_bulk));
  note_gap(coverage.left_out, Gap::kBulkWrites, {},
           grouped(planned - left_out) + " of " + grouped(planned));
}

void note_run_gaps(const History& history, const TableOffer& offer, Coverage& coverage) {
  for (const ApiCall& call : history.api_calls) {
    const bool is_of_snapshot =
        call.invocation.on.is_number() && row_of(call.invocation.verb).is_on_map();
    if (!call.reply.is_ok() || is_of_snapshot) continue;
    note_bare_keys(call, coverage);
    note_ignored_invariant(call, coverage);
  }
  note_unreadable_keys(history, coverage);
  note_refused_writers(history, coverage);
  if (offer.contract.atomic.is_false() && !history.faults.empty() && model::has_own_model(history))
    note_gap(coverage.left_out, Gap::kHalfDoneOperations);
  note_excused_errors(history, coverage);
  note_reads_before_sync(history, offer, coverage);
  if (offer.network) note_gaps_of_nodes(history, offer, coverage);
  const auto dequeues = [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kDequeue;
  };
  if (offer.contract.delivers_once && !history.faults.empty() &&
      std::ranges::any_of(history.api_calls, dequeues)) {
    note_gap(coverage.left_out, Gap::kDuplicatesAfterFault);
  }
}

}  // namespace causalcheck
