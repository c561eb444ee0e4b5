#include "checker/judge/table_transactions.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "checker/call_failure.h"
#include "checker/judge/transactions.h"

namespace causalcheck {
namespace {

/// The transactions of a table as operations on keys.
struct KeyOperations {
  History history{};
  std::vector<std::size_t> calls{};  // for each operation, an index into History::api_calls
};

/// Whether a value can vanish without a write, which no level of isolation allows for.
bool may_drop_values(const History& history, const model::Contract& contract) {
  return contract.evicts || contract.capacity || contract.ttl_ms > 0 ||
         (contract.needs_sync && !history.faults.empty()) ||
         std::ranges::count(history.faults, "corruption", &FaultWindow::kind) > 0;
}

class TransactionProjection {
 public:
  TransactionProjection(const History& history, const model::Contract& contract)
      : calls_(history.api_calls), contract_(contract) {
    made_.history.declared = history.declared;
    made_.history.declared.slots = Slots::kNone;
  }

  /// None if the run has other writes, or a read that no put explains.
  std::optional<KeyOperations> make() && {
    for (std::size_t call = 1; call < calls_.size(); ++call) {
      if (!note_puts(calls_[call])) return std::nullopt;
    }
    if (messages_.empty()) return std::nullopt;
    for (std::size_t call = 1; call < calls_.size(); ++call) {
      if (is_transaction(calls_[call]) && !add_steps(call)) return std::nullopt;
    }
    return std::move(made_);
  }

 private:
  static bool is_transaction(const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kTransact && call.invocation.on.is_null() &&
           call.reply.status != ApiReply::Status::kSkipped;
  }

  bool note_puts(const ApiCall& call) {
    if (!is_transaction(call)) return !row_of(call.invocation.verb).writes;
    return std::ranges::all_of(call.invocation.arguments.at(0).items(), [this](const Datum& step) {
      if (step["op"] != "put") return step["op"] == "get";
      const auto id = static_cast<MessageId>(messages_.size());
      made_.history.messages.push_back(step["value"].json());
      return messages_.try_emplace({step["key"], step["value"]}, id).second;
    });
  }

  bool add_steps(std::size_t index) {
    const ApiCall& call = calls_[index];
    History& history = made_.history;
    while (history.clients.size() <= call.client) {
      history.clients.push_back(client_label(static_cast<ClientId>(history.clients.size())));
    }
    const std::vector<Datum>& steps = call.invocation.arguments.at(0).items();
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const bool writes = steps[i]["op"] == "put";
      if (!writes && !call.reply.is_ok()) continue;
      const Datum& value = writes ? steps[i]["value"] : call.reply.result.at(i);
      const auto message = messages_.find({steps[i]["key"], value});
      if (message == messages_.end() && !contract_.is_absent(value)) return false;
      history.operations.push_back(
          {.start = call.start,
           .end = call.end == 0 ? kNever : call.end,
           .client = call.client,
           .topic = topic_of(steps[i]["key"]),
           .message = message == messages_.end() ? kNothing : message->second,
           .transaction = static_cast<std::uint32_t>(index),
           .kind = writes ? OperationKind::kWrite : OperationKind::kRead,
           .outcome = call.reply.is_ok()        ? Outcome::kOk
                      : call.reply.is_unknown() ? Outcome::kInfo
                                                : Outcome::kFail});
      made_.calls.push_back(index);
    }
    return true;
  }

  TopicId topic_of(const Datum& key) {
    const auto [found, is_new] = topics_.try_emplace(key, static_cast<TopicId>(topics_.size()));
    if (is_new) made_.history.topics.push_back(brief_text(key));
    return found->second;
  }

