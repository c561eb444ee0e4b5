#include "harness/report/summary/workload_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/call_text.h"
#include "checker/explain/explain_calls.h"
#include "checker/explain/whole_run.h"
#include "checker/timeline.h"
#include "harness/run/record/shaped_value.h"
#include "harness/store/takes_turns.h"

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

/// Names the last reopening between the calls of `violation`, in a run too long to be shown whole.
void add_reopening(const History& history, const Violation& violation,
                   std::vector<std::string>& notes) {
  std::set<Position> named;
  for (const OperationIndex i : violation.operations) named.insert(history.operations[i].start);
  if (violation.reason == Reason::kMissingAtDrain) named.insert(kNever);
  if (named.empty() || !whole_run_text(history, {}).empty()) return;
  const auto reopening =
      std::find_if(history.calls.rbegin(), history.calls.rend(), [&](const auto& call) {
        return call.method == row_of(Verb::kReopen).name && *named.begin() <= call.start &&
               call.start < *named.rbegin();
      });
  if (reopening != history.calls.rend()) {
    notes.push_back("the store is reopened in between: " + describe(*reopening));
  }
}

/// The shape of the value of `write`, unless it is an ordinary one.
std::optional<ValueShape> unusual_shape_of(const Operation& write, const History& history) {
  const RecordedCall* const call = call_with(write, history);
  if (call == nullptr || call->steps.size() != 1 || !call->steps[0].value) return std::nullopt;
  const RecordedValue& value = *call->steps[0].value;
  const auto kind = std::ranges::find(kValueKindNames, value.shape);
  if (kind == kValueKindNames.end()) return std::nullopt;
  return ValueShape{static_cast<ValueKind>(kind - kValueKindNames.begin()),
                    static_cast<std::uint32_t>(value.bytes)};
}

/// Whether a store whose threads took turns crashed, hung, or failed a call without a fault.
bool may_be_caused_by_turns(const Plan& plan, const History& history) {
  const auto mode = plan.environment.find(kThreadsVariable);
  if (mode == plan.environment.end() || mode->second == kPlainThreads) return false;
  const auto is_error = [](const Operation& one) { return one.outcome == Outcome::kInfo; };
  return failure_in(history) != nullptr ||
         (history.faults.empty() && std::ranges::any_of(history.operations, is_error));
}

/// Says what the clients repeat in the last burst of `script`, if it has one.
void add_loops(const CallScript& script, std::vector<std::string>& notes) {
  constexpr std::size_t kCallsShownMax = 5;
  const auto is_repeated = [](const ScriptEntry& entry) { return entry.burst != 0; };
  std::map<std::string, std::vector<const ScriptEntry*>> loops;
  for (auto entry = std::find_if(script.rbegin(), script.rend(), is_repeated);
       entry != script.rend() && is_repeated(*entry); ++entry) {
    loops[entry->client].push_back(&*entry);
  }
  for (auto& [client, entries] : loops) {
    std::ranges::reverse(entries);
    std::string calls;
    for (std::size_t i = 0; i < std::min(entries.size(), kCallsShownMax); ++i) {
      calls += (i == 0 ? "" : ", ") + invocation_text(entries[i]->invocation);
    }
    if (entries.size() > kCallsShownMax)
      calls += fmt::format(" and {} more", entries.size() - kCallsShownMax);
    const auto closes = [](const ScriptEntry* one) { return one->invocation.closes_while_busy(); };
    if (entries.size() > kCallsShownMax &&
        std::any_of(entries.begin() + kCallsShownMax, entries.end(), closes)) {
      calls += ", one of which closes the store";
    }
    const std::uint32_t rounds = entries.front()->burst;
    notes.push_back(fmt::format("in a burst, {} calls {}{}", client, calls,
                                rounds == 1 ? "" : fmt::format(", {} times over", rounds)));
  }
}

}  // namespace

std::vector<std::string> workload_notes(const Plan& plan, const History& history,
                                        const Report& report) {
  const std::vector<const Violation*> violations = by_cause(report);
  std::vector<std::string> notes;
  add_loops(plan.script, notes);
  if (violations.empty()) return notes;
  const Violation& cause = *violations.front();
  const std::set<MessageId> involved = messages_involved(cause, history);
  for (const Operation& write : history.operations) {
    if (!write.is_write() || !involved.contains(write.message)) continue;
    if (const std::optional<ValueShape> shape = unusual_shape_of(write, history)) {
      notes.push_back(fmt::format("the value of {} is {}", history.messages[write.message],
                                  value_text(*shape)));
    }
  }
  const bool is_gone =
      cause.reason == Reason::kMissingAtDrain || cause.reason == Reason::kReadNothing;
  const bool is_plain_store = (plan.converges || plan.topics_apart) &&
                              keeps_only_latest(history.declared) && history.faults.empty();
  add_reopening(history, cause, notes);
  if (may_be_caused_by_turns(plan, history)) {
    notes.push_back(fmt::format(
        "threads took turns on a virtual clock. That alone can cause a deadlock, abort or timeout "
        "in a store that limits a spin by counting, or reads the time from the processor or "
        "another process. To test without turns, fuzz with --env {}={}",
        kThreadsVariable, kPlainThreads));
  }
  // Eviction needs no race, so the shrinker would have removed one.
  constexpr std::size_t kShrunkScriptMax = 10;
  const bool is_race =
      history.is_scripted && plan.script.size() <= kShrunkScriptMax &&
      std::ranges::any_of(plan.script, [](const auto& entry) { return entry.start != 0; });
  // Nor does it need a second key that a client has seen.
  const bool is_of_order = cause.guarantee == Guarantee::kMonotonicWrites ||
                           cause.guarantee == Guarantee::kWritesFollowReads;
  if (is_gone && is_plain_store && !is_race && !is_of_order) {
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
  } else if (cause.guarantee == Guarantee::kConvergence && plan.converges &&
             !is_of_api(plan.script)) {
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
