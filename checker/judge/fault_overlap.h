#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/history.h"

namespace causalcheck {

/// The client whose operations alone `window` concerns: the one that its target names. Any other
/// window concerns all operations: nullopt.
[[nodiscard]] std::optional<ClientId> client_concerned(const FaultWindow& window,
                                                       const History& history);

/// Whether `window`, which concerns `client` alone if any, overlapped `operation`.
[[nodiscard]] bool overlaps(const FaultWindow& window, std::optional<ClientId> client,
                            const Operation& operation);

/// Those of `operations` that `window` was in force at: the one that it acted on, if it acted on a
/// single one, else all that it concerns and overlapped. In the order given.
[[nodiscard]] std::vector<OperationIndex> struck_by(const FaultWindow& window,
                                                    const std::vector<OperationIndex>& operations,
                                                    const History& history);

/// "a power loss" or else "a crash", if one began before `operation` ended. Otherwise empty.
[[nodiscard]] std::string_view outage_before(const Operation& operation, const History& history);

/// Answers whether a fault window of a history overlapped an operation, in O(log faults).
class FaultOverlap {
 public:
  explicit FaultOverlap(const History& history);
  [[nodiscard]] bool touches(const Operation& operation) const;

 private:
  /// Windows by start, each with the largest end up to there.
  struct Window {
    Position start = 0;
    Position latest_end = 0;
  };
  using Windows = std::vector<Window>;
  static bool hits(const Windows& windows, const Operation& operation);

  Windows common_{};
  std::map<ClientId, Windows> of_client_{};
};

}  // namespace causalcheck
