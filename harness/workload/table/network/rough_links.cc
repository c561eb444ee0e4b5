#include "harness/workload/table/network/rough_links.h"

#include <algorithm>

namespace causalcheck {

RoughLinks::RoughLinks(ShapeDraws& draws, const ApiMenu& menu, FaultSet allowed)
    : draws_(draws),
      nodes_(menu.offer.network->nodes),
      timeout_ms_(std::max(
          {40U, menu.network.failover_ms, std::min(2 * menu.network.shortest_timer_ms, 200U)})),
      spread_ms_(std::max(3U, timeout_ms_ / draws.one_of<4>({3, 6, 15, 50}))) {
  const auto weigh = [&](FaultKind kind, std::uint32_t weight) {
    if (allowed.contains(kind)) kinds_.insert(kinds_.end(), weight, kind);
  };
  weigh(FaultKind::kDelay, 2);
  weigh(FaultKind::kReorder, 4);
  weigh(FaultKind::kLoss, draws.one_of<4>({0, 1, 3, 6}));
  weigh(FaultKind::kDuplicate, draws.below(3));
}

void RoughLinks::note(const NetworkChange& change) {
  if (change == NetworkChange{}) std::ranges::fill(faulty_, 0);
  if (!change.fault || change.from == kAllNodes) return;
  for (std::uint32_t node = 0; node < nodes_; ++node) {
    if ((change.from >> node & 1U) != 0) faulty_[node] |= change.to;
    if ((change.to >> node & 1U) != 0 && change.both_ways) faulty_[node] |= change.from;
  }
}

NetworkChange RoughLinks::draw_change(std::uint32_t from) {
  using enum FaultKind;
  const FaultKind kind = draws_.pick(kinds_);
  const NodeMask one = 1U << ((from + 1 + draws_.below(nodes_ - 1)) % nodes_);
  NetworkChange change{kind, 1U << from,
                       (one | draws_.below(1U << nodes_)) & ~(faulty_[from] | 1U << from)};
  const bool is_straggler = kind == kDuplicate || (kind == kReorder && draws_.one_in(3));
  if (kind == kLoss || is_straggler) change.count = draws_.between(1, 3);
  if (kind != kLoss)
    change.ms =
        static_cast<std::int32_t>(draws_.between(1, is_straggler ? 3 * timeout_ms_ : spread_ms_));
  return change;
}

std::uint32_t RoughLinks::add_changes(std::uint32_t wait_ms, CallScript& script) {
  constexpr std::size_t kEntriesMax = 500;
  const std::uint32_t pause_max = 2 + std::max(2 * spread_ms_, wait_ms) * 3 / nodes_;
  std::uint32_t pause = 0;
  while (!kinds_.empty() && script.size() < kEntriesMax) {
    pause = std::min(wait_ms, pause + draws_.below(pause_max));
    if (const NetworkChange change = draw_change(draws_.below(nodes_)); change.to != 0) {
      script.push_back(
          {.kind = ScriptEntry::Kind::kNetwork, .change = change, .timing = {.after_ms = pause}});
      wait_ms -= pause;
      pause = 0;
    }
    if (pause == wait_ms && (wait_ms == 0 || draws_.one_in(8))) break;
  }
  return wait_ms;
}

}  // namespace causalcheck
