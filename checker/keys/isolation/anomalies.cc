#include "checker/keys/isolation/anomalies.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace causalcheck::keys {
namespace {

/// A cycle with exactly one rw edge in the graph of snapshot isolation, if one is found soon.
/// `without` is that graph without rw edges, and has no cycle.
std::optional<DependencyGraph::Cycle> find_single_rw_cycle(const DependencyGraph& graph,
                                                           const DependencyGraph& without) {
  constexpr std::uint32_t kNone = DependencyGraph::kNone;
  std::size_t steps_left = 1'000'000 + 10 * graph.edges().size();
  std::vector<DependencyGraph::Node> order;
  if (without.sort(order)) return std::nullopt;
  std::vector<std::uint32_t> place(order.size());
  for (std::uint32_t at = 0; at < order.size(); ++at) place[order[at]] = at;
  const auto is_rw = [&](const DependencyGraph::Edge& edge) {
    return edge.why == Link::kReadWrite && graph.transaction_of(edge.to) != kNone;
  };
  std::vector<std::uint32_t> leads_on(order.size(), kNone);
  std::vector<DependencyGraph::Node> reached;
  for (const DependencyGraph::Edge& rw : graph.edges()) {
    if (!is_rw(rw)) continue;
    for (const DependencyGraph::Node node : reached) leads_on[node] = kNone;
    reached = {rw.from};
    for (std::size_t next = 0; next < reached.size() && leads_on[rw.to] == kNone; ++next) {
      for (auto at = graph.first_edge_to(reached[next]); at != kNone; at = graph.edges()[at].next) {
        if (--steps_left == 0) return std::nullopt;
        const DependencyGraph::Edge& edge = graph.edges()[at];
        if (is_rw(edge) || leads_on[edge.from] != kNone || place[edge.from] < place[rw.to])
          continue;
        leads_on[edge.from] = at;
        reached.push_back(edge.from);
      }
    }
    if (leads_on[rw.to] == kNone) continue;
    DependencyGraph::Cycle cycle{rw};
    while (cycle.back().to != rw.from) cycle.push_back(graph.edges()[leads_on[cycle.back().to]]);
    return cycle;
  }
  return std::nullopt;
}

/// That nothing comes between a version and the write of a transaction that read it is a promise of
/// these levels, and no fact. A cycle that rests on it shows no dirty write or read, as G0 and G1c
/// would: it shows that the transaction missed the other write.
Finding name_what_was_observed(const VersionChains& chains, Finding finding) {
  for (Step& step : finding.steps) {
    const OperationIndex read = chains.read_behind(step);
    if (read == kNoOperation) continue;
    const OperationIndex own_write = step.write;
    step = {step.from, step.to, Link::kReadWrite, read, step.read};
    const bool overwrites_it = std::ranges::any_of(finding.steps, [&](const Step& other) {
      return other.why == Link::kWriteWrite && other.write == step.write && other.read == own_write;
    });
    finding.anomaly = overwrites_it ? Anomaly::kLostUpdate : Anomaly::kGSingle;
    break;
  }
  return finding;
}

/// A reader that saw one write of a transaction, and seems to have missed another.
Finding blame_the_writer(const VersionChains& chains, Finding finding) {
  const bool has_read = std::ranges::count(finding.steps, Link::kReadFrom, &Step::why) == 1;
  if (finding.steps.size() != 2 || !has_read) return finding;
  for (const Step& step : finding.steps) {
    if (std::optional<Finding> lost = chains.lost_update_behind(step)) return *std::move(lost);
  }
  return finding;
}

std::optional<Finding> cycle_in(const VersionChains& chains, const GraphShape& shape) {
  const DependencyGraph graph = chains.graph(shape);
  std::optional<DependencyGraph::Cycle> cycle = graph.find_cycle();
  if (!cycle) return std::nullopt;
  Finding finding = named_cycle(graph.steps_of(*cycle));
  if (!shape.read_write) return name_what_was_observed(chains, std::move(finding));
  if (!shape.atomic && finding.anomaly != Anomaly::kGSingle) {
    cycle = find_single_rw_cycle(graph, chains.graph({false, shape.ordered, true, false}));
    if (cycle) return named_cycle(graph.steps_of(*cycle));
  }
  return finding;
}

}  // namespace

std::string_view to_string(Anomaly anomaly) {
  constexpr std::array<std::string_view, 14> kNames{"",
                                                    "G0",
                                                    "G1a",
                                                    "G1b",
                                                    "G1c",
                                                    "internal",
                                                    "duplicate-elements",
                                                    "incompatible-order",
                                                    "lost-update",
                                                    "G-single",
                                                    "long-fork",
                                                    "G-nonadjacent",
                                                    "write-skew",
                                                    "no-version-order"};
  return kNames[static_cast<std::size_t>(anomaly)];
}

Finding named_cycle(std::vector<Step> steps) {
  std::size_t read_writes = 0;
  std::size_t write_reads = 0;
  bool adjacent = false;
  for (std::size_t at = 0; at < steps.size(); ++at) {
    if (steps[at].why == Link::kReadFrom) ++write_reads;
    if (steps[at].why != Link::kReadWrite) continue;
    ++read_writes;
    adjacent = adjacent || steps[(at + 1) % steps.size()].why == Link::kReadWrite;
  }
  Anomaly anomaly = Anomaly::kGNonadjacent;
  if (read_writes == 0) {
    anomaly = write_reads == 0 ? Anomaly::kG0 : Anomaly::kG1c;
  } else if (read_writes == 1) {
    anomaly = Anomaly::kGSingle;
  } else if (adjacent) {
    anomaly = Anomaly::kWriteSkew;
  } else if (steps.size() == 4 && write_reads == 2) {
    anomaly = Anomaly::kLongFork;
  }
  return {Reason::kCycle, {}, std::move(steps), {}, anomaly};
}

std::optional<Finding> find_certain_anomaly(const VersionChains& chains, const GraphShape& shape) {
  if (!chains.lost_update() && !chains.graph(shape).find_cycle()) return std::nullopt;
  for (const bool atomic : {false, true}) {
    for (const Ordered ordered : {Ordered::kNot, Ordered::kBySession, Ordered::kByRealTime}) {
      if (ordered > shape.ordered) break;
      if (!atomic) {
        if (auto g0 = cycle_in(chains, {true, ordered, false, false})) return g0;
        if (auto g1c = cycle_in(chains, {true, ordered, true, false})) return g1c;
        if (chains.lost_update()) return chains.lost_update();
      }
      if (auto finding = cycle_in(chains, {atomic, ordered})) {
        return blame_the_writer(chains, *std::move(finding));
      }
    }
  }
  return std::nullopt;
}

}  // namespace causalcheck::keys
