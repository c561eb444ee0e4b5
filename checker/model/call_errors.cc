#include "checker/model/call_errors.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "checker/model/error_class.h"
#include "checker/model/models.h"
#include "checker/model/open_transactions.h"

namespace causalcheck::model {
namespace {

/// Whether an injected fault may account for an error of `call`. A store in a folder answers from a
/// process that no cut has touched.
bool has_excuse(const ApiCall& call, const History& history, const Contract& contract) {
  if (is_on_network(history) && call.reply.facts &&
      class_of_error(*call.reply.facts) == ErrorClass::kMistake)
    return false;
  // A node checks its invariant without the network.
  if (is_on_network(history) && call.invocation.verb == ApiVerb::kInvariant &&
      call.reply.status == ApiReply::Status::kThrew)
    return false;
  const bool is_own_error = contract.is_in_folder && call.reply.status == ApiReply::Status::kThrew;
  return std::ranges::any_of(history.faults, [&](const FaultWindow& fault) {
    return fault.start < end_of(call) && !(is_own_error && is_cut(fault));
  });
}

/// A store may refuse to increment a text or to append to a number.
bool may_meet_other_type(std::size_t index, const History& history) {
  const Invocation& call = history.api_calls[index].invocation;
  if (call.verb != ApiVerb::kIncrement && call.verb != ApiVerb::kAppend) return false;
  const auto first = history.api_calls.begin();
  return std::any_of(first, first + static_cast<std::ptrdiff_t>(index), [&](const ApiCall& other) {
    const Invocation& write = other.invocation;
    if (!row_of(write.verb).writes || write.verb == call.verb) return false;
    const Datum& value = write.arguments.at(1);
    const bool is_number =
        value.is_number() || (value.is_text() && !value.text().empty() &&
                              value.text().find_first_not_of("0123456789") == std::string::npos);
    return row_of(write.verb).takes_key_and_value() &&
           write.arguments.at(0) == call.arguments.at(0) &&
           !(call.verb == ApiVerb::kIncrement ? is_number : value.is_text());
  });
}

/// Whether a fault may have given the store's code a reason to stop between `from` and `to`. The
/// fault of a disk or a node leaves damage behind, but that of a request or a client does not.
bool may_give_up(Position from, Position to, const History& history, bool is_in_folder) {
  if (is_on_network(history)) return false;  // its faults are those that the contract allows
  constexpr auto kOfRequests = std::to_array<std::string_view>(
      {"delay", "drop-request", "drop-answer", "late-request", "refuse", "reset", "truncate",
       "duplicate", "throttle", "conflict", "stale-list"});
  constexpr auto kWithoutErrors =
      std::to_array<std::string_view>({"skew", "offline", "restart-client"});
  return std::ranges::any_of(history.faults, [&](const FaultWindow& fault) {
    // An assertion that fails on a rare path is what its point is there to find.
    if (fault.is_failure || fault.start >= to || fault.kind == kBuggifyFault) return false;
    if (harms_disk(fault)) return true;
    if (is_in_folder || std::ranges::count(kWithoutErrors, fault.kind) > 0) return false;
    return fault.end > from || (std::ranges::count(kOfRequests, fault.kind) == 0 &&
                                std::ranges::count(history.clients, fault.target) == 0);
  });
}

/// Whether the error of a call in a race may only say that it lost against another one.
bool may_be_conflict(const ApiCall& call) {
  if (!call.reply.facts) return true;
  const ErrorClass found = class_of_error(*call.reply.facts);
  const ApiVerb verb = call.invocation.verb;
  return found == ErrorClass::kContention ||
         (found == ErrorClass::kOwn && (verb == ApiVerb::kTransact || verb == ApiVerb::kCommit));
}

/// After a failure of the network or the machine, a client may raise any error of its own.
bool follows_outage(const ApiCall& call, const History& history) {
  if (!call.reply.facts || class_of_error(*call.reply.facts) == ErrorClass::kMistake) return false;
  return std::ranges::any_of(history.api_calls, [&call](const ApiCall& other) {
    return other.start < end_of(call) && other.reply.status == ApiReply::Status::kFailed &&
           other.reply.facts;
  });
}

/// A store may stop when its disk fails. Other faults can make a panic inconclusive, but no more.
bool is_doubtful_panic(const ApiCall& call, const History& history) {
  return is_defect(call.reply) && call.reply.facts->kind != ErrorFacts::Kind::kAssertion &&
         std::ranges::none_of(history.faults, &harms_disk);
}

/// A store's own check may report a file that it could not read as damage. True damage still shows
/// after the reopening that ends the fault.
bool meets_io_error(const ApiCall& call, const History& history) {
  return std::ranges::any_of(history.faults, [&call](const FaultWindow& fault) {
    return fault.kind == "io-error" && fault.start < end_of(call) && fault.end > call.start;
  });
}

}  // namespace

std::size_t bytes_in(const Datum& value) {
  return value.text().size() + value["$bytes"].text().size() / 2;
}

bool has_huge_value(const Invocation& call) {
  return bytes_in(call.arguments.at(1)) > kUsualValueBytesMax;
}

bool is_huge_write(std::size_t index, const History& history) {
  const Invocation& call = history.api_calls[index].invocation;
  if (!row_of(call.verb).writes) return false;
  if (!call.on.is_number()) {
    return row_of(call.verb).group == ApiGroup::kBulk &&
           call.arguments.at(0).items().size() > kUsualListMax;
  }
  return index > kUsualListMax && history.api_calls[index - kUsualListMax].invocation.on == call.on;
}

bool may_be_full(std::size_t index, const History& history) {
  const std::size_t of_short_runs = is_on_network(history) ? 80 : 500;
  std::size_t items = 0;
  for (std::size_t i = 0; i <= index && items <= of_short_runs; ++i) {
    const Invocation& call = history.api_calls[i].invocation;
    if (row_of(call.verb).writes)
      items += std::max<std::size_t>(call.arguments.at(0).items().size(), 1);
  }
  return items > of_short_runs;
}

bool has_filled_store(std::size_t index, const History& history) {
  return has_code_of_full_store(history.api_calls[index].reply) && may_be_full(index, history);
}

bool may_refuse(std::size_t index, const History& history) {
  const ApiReply& reply = history.api_calls[index].reply;
  const auto is_mistake = [&reply] {
    return reply.facts && class_of_error(*reply.facts) == ErrorClass::kMistake;
  };
  return may_meet_other_type(index, history) ||
         (reply.fatal == FatalEnd::kNone && !is_defect(reply) &&
          (meets_closed_store(index, history) ||
           (has_huge_value(history.api_calls[index].invocation) && !is_mistake()))) ||
         (reply.status == ApiReply::Status::kThrew && !is_defect(reply) &&
          (is_huge_write(index, history) || has_filled_store(index, history) ||
           follows_failed_step(index, history)));
}

bool harms_disk(const FaultWindow& fault) {
  return fault.kind == "io-error" || fault.kind == "corruption";
}

bool may_stop_for_good(const History& history) {
  return std::ranges::any_of(history.faults, &harms_disk) ||
         (std::ranges::count(history.faults, kBuggifyFault, &FaultWindow::kind) > 0 &&
          offer_in(history).is_in_folder);
}

Position reads_fix_writes_from(const History& history, const Contract& contract) {
  const bool never_goes_back =
      contract.is_linearizable ||
      (contract.sees_latest() && is_claimed(history.declared, Guarantee::kMonotonicReads));
  const auto is_unanswered = [](const ApiCall& call) { return call.reply.is_unknown(); };
  if (!never_goes_back || std::ranges::none_of(history.api_calls, is_unanswered)) return kNever;
  if (is_claimed(history.declared, Guarantee::kRealTime) && !contract.needs_sync) return 0;
  Position from = 0;
  for (const FaultWindow& fault : history.faults) {
    if (fault.kind == "io-error") return kNever;
    const bool may_lose = contract.is_in_folder || contract.needs_sync || !contract.is_linearizable;
    if (may_lose && restarts_store(fault)) from = std::max(from, fault.end);
  }
  for (const ApiCall& call : history.api_calls) {
    if (call.invocation.verb == ApiVerb::kReopen && !contract.is_linearizable) {
      from = std::max(from, call.start);
    }
  }
  return from;
}

bool meets_closed_store(std::size_t index, const History& history) {
  const ApiCall& call = history.api_calls[index];
  if (call.invocation.verb == ApiVerb::kReopen || call.invocation.closes_while_busy()) return false;
  bool is_closed = false;
  for (const ApiCall& other : history.api_calls) {
    if (other.start > end_of(call)) break;
    if (other.reply.status == ApiReply::Status::kSkipped) continue;
    is_closed = other.invocation.closes_while_busy() ||
                (is_closed && other.invocation.verb != ApiVerb::kReopen);
  }
  return is_closed;
}

std::optional<Failure> first_broken_call(const History& history, const Contract& contract) {
  std::vector<bool> overlapped;
  bool has_given_up = false;  // for a good reason; its locks may be poisoned since
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    const ApiReply& reply = call.reply;
    if (reply.facts && reply.facts->kind != ErrorFacts::Kind::kError) {
      has_given_up = has_given_up || !is_defect(reply) || may_refuse(i, history) ||
                     may_give_up(call.start, end_of(call), history, contract.is_in_folder);
      if (!has_given_up) return Failure{i};
      continue;
    }
    const bool is_denied =
        reply.is_ok() && call.invocation.verb == ApiVerb::kInvariant &&
        (reply.result.is_false() || reply.result.is_text() || !reply.result.items().empty());
    if (!is_denied && reply.status != ApiReply::Status::kThrew) continue;
    if (overlapped.empty()) overlapped = overlapped_calls(history);
    if (overlapped[i] && (is_denied || may_be_conflict(call))) continue;
    if (is_denied && meets_io_error(call, history)) continue;
    if (is_denied) return Failure{i, {"true"}};
    if (!has_excuse(call, history, contract) && !may_refuse(i, history) &&
        !follows_outage(call, history)) {
      return Failure{i};
    }
  }
  return std::nullopt;
}

const ApiCall* first_unexplained(const History& history) {
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (!call.reply.is_unknown()) continue;
    // The script decides how long a call may take, and a node may give up before it has a leader.
    if (call.reply.status == ApiReply::Status::kFailed && is_on_network(history)) {
      if (is_fatal(call)) return &call;
      continue;
    }
    if (is_doubtful_panic(call, history)) return &call;
    if (!may_refuse(i, history) && !has_excuse(call, history, {})) return &call;
  }
  return nullptr;
}

bool may_fault_explain_end(const History& history, bool is_in_folder) {
  // A cascade does not record which of its errors was the last, so all its faults count.
  Position from = 0;
  for (const ApiCall& call : history.api_calls) {
    if (call.reply.is_ok() || is_fatal(call)) from = call.start;
    if (is_fatal(call)) break;
  }
  return may_give_up(from, kNever, history, is_in_folder);
}

}  // namespace causalcheck::model
