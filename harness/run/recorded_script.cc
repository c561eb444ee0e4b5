#include "harness/run/recorded_script.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/explain/explain_calls.h"
#include "harness/run/method_calls.h"
#include "harness/run/record/call_groups.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

class ScriptMaker {
 public:
  ScriptMaker(const Plan& plan, const History& history, const std::vector<std::string>& topics)
      : plan_(plan), history_(history), topics_(topics) {
    for (const Operation& o : history.operations) {
      if (o.is_write() && !o.is_drain() && o.end != kNever) writes_.emplace(o.end, &o);
    }
  }

  void add_operations() {
    for (const CallGroup& group : group_by_call(history_)) {
      const Operation& first = history_.operations[group.front()];
      PlannedCall planned = planned_at(first.start);
      add_method(first, planned.variant);
      const Verb verb =
          first.is_drain() ? Verb::kGet : verb_of(group, planned.variant.via, history_);
      if (first.is_drain() || verb == Verb::kNotified) continue;
      ScriptEntry entry = entry_for(verb, history_.clients[first.client], planned);
      add_steps(group, planned, entry);
      const Position end = history_.operations[group.back()].end;
      entry.is_unanswered = end == kNever;
      entry.start = 2 * first.start;
      entry.end = entry.is_unanswered ? entry.start : 2 * end;
      // Delays say themselves when it is sent.
      if (planned.delays.hold_us == 0 && planned.delays.slow_us == 0 && !entry.is_unanswered) {
        entry.sent = 2 * last_cause_of(group);
      }
      const std::uint32_t session_before = std::exchange(sessions_[first.client], first.session);
      entry.reconnects = session_before != 0 && session_before < first.session;
      sessions_[first.client] = std::max(session_before, first.session);
      script_.push_back(std::move(entry));
    }
    for (const Leave& leave : history_.leaves) {
      script_.push_back({.kind = ScriptEntry::Kind::kLeave,
                         .client = history_.clients[leave.client],
                         .start = 2 * leave.at,
                         .end = 2 * leave.at});
    }
  }

  void add_other(const RecordedCall& call) {
    const auto row = std::ranges::find(kVerbs, call.method, &VerbRow::name);
    ScriptEntry& entry = script_.emplace_back(
        entry_for(static_cast<Verb>(row - kVerbs.begin()), call.client, planned_at(call.start)));
    if (entry.verb == Verb::kSubscribe) add_subscribed_keys(entry);
    entry.start = 2 * call.start;
    entry.end = 2 * std::max(call.start, call.end);
  }

  CallScript finish() && {
    std::ranges::stable_sort(script_, {}, &ScriptEntry::start);
    // A client subscribes as soon as it has a new session.
    std::map<std::string, ScriptEntry*> subscribing;
    for (ScriptEntry& entry : script_) {
      ScriptEntry*& before = subscribing[entry.client];
      if (before != nullptr && std::exchange(entry.reconnects, false)) before->reconnects = true;
      before = entry.is(Verb::kSubscribe) ? &entry : nullptr;
    }
    for (const std::string& topic : topics_) {
      script_.push_back({.kind = ScriptEntry::Kind::kFinalRead, .steps = {{.key = topic}}});
    }
    return std::move(script_);
  }

 private:
  [[nodiscard]] PlannedCall planned_at(Position start) const {
    const auto call = std::ranges::lower_bound(plan_.calls, start, {}, &PlannedCall::at);
    return call != plan_.calls.end() && call->at == start ? *call : PlannedCall{};
  }

  /// A plan that was never made explicit leaves the methods to the history.
  void add_method(const Operation& first, CallVariant& variant) const {
    const RecordedCall* const call = call_with(first, history_);
    if (call == nullptr || variant.via != Via::kPlain) return;
    if (call->method == row_of(Verb::kList).name) variant.via = Via::kListing;
    if (call->method == row_of(Verb::kNotified).name) variant.via = Via::kSubscription;
    if (call->ttl_ms > 0) variant.via = first.is_delete ? Via::kShortExpiry : Via::kLongExpiry;
  }

  static ScriptEntry entry_for(Verb verb, const std::string& client, const PlannedCall& planned) {
    ScriptEntry entry{.verb = verb, .client = client};
    entry.faults = faults_chosen_by(planned.faults);
    entry.draws = planned.draws;
    entry.delays = planned.delays;
    entry.due_ms = planned.due_ms;
    entry.due_fault = planned.due_fault;
    return entry;
  }

  void add_steps(const CallGroup& group, const PlannedCall& planned, ScriptEntry& entry) const {
    for (const OperationIndex i : group) {
      const Operation& o = history_.operations[i];
      if (entry.verb != Verb::kReceive) {
        entry.steps.push_back({action_of(o), history_.topics[o.topic], {}, planned.value});
      } else if (o.message != kNothing || o.undecodable) {
        ++entry.messages;
      }
      entry.expects_nothing = o.is_conditional() && o.expected == kNothing;
    }
    entry.awaits_expiry = planned.variant.via == Via::kAwaitedExpiry;
  }

  /// The end of the last write that ended during the call, and that its answer shows to have come
  /// first: one that it read, or one with a lower slot. 0 if there is none.
  [[nodiscard]] Position last_cause_of(const CallGroup& group) const {
    const Operation& first = history_.operations[group.front()];
    const auto writes = [&](OperationIndex i) { return history_.operations[i].is_write(); };
    const bool is_read = std::ranges::none_of(group, writes);
    Position last = 0;
    const auto end = writes_.upper_bound(history_.operations[group.back()].end);
    for (auto other = writes_.upper_bound(first.start); other != end; ++other) {
      const Operation& write = *other->second;
      const auto shows = [&](OperationIndex i) {
        return history_.operations[i].message == write.message;
      };
      const bool lies_below =
          write.topic == first.topic && write.slot != kNoSlot && write.slot < first.slot;
      if (is_read ? std::ranges::any_of(group, shows) : lies_below) last = write.end;
    }
    return last;
  }

  void add_subscribed_keys(ScriptEntry& entry) const {
    for (std::size_t i = 0; i < std::min(topics_.size(), kSubscribedTopicsMax); ++i) {
      entry.steps.push_back({.key = topics_[i]});
    }
  }

  const Plan& plan_;
  const History& history_;
  const std::vector<std::string>& topics_;
  std::multimap<Position, const Operation*> writes_{};  // by their ends
  std::map<ClientId, std::uint32_t> sessions_{};        // the latest of each client
  CallScript script_{};
};

}  // namespace

CallScript script_of_run(const Plan& plan, const History& history,
                         const std::vector<std::string>& topics) {
  ScriptMaker maker(plan, history, topics);
  maker.add_operations();
  for (const RecordedCall& call : history.calls) {
    if (!has_operations(call)) maker.add_other(call);
  }
  return std::move(maker).finish();
}

void add_final_cut(const Plan& plan, std::vector<std::uint32_t> draws, CallScript& script) {
  const std::optional<FaultKind> kind = final_fault_of(faults_of(plan.faults));
  if (!kind) return;
  // A cut of a script first draws where it aims, and 0 aims at nothing.
  if (!draws.empty() && kind != FaultKind::kCorruption) draws.insert(draws.begin(), 0);
  script.insert(
      std::ranges::find(script, ScriptEntry::Kind::kFinalRead, &ScriptEntry::kind),
      {.kind = ScriptEntry::Kind::kFault, .faults = {{*kind}}, .draws = std::move(draws)});
}

}  // namespace causalcheck
