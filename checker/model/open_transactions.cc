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

bool is_written_step(ApiVerb verb) { return row_of(verb).writes && row_of(verb).is_on_map(); }

/// `step` as a call of the store, with the client, the time and the outcome of `like`.
ApiCall as_call_of_store(const ApiCall& step, ApiCall like) {
  like.invocation = step.invocation;
  like.invocation.on = {};
  like.reply.result = step.reply.result;
  return like;
}

}  // namespace

bool TransactionRule::admits(const Invocation& call) {
  const ApiVerbRow& row = row_of(call.verb);
  const bool ends = ends_transaction(call.verb) || call.verb == ApiVerb::kClose;
  const auto is_child = [&call](const auto& one) { return one.second == call.on; };
  if (ends && call.on.is_number() && std::ranges::any_of(parents_, is_child)) return false;
  // A cursor that was never opened is skipped.
  const auto cursor = parents_.find(call.on);
  const bool is_own_cursor = (row.group == ApiGroup::kMove || call.verb == ApiVerb::kClose) &&
                             call.on.is_number() &&
                             (cursor == parents_.end() || cursor->second == open_);
  if (ends) parents_.erase(call.on);
  if (row.group == ApiGroup::kView) parents_[Datum::of_number(call.handle)] = call.on;
  if (!is_open()) {
    if (call.verb == ApiVerb::kBegin) open_ = Datum::of_number(call.handle);
    return call.verb != ApiVerb::kBegin || call.on.is_null();
  }
  if (call.on != open_) return is_own_cursor || (is_isolated_ && row.only_reads_map());
  if (ends) open_ = {};
  return ends || row.is_on_map() || row.group == ApiGroup::kView || call.way == kListWays;
}

bool has_declined(const ApiCall& write, const Contract& contract) {
  const ApiVerbRow& row = row_of(write.invocation.verb);
  const Datum& result = write.reply.result;
  if (!write.reply.is_ok() || row.returns_nothing()) return false;
  if (write.invocation.verb == ApiVerb::kGetOrPut)
    return result != write.invocation.arguments.at(1);
  return row.result() == ApiResult::kValue ? contract.is_absent(result) : result.is_false();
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
  const auto add_uncertain = [&](const ApiCall& step) {
    writes.uncertain.emplace_back(as_call_of_store(step, made)).reply.status =
        ApiReply::Status::kFailed;
  };
  // After an I/O error SQLite may roll back by itself, and then commits each further statement.
  if (is_written_step(verb) && !history.faults.empty() &&
      std::ranges::any_of(earlier_steps(call, history), has_failed)) {
    add_uncertain(made);
  }
  if (verb != ApiVerb::kCommit && !(verb == ApiVerb::kRollback && has_failed(&made))) return writes;
  for (const ApiCall* const step : earlier_steps(call, history)) {
    if (!is_written_step(step->invocation.verb)) continue;
    // A take that finds nothing may still leave a tombstone on a replica.
    const bool is_idle =
        has_declined(*step, contract) && !row_of(step->invocation.verb).takes_only_key();
    if (step->reply.is_ok() && !is_idle) writes.with_call.push_back(as_call_of_store(*step, made));
    if (step->reply.is_unknown()) add_uncertain(*step);
  }
  return writes;
}

bool follows_failed_step(std::size_t call, const History& history) {
  // All calls of handles since the last begin are those of that transaction and of its cursors.
  bool has_failed = false;
  for (std::size_t i = call; history.api_calls[call].invocation.on.is_number() && i-- > 0;) {
    const ApiCall* const step = &history.api_calls[i];
    if (step->invocation.verb == ApiVerb::kBegin) return has_failed;
    if (ends_transaction(step->invocation.verb)) break;
    if (step->invocation.on.is_number() && step->reply.status >= ApiReply::Status::kRejected)
      has_failed = true;
  }
  return false;
}

}  // namespace causalcheck::model
