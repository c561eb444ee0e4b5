// The workloads of transactions, as histories of keys.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "checker/judge/maelstrom/requests.h"
#include "checker/keys/history_builder.h"
#include "checker/keys/judge.h"

namespace causalcheck {
namespace {

/// Each transaction is a session of its own. The line of an operation is the index of its call.
keys::KeyedHistory keyed_requests(const History& history, bool has_lists) {
  keys::HistoryBuilder builder;
  const auto value_of = [&](const Datum& value) {
    return value.is_null() ? keys::kNoValue : builder.text(value.json());
  };
  for (std::uint32_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (!is_request(call, "txn")) continue;
    const auto txn = builder.begin(builder.session(i));
    builder.end(txn, outcome_of_request(call));
    builder.time(txn, call.start, call.reply.is_unknown() ? kNever : call.end);
    for (const Datum& step :
         (call.reply.is_ok() ? call.reply.result : call.invocation.arguments).items()) {
      const keys::KeyIndex key = builder.key(step.at(1).json());
      if (step.at(0) != "r") {
        builder.add(txn, {value_of(step.at(2)), key, keys::Action::kWrite},
                    {.line = i, .appends = has_lists});
      } else if (call.reply.is_ok() && has_lists) {
        std::vector<keys::Value> list;
        for (const Datum& element : step.at(2).items())
          list.push_back(builder.text(element.json()));
        builder.add_list(txn, key, list, {.line = i});
      } else if (call.reply.is_ok()) {
        builder.add(txn, {value_of(step.at(2)), key}, {.line = i});
      }
    }
  }
  keys::KeyedHistory keyed = std::move(builder).build();
  keyed.rules.retries = Retries::kNone;
  return keyed;
}

std::string objection_to_txn(const keys::Finding& finding) {
  using enum keys::Reason;
  switch (finding.reason) {
    case kNobodyWrote:
      return "a transaction read a value that nobody wrote to that key";
    case kAborted:
      return "a transaction read the write of one that was refused";
    case kNotFinal:
      return "a transaction read a value that its writer replaced before the commit";
    case kFuture:
    case kNotOwnWrite:
      return "a read contradicts the writes of its own transaction";
    case kDoubled:
      return "a list has an element twice";
    case kOppositeOrders:
    case kDivergedLists:
      return "no sequence of appends gives these lists";
    default:
      return "no order of these transactions is allowed";
  }
}

model::Failure failure_of_txn(const keys::Finding& finding, const keys::KeyedHistory& keyed,
                              const History& history) {
  std::vector<OperationIndex> named = finding.operations;
  for (const auto* const cycle : {&finding.steps, &finding.otherwise}) {
    for (const keys::Step& step : *cycle) {
      named.insert(named.end(), {step.read, step.write});
      if (step.from != keys::kInitialState) named.push_back(keyed.transaction_begin[step.from]);
    }
  }
  std::vector<std::size_t> calls;
  for (const OperationIndex one : named) {
    if (one < keyed.lines.size()) calls.push_back(keyed.lines[one]);
  }
  if (calls.empty()) calls.assign(keyed.lines.begin(), keyed.lines.end());
  const std::string anomaly(to_string(finding.anomaly));
  return failure_among(std::move(calls),
                       objection_to_txn(finding) + (anomaly.empty() ? "" : " (" + anomaly + ')'),
                       history);
}

/// Our `read-committed` also forbids a transaction to go back in time. Maelstrom has Adya's, which
/// forbids only dirty reads, and cycles of writes and reads.
bool is_dirty_read(const keys::Finding& finding) {
  return finding.reason != keys::Reason::kMissingAppend &&
         std::ranges::all_of(finding.steps, [](const keys::Step& step) {
           return step.why == keys::Link::kReadFrom || step.why == keys::Link::kWriteWrite;
         });
}

}  // namespace

RequestResults check_txn_requests(const History& history, const MaelstromWorkload& workload) {
  const bool has_lists = workload.kind == MaelstromWorkload::Kind::kListAppend;
  const keys::KeyedHistory keyed = keyed_requests(history, has_lists);
  model::Result passed;
  for (std::size_t i = 0; i < keyed.operations.size(); ++i) {
    if (!keyed.operations[i].is_read()) continue;
    passed.decide(keyed.lines[i]);
    // Below read-atomic, a read that finds nothing is always legal.
    if (keyed.operations[i].value != keys::kNoValue) ++passed.checked;
  }
  RequestResults results;
  for (const Guarantee id : all_guarantees()) {
    const bool is_asked =
        id == Guarantee::kIntegrity || (id == Guarantee::kVersionOrder && has_lists) ||
        (is_of_transactions(id) &&
         (to_string(id) == workload.isolation || history.declared.claims.contains(id)));
    if (!is_asked) continue;
    const keys::Guarantee of_keys = *keys::parse_guarantee(to_string(id));
    const keys::Judgement found = keys::judge(keyed, {of_keys})[of_keys];
    model::Result& result = results[id] = passed;
    result.is_undecided = found.answer == keys::Answer::kUnknown;
    if (found.finding && (id != Guarantee::kReadCommitted || is_dirty_read(*found.finding))) {
      result.failure = failure_of_txn(*found.finding, keyed, history);
    }
  }
  return results;
}

}  // namespace causalcheck
