#include "harness/campaign/workload_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/timeline.h"
#include "harness/record/shaped_value.h"

namespace causalcheck {
namespace {

/// The messages that `violation` names. For an answer that nobody can decode: the last one that was
/// written to its topic by then.
std::set<MessageId> messages_involved(const Violation& violation, const History& history) {
  std::set<MessageId> messages;
  for (const OperationIndex i : violation.operations) {
    const Operation& named = history.operations[i];
    MessageId message = named.message;
    for (const Operation& o : history.operations) {
      if (named.undecodable && o.is_write() && o.topic == named.topic && o.start < named.end) {
        message = o.message;
      }
    }
    messages.insert(message);
  }
  return messages;
}

std::string stored_name(MessageId message, const History& history) {
  return message == kNothing ? "nothing" : history.messages[message];
}

std::string span_text(Position start, Position end) {
  return end == kNever ? fmt::format("[{}..]", start) : fmt::format("[{}..{}]", start, end);
}

/// "A put(t0, A1) -> ok, revision 3"
std::string key_call_text(const Operation& o, const History& history) {
  std::string call = o.is_drain() ? "final" : history.clients[o.client];
  call += !o.is_write() ? " get(" : o.is_delete ? " delete(" : " put(";
  call += history.topics[o.topic];
  if (o.is_write() && !o.is_delete) call += ", " + stored_name(o.message, history);
  call += ')';
  if (o.is_drain() && o.node != 0) call += " at " + history.nodes[o.node - 1];
  if (o.is_conditional()) call += " if it holds " + stored_name(o.expected, history);
  if (o.transaction != 0) call += fmt::format(" in transaction {}", o.transaction);
  if (o.undecodable) return call + " -> a value that nobody wrote";
  if (final_outcome(o) == Outcome::kFail) return call + " -> refused";
  if (final_outcome(o) == Outcome::kInfo) return call + " -> unknown";
  call += " -> " + (o.is_write() ? "ok" : stored_name(o.is_delete ? kNothing : o.message, history));
  return o.slot == kNoSlot ? call : fmt::format("{}, revision {}", call, o.slot);
}

/// Every call of a short run on a key-value store, with overlaps, reconnects and faults.
void add_whole_run(const History& history, std::vector<std::string>& notes) {
  constexpr std::ptrdiff_t kCallsShownMax = 10;
  const auto is_call = [](const Operation& o) { return !o.is_drain(); };
  if (std::ranges::count_if(history.operations, is_call) > kCallsShownMax) return;
  std::multimap<Position, std::string> lines;
  std::map<ClientId, std::uint32_t> sessions;
  std::set<TopicId> used;
  Position open_until = 0;
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    if (o.is_drain()) {
      if (used.contains(o.topic)) lines.emplace(o.start, key_call_text(o, history));
      continue;
    }
    used.insert(o.topic);
    std::uint32_t& session = sessions.try_emplace(o.client, o.session).first->second;
    if (std::exchange(session, o.session) != o.session) {
      lines.emplace(o.start, history.clients[o.client] + " reconnects");
    }
    const bool overlaps = o.start < open_until && o.transaction == 0;
    lines.emplace(o.start,
                  fmt::format("{} {}{}", key_call_text(o, history), span_text(o.start, o.end),
                              overlaps ? ", while an earlier call is open" : ""));
    open_until = std::max(open_until, o.end);
  }
  for (const FaultWindow& fault : history.faults) {
    lines.emplace(fault.start,
                  fmt::format("fault: {}{}{} {}", fault.kind, fault.target.empty() ? "" : " of ",
                              fault.target, span_text(fault.start, fault.end)));
  }
  notes.emplace_back("the whole run:");
  for (const auto& [at, line] : lines) notes.push_back("  " + line);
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
  const bool is_plain_store =
      (plan.converges || plan.topics_apart) && keeps_only_latest(history.declared);
  if (is_plain_store) add_whole_run(history, notes);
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

std::string note_lines(const std::vector<std::string>& notes) {
  std::string lines;
  for (const std::string& note : notes) lines += "  " + note + '\n';
  return lines;
}

}  // namespace causalcheck
