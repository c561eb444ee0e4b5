#include "checker/judge/isolation_levels.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

/// The edges of `steps` between operations of the History. Empty when one is of another kind.
std::vector<TransactionEdge> edges_of(const std::vector<keys::Step>& steps, const KeyedView& view) {
  const keys::KeyedHistory& keyed = view.keyed;
  std::vector<TransactionEdge> edges;
  for (const keys::Step& step : steps) {
    if (step.from == keys::kInitialState || step.to == keys::kInitialState) return {};
    TransactionEdge edge{.from = step.write, .to = step.read, .assumed = step.assumed};
    switch (step.why) {
      case keys::Link::kReadFrom:
        edge.kind = DependencyKind::kWriteRead;
        break;
      case keys::Link::kWriteWrite:
        edge.kind = DependencyKind::kWriteWrite;
        break;
      case keys::Link::kReadWrite:
        edge.kind = DependencyKind::kReadWrite;
        std::swap(edge.from, edge.to);
        break;
      case keys::Link::kSession:
      case keys::Link::kRealTime:
        edge.kind =
            step.why == keys::Link::kSession ? DependencyKind::kSession : DependencyKind::kRealTime;
        edge.from = keyed.transaction_begin[step.from + 1] - 1;
        edge.to = keyed.transaction_begin[step.to];
        break;
      default:
        return {};
    }
    edge.from = view.original(edge.from);
    edge.to = view.original(edge.to);
    edges.push_back(edge);
  }
  return edges;
}

}  // namespace

std::uint64_t contended_transactions(const keys::KeyedHistory& keyed) {
  std::vector<keys::TransactionIndex> order(keyed.transaction_count());
  std::iota(order.begin(), order.end(), 0U);
  std::ranges::sort(order, {}, [&](keys::TransactionIndex t) { return keyed.called[t]; });
  // By key: until when a committed transaction that was called earlier writes it, or reads it
  // beside other steps.
  std::vector<Position> written_until(keyed.key_count(), 0);
  std::vector<Position> read_until(keyed.key_count(), 0);
  std::uint64_t count = 0;
  for (const keys::TransactionIndex t : order) {
    if (keyed.outcomes[t] != Outcome::kOk) continue;
    const auto begin = keyed.operations.begin() + keyed.transaction_begin[t];
    const auto end = keyed.operations.begin() + keyed.transaction_begin[t + 1];
    if (end - begin == 1 && begin->is_read()) continue;
    const bool meets_another = std::any_of(begin, end, [&](const keys::KeyedOperation& o) {
      return (o.is_read() ? written_until : read_until)[o.key] > keyed.called[t];
    });
    if (meets_another) ++count;
    for (auto o = begin; o != end; ++o) {
      Position& until = (o->is_read() ? read_until : written_until)[o->key];
      until = std::max(until, keyed.ended[t]);
    }
  }
  return count;
}

std::optional<Violation> dependency_cycle(const keys::Finding& finding, const KeyedView& view) {
  Violation violation;
  violation.reason = Reason::kDependencyCycle;
  violation.contradiction = true;
  violation.anomaly = to_string(finding.anomaly);
  violation.cycle = edges_of(finding.steps, view);
  violation.other_cycle = edges_of(finding.otherwise, view);
  if (violation.cycle.empty() && finding.anomaly != keys::Anomaly::kNoVersionOrder &&
      finding.anomaly != keys::Anomaly::kWriteSkew) {
    return std::nullopt;
  }
  std::vector<keys::TransactionIndex> shown;
  for (const auto* steps : {&finding.steps, &finding.otherwise}) {
    for (const keys::Step& step : *steps) {
      if (step.from == keys::kInitialState || std::ranges::contains(shown, step.from)) {
        continue;
      }
      shown.push_back(step.from);
      const auto& begin = view.keyed.transaction_begin;
      for (OperationIndex at = begin[step.from]; at < begin[step.from + 1]; ++at) {
        violation.operations.push_back(view.original(at));
      }
    }
  }
  return violation;
}

}  // namespace causalcheck
