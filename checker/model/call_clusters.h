#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "checker/model/map_state.h"

// Splits overlapping calls of a map into clusters that can be checked apart, since linearizability
// is local (Herlihy and Wing 1990). Calls are named by their index in History::api_calls.

namespace causalcheck::model {

/// The keys that one call reads or writes.
struct Footprint {
  std::size_t call = 0;
  std::vector<std::uint32_t> keys{};  // ascending numbers of a NamedKeys
  bool is_wide = false;               // the call also needs handles, the clock or other namespaces
};

/// Calls in the order of their starts.
using CallCluster = std::vector<const Footprint*>;

/// Numbers the keys that the calls of a history name.
class NamedKeys {
 public:
  NamedKeys(const History& history, const Contract& contract);

  [[nodiscard]] const std::vector<KeyPlace>& places() const { return places_; }
  [[nodiscard]] std::vector<KeyPlace> places_of(const CallCluster& cluster) const;
  [[nodiscard]] Footprint footprint_of(std::size_t call) const;

 private:
  void add_keys_of(const Invocation& call, Footprint& footprint) const;

  const History& history_;
  const Contract& contract_;
  std::vector<KeyPlace> places_{};  // sorted; the number after the last stands for all handles
};

/// Puts calls that share a key and overlap into one cluster. The clusters of each key are in their
/// real order. If `ignores_time`, all calls count as overlapping.
[[nodiscard]] std::vector<CallCluster> clusters_of(const CallCluster& calls, const History& history,
                                                   bool ignores_time = false);

/// For each of `calls`, whether it overlaps another one on a key that either of them writes.
[[nodiscard]] std::vector<bool> conflicts_in(const CallCluster& calls, const History& history);

}  // namespace causalcheck::model
