// The faults that an explanation names: faults_at_work of checker/explain.h.
#include <algorithm>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/whole_run.h"
#include "checker/judge/fault_overlap.h"
#include "checker/told.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

/// "B published B1 [3..6]"
std::string in_short(const Operation& o, const History& history) {
  if (is_of_key_value_store(history)) return call_of(o, history);
  return told::client(o.client, history) +
         (o.is_write() ? " published " + told::message_of(o, history)
                       : " read " + told::topic_name(o.topic, history)) +
         ' ' + told::span(o.start, o.end);
}

/// Whether `fault` may have cost a backend `write`, which it had acknowledged.
bool may_lose(const FaultWindow& fault, const Operation& write) {
  return fault.start > write.end &&
         (fault.kind == "crash" || fault.kind == "power-loss" || fault.kind == "partition" ||
          fault.kind == "pause" || fault.kind == "shutdown");
}

/// The faults that say what they did and began before `v` showed. Damage to files may show long
/// after it was done.
std::vector<std::string> described_faults(const Violation& v, const History& history) {
  const bool shows_at_end = v.reason == Reason::kStoreFailed || v.reason == Reason::kMissingAtDrain;
  Position shown = shows_at_end ? kNever : 0;
  for (const OperationIndex i : v.operations) shown = std::max(shown, history.operations[i].end);
  std::vector<std::string> lines;
  for (const FaultWindow& fault : history.faults) {
    if (fault.detail.empty() || fault.is_failure || fault.start > shown) continue;
    lines.push_back(visible(fault.kind) + (fault.target.empty() ? "" : " of ") +
                    visible(fault.target) + ' ' + told::span(fault.start, fault.end) + ": " +
                    visible(fault.detail));
  }
  return lines;
}

}  // namespace

std::vector<std::string> faults_at_work(const Violation& v,
                                        const std::vector<OperationIndex>& evidence,
                                        const History& history) {
  std::vector<std::string> lines;
  const bool lost = v.reason == Reason::kMissingAtDrain || v.reason == Reason::kReplacedAtDrain;
  for (const FaultWindow& fault : history.faults) {
    if (!fault.detail.empty()) continue;  // see described_faults
    std::vector<OperationIndex> struck = struck_by(fault, evidence, history);
    const char* when = " while ";
    if (struck.empty()) {
      if (!lost || !may_lose(fault, history.operations[v.operations[0]])) continue;
      struck = {v.operations[0]};
      when = " after ";
    }
    std::string line = visible(fault.kind);
    if (!fault.target.empty()) line += " of " + visible(fault.target);
    line += ' ' + told::span(fault.start, fault.end) + when;
    for (const OperationIndex index : struck) {
      if (index != struck.front()) line += ", ";
      line += in_short(history.operations[index], history);
    }
    lines.push_back(std::move(line));
  }
  for (std::string& line : described_faults(v, history)) lines.push_back(std::move(line));
  return lines;
}

}  // namespace causalcheck
