#include "checker/model/open_transactions.h"

#include <algorithm>

#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

/// The calls of the transaction before `call`, in order. Empty if it is not of a transaction.
std::vector<const ApiCall*> earlier_steps(std::size_t call, const History& history) {
  const Datum& handle = history.api_calls[call].invocation.on;
  std::vector<const ApiCall*> steps;
  for (std::size_t i = call; handle.is_number() && i-- > 0;) {
    const Invocation& other = history.api_calls[i].invocation;
    if (other.on == handle) steps.push_back(&history.api_calls[i]);
    if (other.handle != handle.number()) continue;
    if (other.verb == ApiVerb::kBegin) return {steps.rbegin(), steps.rend()};
    break;
  }
  return {};
}

/// Whether `call` ends a transaction, but its client's link may have kept it from the store.
bool may_leave_it_open(const ApiCall& call, const History& history) {
  if (!ends_transaction(call.invocation.verb) || call.reply.is_ok() ||
      call.reply.status == ApiReply::Status::kThrew)
    return false;
  return std::ranges::any_of(history.faults, [&](const FaultWindow& fault) {
    return (fault.kind == "flip" || fault.kind == "partition") && fault.start < call.end &&
           fault.end > call.start && std::ranges::count(history.clients, fault.target) > 0;
  });
}

bool is_put_or_delete(ApiVerb verb) { return verb == ApiVerb::kPut || verb == ApiVerb::kDelete; }

Datum as_batch_step(const Invocation& write) {
  return Datum::of_object({{"key", write.arguments.at(0)},
                           {"op", std::string(row_of(write.verb).name)},
                           {"value", write.arguments.at(1)}});
}

}  // namespace

bool TransactionRule::admits(const Invocation& call) {
  if (!is_open()) {
    if (call.verb == ApiVerb::kBegin) open_ = Datum::of_number(call.handle);
    return call.verb != ApiVerb::kBegin || call.on.is_null();
  }
  const bool reads = row_of(call.verb).only_reads_map();
  if (call.on != open_) return is_isolated_ && reads;
  if (ends_transaction(call.verb) || call.verb == ApiVerb::kClose) open_ = {};
  return !is_open() || reads || is_put_or_delete(call.verb);
}

const ApiCall* call_beside_transaction(const History& history) {
  const TableOffer offer = offer_in(history);
  TransactionRule rule(offer.contract.is_isolated);
  Position began = 0;
  Position busy_until = 0;  // the end of the latest call
  bool was_inside = false;  // whether the previous call was made in a transaction
  for (const ApiCall& call : history.api_calls) {
    if (row_of(call.invocation.verb).is_record() || may_leave_it_open(call, history)) continue;
    const auto ends_it = [&](const FaultWindow& fault) {
      return restarts_store(fault) && fault.end > began && fault.end < call.start;
    };
    if (!rule.is_open()) {
      began = call.start;
    } else if (offer.is_in_folder && std::ranges::any_of(history.faults, ends_it)) {
      rule.restart();
      began = call.start;
    }
    const bool is_inside = rule.is_open() || call.invocation.verb == ApiVerb::kBegin;
    const bool overlaps = (is_inside || was_inside) && call.start < busy_until;
    if (overlaps || !rule.admits(call.invocation)) return &call;
    was_inside = is_inside;
    busy_until = std::max(busy_until, call.end);
  }
  return nullptr;
}

StoreWrites store_writes_of(std::size_t call, const History& history, const Contract& contract) {
  const ApiCall& made = history.api_calls[call];
  const ApiVerb verb = made.invocation.verb;
  const auto has_failed = [&](const ApiCall* one) {
    return one->reply.is_unknown() && !is_settled_by_crash(*one, history, contract);
  };
  StoreWrites writes;
  // After an I/O error SQLite may roll back by itself, and then commits each further statement.
  if (is_put_or_delete(verb) && !history.faults.empty() &&
      std::ranges::any_of(earlier_steps(call, history), has_failed)) {
    writes.uncertain.push_back(as_batch_step(made.invocation));
  }
  if (verb != ApiVerb::kCommit && !(verb == ApiVerb::kRollback && has_failed(&made))) return writes;
  for (const ApiCall* const step : earlier_steps(call, history)) {
    if (!is_put_or_delete(step->invocation.verb)) continue;
    if (step->reply.is_ok()) writes.with_call.push_back(as_batch_step(step->invocation));
    if (step->reply.is_unknown()) writes.uncertain.push_back(as_batch_step(step->invocation));
  }
  return writes;
}

bool follows_failed_step(std::size_t call, const History& history) {
  return std::ranges::any_of(earlier_steps(call, history), [](const ApiCall* step) {
    return step->reply.status >= ApiReply::Status::kRejected;
  });
}

}  // namespace causalcheck::model
