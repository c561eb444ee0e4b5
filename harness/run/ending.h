#pragma once

// What a table has to do once the faults of a run have healed. A fault excuses errors only while it
// lasts, so each method that has failed has to work again. This is the one rule for every host:
// settled_reads.cc and network/network_ending.cc only carry it out.

#include <chrono>
#include <optional>
#include <vector>

#include "checker/history.h"
#include "harness/store/runtime.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {

/// Virtual time is free, so a store gets as long as a slow repair or a long lease may take.
inline constexpr Time kVirtualPatience = std::chrono::minutes(10);

/// The clock of a run, and the times that its user has set or declared.
struct EndingClock {
  bool is_virtual = false;
  Time call_timeout{};
  Time node_recovery{};  // how long a node may need to serve again
};

/// A call that has to succeed, or be rejected, at one of `clients`. On a network, each node has to
/// respond to it instead.
struct RequiredCall {
  Invocation invocation{};
  std::vector<ClientId> clients{};
  bool may_reject = true;
  /// If there are some and all work at the first client, that is no follower, and it alone counts.
  std::vector<ApiCall> puts_of_same_keys{};
};

struct EndingRule {
  std::vector<RequiredCall> calls{};
  Time limit{};  // for all of them together
  /// A simulated call that is in a loop takes too many steps to get that long. It gets so many
  /// tries, as it would in real time.
  std::int64_t tries_of_a_loop = 0;
  bool follows_node_fault = false;
  std::optional<Gap> excuse{};  // what the store is spared
};

/// The ending of a run with this history.
///
/// It has the last call of each method that raised an error or hung, and for `get` that of each
/// key. Calls of handles are left out, and so are those that the store may refuse without a fault.
/// A read has to work at every connection. A write has to work where it failed, or after a fault of
/// a node at any connection, since the first may now lead to a follower. One that takes puts of
/// the same keys does not.
[[nodiscard]] EndingRule ending_of(const History& history, const EndingClock& clock);

[[nodiscard]] bool acknowledges_write_from(Position from, const History& history);

}  // namespace causalcheck
