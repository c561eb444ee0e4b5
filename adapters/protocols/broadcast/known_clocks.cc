#include "adapters/protocols/broadcast/known_clocks.h"

#include <numeric>

namespace causalcheck {

void KnownClocks::learn(ProcessId process, std::span<const std::uint32_t> clock) {
  const std::uint64_t deliveries = std::accumulate(clock.begin(), clock.end(), std::uint64_t{0});
  keep_later(process, std::make_shared<const Row>(Row{deliveries, {clock.begin(), clock.end()}}));
}

void KnownClocks::learn(const KnownClocks& other) {
  for (std::size_t process = 0; process < other.rows_.size(); ++process) {
    if (other.rows_[process] != nullptr) keep_later(process, other.rows_[process]);
  }
}

void KnownClocks::keep_later(std::size_t process, const std::shared_ptr<const Row>& row) {
  if (rows_.size() <= process) rows_.resize(process + 1);
  std::shared_ptr<const Row>& known = rows_[process];
  if (known == nullptr || known->deliveries < row->deliveries) known = row;
}

std::uint32_t KnownClocks::delivered(ProcessId process, ProcessId sender) const {
  if (process >= rows_.size() || rows_[process] == nullptr) return 0;
  const std::vector<std::uint32_t>& clock = rows_[process]->clock;
  return sender < clock.size() ? clock[sender] : 0;
}

KnownClocks KnownClocks::only(ProcessId process) const {
  KnownClocks one;
  if (process < rows_.size() && rows_[process] != nullptr) one.keep_later(process, rows_[process]);
  return one;
}

}  // namespace causalcheck
