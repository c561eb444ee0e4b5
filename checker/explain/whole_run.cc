#include "checker/explain/whole_run.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/explain_calls.h"
#include "checker/timeline.h"
#include "checker/told.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kCallsShownMax = 10;

// The steps of a transaction, and the reads of one request, are one call.
bool is_short(const History& history) {
  std::set<Position> alone;
  std::set<std::uint32_t> transactions;
  for (const Operation& o : history.operations) {
    if (o.is_drain()) continue;
    if (o.transaction == 0) alone.insert(o.start);
    if (o.transaction != 0) transactions.insert(o.transaction);
    if (alone.size() + transactions.size() > kCallsShownMax) return false;
  }
  return true;
}

/// ", overlapping A and B": the clients of the other calls that were open at some time of `o`.
std::string overlaps_text(const Operation& o, const History& history) {
  std::set<ClientId> others;
  for (const Operation& other : history.operations) {
    const bool is_same_call =
        other.client == o.client &&
        (other.start == o.start || (o.transaction != 0 && other.transaction == o.transaction));
    if (!other.is_drain() && !is_same_call && other.start < o.end && o.start < other.end) {
      others.insert(other.client);
    }
  }
  std::string text;
  for (const ClientId id : others) {
    const char* const separator = id == *others.begin()    ? ", overlapping "
                                  : id == *others.rbegin() ? " and "
                                                           : ", ";
    text += separator + told::client(id, history);
  }
  return text;
}

}  // namespace

bool is_of_key_value_store(const History& history) {
  const Declaration& declared = history.declared;
  return keeps_only_latest(declared) &&
         (declared.keeps != Keeps::kUndeclared || history.payloads_checked);
}

std::string whole_run_text(const History& history, const std::vector<OperationIndex>& involved) {
  if (!is_of_key_value_store(history) || !is_short(history)) return {};
  std::multimap<Position, std::string> lines;
  std::map<ClientId, std::uint32_t> sessions;
  std::set<TopicId> written;
  for (const Operation& o : history.operations) {
    if (o.is_write()) written.insert(o.topic);
  }
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    const bool is_involved = std::ranges::contains(involved, i);
    const bool finds_nothing = o.message == kNothing && o.outcome == Outcome::kOk;
    if (!is_involved && finds_nothing && !history.is_scripted && !written.contains(o.topic))
      continue;
    std::string line = (is_involved ? "  * " : "    ") + describe(o, history);
    if (!o.is_drain()) {
      std::uint32_t& session = sessions.try_emplace(o.client, o.session).first->second;
      if (std::exchange(session, o.session) != o.session) {
        lines.emplace(o.start, "    " + told::client(o.client, history) + " reconnects");
      }
      line += overlaps_text(o, history);
    }
    lines.emplace(o.start, std::move(line));
  }
  for (const RecordedCall& call : history.calls) {
    if (has_operations(call)) continue;
    lines.emplace(call.start, (call.is_unexplained ? "  * " : "    ") + describe(call));
  }
  for (const FaultWindow& fault : history.faults) {
    lines.emplace(fault.start, "    fault: " + visible(fault.kind) +
                                   (fault.target.empty() ? "" : " of " + visible(fault.target)) +
                                   " [" + std::to_string(fault.start) + ".." +
                                   (fault.end == kNever ? "" : std::to_string(fault.end)) + ']');
  }
  std::string text = "  the whole run (* shows the violation):\n";
  for (const auto& [at, line] : lines) text += line + '\n';
  return text;
}

}  // namespace causalcheck