  const std::vector<ApiCall>& calls_;
  const model::Contract& contract_;
  std::map<std::pair<Datum, Datum>, MessageId> messages_{};  // by key and value
  std::map<Datum, TopicId> topics_{};
  KeyOperations made_{};
};

std::string dependency_text(const TransactionEdge& edge, const History& history) {
  const Operation& from = history.operations[edge.from];
  const std::string& first = history.clients[from.client];
  const std::string& second = history.clients[history.operations[edge.to].client];
  const std::string& key = history.topics[from.topic];
  switch (edge.kind) {
    case DependencyKind::kWriteRead:
      return second + " read " + first + "'s write of " + key;
    case DependencyKind::kWriteWrite:
      return second + (edge.assumed ? " may have overwritten " : " overwrote ") + first +
             "'s write of " + key;
    case DependencyKind::kReadWrite:
      return first + " read " + key + " without " + second + "'s write";
    case DependencyKind::kSession:
      return first + " made two of them in order";
    case DependencyKind::kRealTime:
      return first + "'s had ended before " + second + "'s began";
  }
  return {};
}

/// The clause that follows "the call returned this, but".
std::string objection_of(const Violation& violation, const History& history) {
  switch (violation.reason) {
    case Reason::kFracturedRead:
      return "a transaction read only a part of what another one wrote";
    case Reason::kUnfinishedRead:
      return "a transaction read a value that was never committed, or missed its own write";
    case Reason::kFailedIsVisible:
      return "a transaction read the write of one that was refused";
    default:
      break;
  }
  std::string text = "no order of these transactions is allowed";
  if (!violation.anomaly.empty()) text += " (" + violation.anomaly + ')';
  for (const TransactionEdge& edge : violation.cycle) {
    text += (&edge == violation.cycle.data() ? ": " : "; ") + dependency_text(edge, history);
  }
  return text;
}

/// `violation` with calls in place of operations. It keeps the fingerprint of its kind.
Violation in_calls(const Violation& violation, const KeyOperations& projected,
                   const History& history) {
  std::set<std::size_t> calls;
  for (const OperationIndex one : violation.operations) calls.insert(projected.calls[one]);
  for (const TransactionEdge& edge : violation.cycle) {
    calls.insert({projected.calls[edge.from], projected.calls[edge.to]});
  }
  if (calls.empty()) calls.insert(projected.calls.begin(), projected.calls.end());
  const auto returned_at = [&](std::size_t call) {
    return history.api_calls[call].reply.is_ok() ? history.api_calls[call].end : 0;
  };
  model::Failure failure{.call = *std::ranges::max_element(calls, {}, returned_at),
                         .mismatch = {.detail = objection_of(violation, projected.history)},
                         .related = {calls.begin(), calls.end()}};
  return {.guarantee = violation.guarantee,
          .reason = violation.reason,
          .contradiction = violation.contradiction,
          .anomaly = violation.anomaly,
          .failure = {std::make_shared<const model::Failure>(std::move(failure))}};
}

}  // namespace

void judge_table_transactions(const History& history, const model::Contract& contract,
                              Report& report) {
  const auto transacts = [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kTransact;
  };
  if (std::ranges::none_of(history.api_calls, transacts)) return;
  if (may_drop_values(history, contract)) return;
  const std::optional<KeyOperations> projected = TransactionProjection(history, contract).make();
  if (!projected) return;
  const auto is_open = [&](Guarantee id) {
    return is_of_transactions(id) && is_claimed(history.declared, id) &&
           report[id].answer == Answer::kNotApplicable;
  };
  Report of_keys;
  for (const Guarantee id : all_guarantees()) {
    if (!is_open(id)) of_keys[id].why = kNotAskedFor;
  }
  judge_transactions(projected->history, of_keys);
  for (const Guarantee id : all_guarantees()) {
    if (!is_open(id)) continue;
    Judgement& judgement = report[id] = std::move(of_keys[id]);
    judgement.claimed = true;
    if (judgement.violation)
      judgement.violation = in_calls(*judgement.violation, *projected, history);
  }
  if (report.why.empty()) report.why = of_keys.why;
}

}  // namespace causalcheck
