// The workloads kafka and unique-ids, as histories of a log.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/judge/maelstrom/requests.h"
#include "checker/model/replicas.h"

namespace causalcheck {
namespace {

/// A feed in which each call is a client of its own. All writes overlap, and precede all reads,
/// since Maelstrom promises no order but that of the offsets.
class RequestLog {
 public:
  explicit RequestLog(const History& history) : history_(history) {
    log_.declared = {.slots = Slots::kSparse,
                     .reads = Reads::kFeed,
                     .level = Level::kFifo,
                     .scope = Scope::kTopic,
                     .retries = Retries::kNone,
                     .claims = {Guarantee::kMonotonicReads}};
    log_.payloads_checked = true;
    for (ClientId call = 0; call < history.api_calls.size(); ++call)
      log_.clients.push_back(client_label(call));
  }

  void write(std::size_t call, const std::string& key, const Datum& message, Slot slot) {
    Operation& made = add(call, key, message, slot);
    made.kind = OperationKind::kWrite;
    made.outcome = outcome_of_request(history_.api_calls[call]);
    made.start = call;
    made.end = history_.api_calls.size() + call;
  }

  /// `entry` is [offset, message], or null at the end of a final read.
  void read(std::size_t call, const std::string& key, const Datum& entry, bool is_final) {
    Operation& made = add(call, key, entry.at(1), slot_of(entry.at(0)));
    if (entry.is_null()) made.message = kNothing;
    if (is_final) made.client = kDrainClient;
    made.start = 2 * (history_.api_calls.size() + log_.operations.size());
    made.end = made.start + 1;
  }

  [[nodiscard]] static Slot slot_of(const Datum& offset) {
    return offset.is_number() ? static_cast<Slot>(std::clamp(offset.number(), 0.0, 9e18)) : kNoSlot;
  }

  [[nodiscard]] RequestResults results(std::initializer_list<Guarantee> ids) const {
    const Report report = check(log_);
    RequestResults results;
    for (const Guarantee id : ids) {
      model::Result& result = results[id];
      result.checked = report[id].judged;
      result.is_undecided = report.contaminated;
      for (const std::size_t call : calls_) {
        if (result.checked > 0 && history_.api_calls[call].reply.is_ok()) result.decide(call);
      }
      if (report[id].violation) result.failure = failure_of(*report[id].violation);
    }
    return results;
  }

 private:
  Operation& add(std::size_t call, const std::string& key, const Datum& message, Slot slot) {
    calls_.push_back(call);
    return log_.operations.emplace_back(Operation{
        .slot = slot,
        .client = static_cast<ClientId>(call),
        .topic = index_in(log_.topics, key),
        .message =
            index_in(log_.messages, "message " + brief_text(message) + " of " + brief_text(key))});
  }

  static std::uint32_t index_in(std::vector<std::string>& names, const std::string& name) {
    const auto index = static_cast<std::uint32_t>(std::ranges::find(names, name) - names.begin());
    if (index == names.size()) names.push_back(name);
    return index;
  }

  [[nodiscard]] model::Failure failure_of(const Violation& violation) const {
    std::vector<std::size_t> calls;
    std::vector<std::string> names;
    for (const OperationIndex one : violation.operations) {
      calls.push_back(calls_[one]);
      if (const MessageId id = log_.operations[one].message; id != kNothing)
        names.push_back(log_.messages[id]);
    }
    if (calls.empty() || violation.guarantee == Guarantee::kNoLostWrites)
      calls.push_back(calls_.back());
    if (names.empty()) names.emplace_back("a message");
    return failure_among(std::move(calls), names.front() + objection(violation, names.back()),
                         history_);
  }

  static std::string objection(const Violation& violation, const std::string& other) {
    switch (violation.guarantee) {
      case Guarantee::kNoLostWrites:
        return " was acknowledged, and no node has it at its offset in the end";
      case Guarantee::kDelivery:
        return " was acknowledged, and the poll skips it";
      case Guarantee::kMonotonicReads:
        return " and " + other + " come against the order of their offsets";
      case Guarantee::kOutcome:
        return " was refused";
      case Guarantee::kIntegrity:
        return " was never sent";
      default:
        return violation.reason == Reason::kSlotHeldTwoMessages ? " has the same offset as " + other
                                                                : " is in the log twice";
    }
  }

  const History& history_;
  History log_{};
  std::vector<std::size_t> calls_{};  // of each operation of `log_`
};

}  // namespace

// An id is a slot, which only one call may get.
RequestResults check_id_requests(const History& history) {
  RequestLog log(history);
  std::map<Datum, Slot> slots;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (!is_request(call, "generate") || !call.reply.is_ok()) continue;
    const Slot slot = slots.try_emplace(call.reply.result, std::ssize(slots)).first->second;
    log.write(i, "ids", std::to_string(i), slot);
  }
  RequestResults results = log.results({Guarantee::kIdentity});
  if (auto& failure = results[Guarantee::kIdentity].failure)
    failure->mismatch.detail = "another call got the same id";
  return results;
}

RequestResults check_log_requests(const History& history) {
  using enum Guarantee;
  const std::vector<ApiCall>& calls = history.api_calls;
  RequestLog log(history);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (!is_request(calls[i], "send")) continue;
    const Datum& given = calls[i].invocation.arguments;
    log.write(i, given.at(0).text(), given.at(1), RequestLog::slot_of(calls[i].reply.result));
  }
  // A node may lag for ever, so the final log is what any of them has.
  std::map<std::string, std::set<Datum>> final_logs;
  const std::size_t settle = model::settle_in(history);
  std::size_t last_poll = 0;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (!is_request(calls[i], "poll") || !calls[i].reply.is_ok()) continue;
    last_poll = i;
    for (const auto& [key, entries] : calls[i].reply.result.members()) {
      for (const Datum& entry : entries.items()) log.read(i, key, entry, false);
      if (i > settle) final_logs[key].insert(entries.items().begin(), entries.items().end());
    }
  }
  for (const auto& [key, entries] : final_logs) {
    for (const Datum& entry : entries) log.read(last_poll, key, entry, true);
    if (entries.empty()) log.read(last_poll, key, {}, true);
  }
  RequestResults results =
      log.results({kNoLostWrites, kMonotonicReads, kDelivery, kIdentity, kOutcome, kIntegrity});
  // Sends after the final polls only show that the nodes still work.
  const std::optional<model::Failure>& lost = results[kNoLostWrites].failure;
  if (lost && lost->call > last_poll) results.erase(kNoLostWrites);
  return results;
}

}  // namespace causalcheck
