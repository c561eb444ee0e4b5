#include "checker/judge/fault_overlap.h"

#include <algorithm>
#include <iterator>

namespace causalcheck {

std::optional<ClientId> client_concerned(const FaultWindow& window, const History& history) {
  const auto target = std::find(history.clients.begin(), history.clients.end(), window.target);
  if (target == history.clients.end()) return std::nullopt;
  return static_cast<ClientId>(target - history.clients.begin());
}

bool overlaps(const FaultWindow& window, std::optional<ClientId> client,
              const Operation& operation) {
  if (operation.is_drain() || (client && operation.client != *client)) return false;
  return window.start <= operation.end && operation.start <= window.end;
}

std::vector<OperationIndex> struck_by(const FaultWindow& window,
                                      const std::vector<OperationIndex>& operations,
                                      const History& history) {
  const std::optional<ClientId> client = client_concerned(window, history);
  std::vector<OperationIndex> struck;
  std::copy_if(operations.begin(), operations.end(), std::back_inserter(struck),
               [&](OperationIndex index) {
                 const Operation& operation = history.operations[index];
                 return overlaps(window, client, operation) &&
                        (window.call == 0 || window.call == operation.start);
               });
  return struck;
}

std::string_view outage_before(const Operation& operation, const History& history) {
  std::string_view outage;
  for (const FaultWindow& window : history.faults) {
    if (!operation.is_drain() && window.start > operation.end) continue;
    if (window.kind == "power-loss") return "a power loss";
    if (window.kind == "crash") outage = "a crash";
  }
  return outage;
}

FaultOverlap::FaultOverlap(const History& history) {
  for (const FaultWindow& fault : history.faults) {
    const std::optional<ClientId> client = client_concerned(fault, history);
    Windows& windows = client ? of_client_[*client] : common_;
    windows.push_back({fault.start, fault.end});
  }
  const auto prepare = [](Windows& windows) {
    std::sort(windows.begin(), windows.end(),
              [](const Window& a, const Window& b) { return a.start < b.start; });
    Position latest = 0;
    for (Window& window : windows) {
      latest = std::max(latest, window.latest_end);
      window.latest_end = latest;
    }
  };
  prepare(common_);
  for (auto& [client, windows] : of_client_) prepare(windows);
}

bool FaultOverlap::hits(const Windows& windows, const Operation& operation) {
  const auto after =
      std::upper_bound(windows.begin(), windows.end(), operation.end,
                       [](Position end, const Window& window) { return end < window.start; });
  return after != windows.begin() && std::prev(after)->latest_end >= operation.start;
}

bool FaultOverlap::touches(const Operation& operation) const {
  if (hits(common_, operation)) return true;
  const auto own = of_client_.find(operation.client);
  return own != of_client_.end() && hits(own->second, operation);
}

}  // namespace causalcheck
