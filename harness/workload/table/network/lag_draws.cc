#include "harness/workload/table/network/lag_draws.h"

#include <algorithm>

#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {

std::optional<LagDraws::Relay> LagDraws::next_relay() const {
  const auto is_at = [this](std::size_t place, std::uint32_t node) {
    return place < calls_.size() && home_of(*calls_[place]) == node;
  };
  for (std::size_t write = 0; write + 1 < calls_.size(); ++write) {
    const std::uint32_t first = home_of(*calls_[write]);
    const std::uint32_t second = home_of(*calls_[write + 1]);
    if (!calls_[write]->writes() || calls_[write + 1]->writes() || first == second) continue;
    std::size_t read = write + 1;
    while (is_at(read, second)) ++read;
    if (read == calls_.size() || !calls_[read - 1]->writes() || is_at(read, first)) continue;
    std::size_t end = read;
    while (is_at(end, home_of(*calls_[read])) && !calls_[end]->writes()) ++end;
    if (end > read) return Relay{write, end};
  }
  return std::nullopt;
}

bool LagDraws::can_overtake() const {
  return (has(FaultKind::kDelay) || has(FaultKind::kPartition)) && next_relay();
}

std::uint32_t LagDraws::time_to_catch_up() {
  return 1 + spend(2 * std::max(pace_.failover_ms, pace_.shortest_timer_ms));
}

void LagDraws::add_overtakings() {
  const bool awaits_timers = draws_.one_in(4);
  hurries_ = false;
  overlaps_of_eight_ = 0;
  calls_per_long_wait_ = kCallsOfAShortRunMax;
  while (const std::optional<Relay> relay = next_relay()) {
    add_calls(relay->write);
    const NodeMask first = bit_of(home_of(*calls_[0]));
    NetworkChange cut{FaultKind::kPartition, first, all_but(first | bit_of(home_of(*calls_[1])))};
    if (has(FaultKind::kDelay)) {
      cut.fault = FaultKind::kDelay;
      cut.ms = kUntilHealedMs;
    }
    add_change(cut, false);
    for (std::size_t place = relay->write; place < relay->end; ++place) {
      const bool waits = awaits_timers && calls_.front()->writes();
      add_calls(1);
      if (waits) gap_ = time_to_catch_up();
    }
    add_change({}, false);
    gap_ = time_to_catch_up();
  }
  add_calls(calls_.size());
}

}  // namespace causalcheck
