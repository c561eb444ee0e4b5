#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "adapters/protocols/sites/site_writes.h"
#include "harness/run/record/hold_events.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// That a write waits at a site where something it depends on is missing, or waits no more.
struct SiteHold {
  HoldEvent::Kind kind = HoldEvent::Kind::kHeld;
  SiteId site = 0;
  WriteId write = 0;
  /// kHeld: what is missing. kReleased: what came last; none when a newer write took its place.
  std::optional<WriteId> other{};
  /// kHeld: what the site shows of the missing one's key.
  std::optional<WriteId> there{};
  Time since{};
  Time when{};
};

/// What waits at the sites of a store, and what has waited.
class SiteHolds {
 public:
  /// `write` has come to `site`, and `missing` has not; of its key `there` is shown. Nothing new
  /// when it waits already.
  void hold(SiteId site, WriteId write, WriteId missing, std::optional<WriteId> there, Time now);
  /// It shows, or is given up. Nothing when it did not wait.
  void release(SiteId site, WriteId write, std::optional<WriteId> by, Time now);

  /// What happened since the last call, in order.
  [[nodiscard]] std::vector<SiteHold> take() { return std::exchange(notes_, {}); }
  [[nodiscard]] std::vector<SiteHold> waiting() const;
  [[nodiscard]] HoldMetrics metrics(Time now) const;

 private:
  std::map<std::pair<SiteId, WriteId>, SiteHold> waiting_{};
  std::vector<std::size_t> depths_{};  // by site
  std::vector<SiteHold> notes_{};
  HoldMetrics metrics_{};
};

}  // namespace causalcheck
