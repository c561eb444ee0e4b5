#include "adapters/protocols/sites/site_holds.h"

#include <algorithm>

namespace causalcheck {

void SiteHolds::hold(SiteId site, WriteId write, WriteId missing, std::optional<WriteId> there,
                     Time now) {
  const SiteHold held{HoldEvent::Kind::kHeld, site, write, missing, there, now, now};
  if (!waiting_.emplace(std::pair(site, write), held).second) return;
  notes_.push_back(held);
  if (depths_.size() <= site) depths_.resize(site + std::size_t{1}, 0);
  ++metrics_.held;
  metrics_.depth_max = std::max(metrics_.depth_max, ++depths_[site]);
}

void SiteHolds::release(SiteId site, WriteId write, std::optional<WriteId> by, Time now) {
  const auto held = waiting_.find({site, write});
  if (held == waiting_.end()) return;
  const Time since = held->second.since;
  notes_.push_back({HoldEvent::Kind::kReleased, site, write, by, {}, since, now});
  waiting_.erase(held);
  --depths_[site];
  metrics_.age_max = std::max(metrics_.age_max, now - since);
  if (!by) ++metrics_.given_up;
}

std::vector<SiteHold> SiteHolds::waiting() const {
  std::vector<SiteHold> all;
  for (const auto& [where, held] : waiting_) all.push_back(held);
  return all;
}

HoldMetrics SiteHolds::metrics(Time now) const {
  HoldMetrics metrics = metrics_;
  for (const auto& [where, held] : waiting_) {
    metrics.age_max = std::max(metrics.age_max, now - held.since);
  }
  return metrics;
}

}  // namespace causalcheck
