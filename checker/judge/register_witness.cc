#include "checker/judge/register_witness.h"

#include <algorithm>
#include <optional>

#include "checker/judge/keyed_view.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

constexpr std::size_t kBlamedTriedMax = 16;
constexpr std::size_t kNeighboursMax = 8;

/// The latest source of a read, and the position by which every source had taken effect for good.
struct ReadSources {
  OperationIndex write = kNoOperation;
  Position over = 0;
};

/// None where some source may take effect at any time, or the value has no source.
std::optional<ReadSources> sources_of_read(const History& history, const Operation& read) {
  ReadSources sources;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (!o.is_write() || o.topic != read.topic || keyed_value(o) != keyed_value(read)) continue;
    if (final_outcome(o) == Outcome::kFail || o.start > read.end) continue;
    if (final_outcome(o) == Outcome::kInfo || history.declared.retries == Retries::kAtLeastOnce) {
      return std::nullopt;
    }
    if (o.end > sources.over) sources = {i, o.end};
  }
  if (sources.write == kNoOperation && keyed_value(read) != keys::kNoValue) return std::nullopt;
  return sources;
}

std::optional<Violation> as_stale_read(const History& history, OperationIndex index) {
  const Operation& read = history.operations[index];
  if (read.is_write() || final_outcome(read) != Outcome::kOk) return std::nullopt;
  const std::optional<ReadSources> sources = sources_of_read(history, read);
  if (!sources) return std::nullopt;
  OperationIndex newer = kNoOperation;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_drain() || o.topic != read.topic || final_outcome(o) != Outcome::kOk) continue;
    if (o.start <= sources->over || o.end >= read.start) continue;
    if (keyed_value(o) == keyed_value(read)) continue;
    // A write makes the plainer proof.
    if (newer == kNoOperation || o.is_write()) newer = i;
    if (o.is_write()) break;
  }
  if (newer == kNoOperation) return std::nullopt;
  Violation violation;
  violation.reason = Reason::kStaleRead;
  violation.operations = {sources->write, newer, index};
  std::erase(violation.operations, kNoOperation);
  return violation;
}

/// The operations on the topic of `index` that were called last before it ended.
std::vector<OperationIndex> neighbours_of(const History& history, OperationIndex index) {
  const Operation& blamed = history.operations[index];
  std::vector<OperationIndex> near;
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    const Outcome outcome = final_outcome(o);
    const bool counts = outcome == Outcome::kOk || (o.is_write() && outcome == Outcome::kInfo);
    if (counts && !o.is_drain() && o.topic == blamed.topic && o.start < blamed.end) {
      near.push_back(i);
    }
  }
  if (near.size() > kNeighboursMax) near.erase(near.begin(), near.end() - kNeighboursMax);
  return near;
}

}  // namespace

Violation register_violation(const History& history, std::vector<OperationIndex> blamed) {
  for (std::size_t at = 0; at < std::min(blamed.size(), kBlamedTriedMax); ++at) {
    if (auto stale = as_stale_read(history, blamed[blamed.size() - 1 - at])) return *stale;
  }
  // The one that ended last is named as the one that cannot be explained.
  const OperationIndex last = std::ranges::max(blamed, {}, [&](OperationIndex i) {
    const Operation& o = history.operations[i];
    return final_outcome(o) == Outcome::kOk ? o.end : o.start;
  });
  if (blamed.size() == 1) blamed = neighbours_of(history, last);
  std::ranges::sort(blamed, {},
                    [&](OperationIndex i) { return std::pair(history.operations[i].start, i); });
  blamed.erase(std::unique(blamed.begin(), blamed.end()), blamed.end());
  std::erase(blamed, last);
  blamed.push_back(last);
  Violation violation;
  violation.reason = Reason::kNotLinearizable;
  violation.operations = std::move(blamed);
  return violation;
}

}  // namespace causalcheck
