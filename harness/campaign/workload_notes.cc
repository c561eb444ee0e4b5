#include "harness/campaign/workload_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checker/explain.h"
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
  const bool is_plain_store = plan.converges || plan.topics_apart;
  if (is_gone && is_plain_store && keeps_only_latest(history.declared)) {
    notes.emplace_back(
        plan.converges
            ? "if this store is a cache that may evict keys, declare keeps: \"cache\" in its "
              "adapter, or pass --keeps cache"
            : "if this store is a cache that may evict keys, pass --keeps cache, or in C++ set "
              "settings.keeps to Keeps::kCache");
  }
  if (cause.guarantee == Guarantee::kConvergence && plan.converges) {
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
