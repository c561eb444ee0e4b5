#include "harness/campaign/workload_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/timeline.h"
#include "harness/record/shaped_value.h"
#include "harness/takes_turns.h"

namespace causalcheck {
namespace {

/// The messages that `violation` names, and those that a read without a known answer may have met:
/// a value that was mangled or dropped has no name.
std::set<MessageId> messages_involved(const Violation& violation, const History& history) {
  std::set<MessageId> messages;
  const bool is_final = violation.reason == Reason::kMissingAtDrain;
  for (const OperationIndex i : violation.operations) {
    const Operation& named = history.operations[i];
    messages.insert(named.message);
    if (!is_final && (named.is_write() || named.message != kNothing)) continue;
    const auto is_of_key = [&](const Operation& o) {
      return o.is_write() && o.topic == named.topic;
    };
    Position replaced_before = 0;  // the start of the last write that was over by then
    for (const Operation& o : history.operations) {
      if (is_of_key(o) && final_outcome(o) == Outcome::kOk && (is_final || o.end < named.start)) {
        replaced_before = std::max(replaced_before, o.start);
      }
    }
    for (const Operation& o : history.operations) {
      if (is_of_key(o) && o.end > replaced_before && (is_final || o.start < named.end)) {
        messages.insert(o.message);
      }
    }
  }
  return messages;
}

std::string via_text(Via via) {
  switch (via) {
    case Via::kListing:
      return "is taken from a listing";
    case Via::kSubscription:
      return "is the last notification of a subscription that did not catch up";
    case Via::kLongExpiry:
      return "expires after an hour";
    case Via::kShortExpiry:
      return "is a put of a marker that expires after 2 ms";
    case Via::kAwaitedExpiry:
      return "is a put of a marker that expires after 2 ms, which the client waits out";
    case Via::kPlain:
      break;
  }
  return {};
}

/// How the run used optional methods: all of it if that is little, else in the calls of
/// `violation`, with the last reopening between them.
void add_methods(const Plan& plan, const History& history, const Violation& violation,
                 std::vector<std::string>& notes) {
  constexpr std::ptrdiff_t kListedMax = 10;
  const auto varies = [](const PlannedCall& call) { return call.variant != CallVariant{}; };
  const bool lists_all = std::ranges::count_if(plan.calls, varies) <= kListedMax;
  std::set<Position> named;
  for (const OperationIndex i : violation.operations) named.insert(history.operations[i].start);
  const auto reopens_between = [&](const PlannedCall& call) {
    return call.variant.before == Upkeep::kReopen && !named.empty() && *named.begin() < call.at &&
           call.at < *named.rbegin();
  };
  const auto reopening = std::find_if(plan.calls.rbegin(), plan.calls.rend(), reopens_between);
  if (reopening != plan.calls.rend()) named.insert(reopening->at);
  for (const PlannedCall& call : plan.calls) {
    if (!varies(call) || !(lists_all || named.contains(call.at))) continue;
    const auto o = std::ranges::find(history.operations, call.at, &Operation::start);
    if (o == history.operations.end()) continue;
    if (call.variant.before != Upkeep::kNone) {
      notes.push_back(
          fmt::format("the store is {} before {}",
                      call.variant.before == Upkeep::kReopen ? "reopened" : "maintained",
                      call_of(*o, history)));
    }
    if (call.variant.via != Via::kPlain) {
      notes.push_back(call_of(*o, history) + ' ' + via_text(call.variant.via));
    }
  }
  if (!lists_all) notes.emplace_back("plan.json lists the other calls that use optional methods");
  const auto is_final = [&](OperationIndex i) { return history.operations[i].is_drain(); };
  if (plan.workload.reopen_permille.value_or(0) > 0 &&
      (violation.reason == Reason::kMissingAtDrain ||
       std::ranges::any_of(violation.operations, is_final))) {
    notes.emplace_back("the store is reopened before the final read");
  }
}

/// Whether a store whose threads took turns crashed, hung, or failed a call without a fault.
bool may_be_caused_by_turns(const Plan& plan, const History& history) {
  const auto mode = plan.environment.find(kThreadsVariable);
  if (mode == plan.environment.end() || mode->second == kPlainThreads) return false;
  const auto is_error = [](const Operation& one) { return one.outcome == Outcome::kInfo; };
  return failure_in(history) != nullptr ||
         (history.faults.empty() && std::ranges::any_of(history.operations, is_error));
}

}  // namespace

std::vector<std::string> workload_notes(const Plan& plan, const History& history,
                                        const Report& report) {
  const std::vector<const Violation*> violations = by_cause(report);
  std::vector<std::string> notes;
  if (violations.empty()) return notes;
  const Violation& cause = *violations.front();
  const std::set<MessageId> involved = messages_involved(cause, history);
  for (const Operation& write : history.operations) {
    if (!write.is_write() || !involved.contains(write.message)) continue;
    const auto call = std::ranges::find(plan.calls, write.start, &PlannedCall::at);
    if (call == plan.calls.end() || call->value.is_ordinary()) continue;
    notes.push_back(fmt::format("the value of {} is {}", history.messages[write.message],
                                value_text(call->value)));
  }
  const bool is_gone =
      cause.reason == Reason::kMissingAtDrain || cause.reason == Reason::kReadNothing;
  const bool is_plain_store = (plan.converges || plan.topics_apart) &&
                              keeps_only_latest(history.declared) && history.faults.empty();
  add_methods(plan, history, cause, notes);
  if (may_be_caused_by_turns(plan, history)) {
    notes.push_back(fmt::format(
        "threads took turns on a virtual clock. That alone can cause a deadlock, abort or timeout "
        "in a store that limits a spin by counting, or reads the time from the processor or "
        "another process. To test without turns, fuzz with --env {}={}",
        kThreadsVariable, kPlainThreads));
  }
  if (is_gone && is_plain_store) {
    notes.emplace_back(
        plan.converges
            ? "if this store is a cache that may evict keys, declare keeps: \"cache\" in its "
              "adapter, or pass --keeps cache"
            : "if this store is a cache that may evict keys, pass --keeps cache, or in C++ set "
              "settings.keeps to Keeps::kCache");
  }
  const bool is_of_node = std::ranges::any_of(cause.operations, [&](OperationIndex i) {
    return history.operations[i].is_drain() && history.nodes.size() > 1;
  });
  if (cause.guarantee == Guarantee::kConvergence && plan.converges && is_of_node) {
    notes.emplace_back(
        "the nodes were read again and again, and still differed. If they need longer, declare "
        "lag_ms; if a node need not hold every write, as with shards or quorums without repair, "
        "declare replicas: \"partial\" in the adapter");
  } else if (cause.guarantee == Guarantee::kConvergence && plan.converges) {
    notes.emplace_back(
        "the reads were repeated, and still differed. If the store needs longer, declare lag_ms; "
        "if its clients need never agree, declare waived: [\"convergence\"]");
  }
  return notes;
}

std::string notes_section(const Plan& plan, const History& history, const Report& report) {
  const std::string lines = note_lines(workload_notes(plan, history, report));
  return lines.empty() ? lines : "\nnotes:\n" + lines;
}

std::string note_lines(const std::vector<std::string>& notes) {
  std::string lines;
  for (const std::string& note : notes) lines += "  " + note + '\n';
  return lines;
}

}  // namespace causalcheck
