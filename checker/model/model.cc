#include "checker/model/model.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/model/call_errors.h"
#include "checker/model/models.h"
#include "checker/model/own_calls.h"
#include "checker/model/table_offer.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace {

void keep_earlier(std::optional<Failure> other, std::optional<Failure>& failure) {
  if (other && (!failure || other->call < failure->call)) failure = std::move(other);
}

/// Decides the calls that show only in later ones: those that open a handle, and those that must
/// have no visible effect. A call that failed is never decided.
void complete_decided(const History& history, Result& result) {
  if (result.is_undecided) result.decided.clear();
  result.decided.resize(history.api_calls.size());
  if (result.failure) result.decide(result.failure->call);
  std::set<double> read_handles;
  bool is_read_later = false;
  for (std::size_t i = result.decided.size(); i-- > 0;) {
    const Invocation& call = history.api_calls[i].invocation;
    const ApiVerbRow& row = row_of(call.verb);
    if (!history.api_calls[i].reply.is_ok() || row_of(call.verb).is_record()) {
      result.decided[i] = false;
    } else if (row.opens_handle()) {
      result.decided[i] = read_handles.contains(call.handle);
    } else if (row.reach == ApiReach::kNothing || call.verb == ApiVerb::kResume) {
      result.decided[i] =
          is_read_later || call.verb == ApiVerb::kInvariant || call.closes_while_busy();
    } else if (result.decided[i]) {
      is_read_later = true;
      if (call.on.is_number()) read_handles.insert(call.on.number());
    }
  }
}

/// Without read-your-writes, even one client may miss its own calls.
bool needs_views(const History& history, const Contract& contract) {
  return contract.has_weak_operations() &&
         (!contract.reads_own_writes ||
          std::ranges::any_of(history.api_calls,
                              [](const ApiCall& one) { return one.client != 0; }));
}

/// A store that does not claim to detect corruption may lose any write to it, and must invent none.
Result check_damaged_map(const History& history, const Contract& contract) {
  const auto damage = std::ranges::find(history.faults, "corruption", &FaultWindow::kind);
  if (damage == history.faults.end() || is_claimed(history.declared, Guarantee::kNoLostWrites)) {
    return check_map(history, contract);
  }
  History intact = history;
  std::erase_if(intact.api_calls, [&](const ApiCall& call) { return call.start > damage->start; });
  Contract lossy = contract;
  lossy.reads_own_writes = lossy.is_linearizable = false;
  lossy.is_serializable = lossy.is_strictly_serializable = false;
  Result result = check_map(intact, contract);
  result.add(check_map(history, lossy));
  if (contract.is_one_session) result.add(check_damaged_appends(history, lossy));
  return result;
}

}  // namespace

void Result::add(Result other) {
  keep_earlier(std::move(other.failure), failure);
  checked += other.checked;
  for (std::size_t i = 0; i < other.decided.size(); ++i) {
    if (other.decided[i]) decide(i);
  }
  is_undecided = is_undecided || other.is_undecided;
}

bool restarts_store(const FaultWindow& fault) {
  return is_cut(fault) || fault.kind == "restart" || fault.kind == "upgrade" ||
         fault.kind == "corruption" || fault.kind == "shutdown";
}

bool is_settled_by_crash(const ApiCall& call, const History& history, const Contract& contract) {
  if (!contract.is_in_folder || call.reply.status != ApiReply::Status::kFailed) return false;
  // What a store recovers after a crash may still be unsynced, and go with a later power loss.
  return !history.faults.empty() && std::ranges::all_of(history.faults, [&](const auto& fault) {
    return is_cut(fault) && (fault.kind == "crash" || fault.start < end_of(call) ||
                             std::ranges::none_of(history.faults, [&](const auto& own) {
                               return own.kind == "crash" && own.start < end_of(call) &&
                                      own.end > call.start;
                             }));
  });
}

std::vector<bool> overlapped_calls(const History& history) {
  const std::vector<ApiCall>& calls = history.api_calls;
  std::vector<bool> overlapped(calls.size(), false);
  Position until = 0;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    overlapped[i] =
        calls[i].start < until || (i + 1 < calls.size() && calls[i + 1].start < end_of(calls[i]));
    until = std::max(until, end_of(calls[i]));
  }
  return overlapped;
}

bool has_own_model(const History& history) {
  return std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kOperation;
  });
}

bool is_of_log(const History& history) {
  return std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    return row_of(call.invocation.verb).is_on_log();
  });
}

Result check_calls(const History& history, const OwnModel& own) {
  if (history.api_calls.empty()) return {};
  const Contract contract = contract_of(offer_in(history), history.declared);
  const std::optional<History> before_loss = before_first_loss(history, contract);
  const History& durable = before_loss ? *before_loss : history;
  Result result;
  if (has_own_model(history)) {
    const OwnModel steps = own ? own : recorded_model(history);
    result = needs_views(history, contract) ? check_weak_own(durable, contract, steps)
                                            : check_own(history, contract, steps);
  } else if (is_of_log(history)) {
    result = check_log(history, contract);
  } else if (std::optional<Result> passed = pass_map_quickly(history, contract)) {
    result = *std::move(passed);
  } else {
    result = check_damaged_map(history, contract);
    for (const auto check : {&check_eviction, &check_queue, &check_watches}) {
      result.add(check(durable, contract));
    }
  }
  keep_earlier(first_broken_call(history, contract), result.failure);
  complete_decided(history, result);
  return result;
}

bool has_hung(const ApiCall& call) { return call.reply.fatal == FatalEnd::kHang; }

bool is_fatal(const ApiCall& call) { return call.reply.fatal != FatalEnd::kNone; }

std::optional<Failure> unexplained_error(const History& history) {
  const ApiCall* const error = first_unexplained(history);
  if (error == nullptr) return std::nullopt;
  return Failure{static_cast<std::size_t>(error - history.api_calls.data())};
}

std::optional<Failure> failure_or_error(const Report& report, const History& history) {
  if (const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
      wrong && wrong->failure) {
    return *wrong->failure;
  }
  for (const Violation* const violation : all_violations(report)) {
    if (violation->failure) return *violation->failure;
  }
  return unexplained_error(history);
}

std::string kind_of(const Failure& failure, const History& history) {
  const ApiCall& call = history.api_calls[failure.call];
  const std::string method = call.invocation.method();
  if (!call.reply.is_ok()) return "error in " + method;
  if (!failure.of_watch.empty()) return "watch not " + failure.of_watch;
  if (!failure.race.empty()) return "race of " + method;
  if (!failure.mismatch.cause) return method;
  return method + " after " + history.api_calls[*failure.mismatch.cause].invocation.method();
}

}  // namespace causalcheck::model
