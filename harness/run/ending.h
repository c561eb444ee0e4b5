#pragma once

// What a table has to do once the faults of a run have healed, and how long any store gets for it.
// A fault excuses errors only while it lasts, so each method that has failed has to work again.
// This is the one rule for every host: settled_reads.cc, agreement.cc, recovery.cc and
// network/network_ending.cc only carry it out.

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "checker/history.h"
#include "harness/store/runtime.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {

/// Virtual time is free, so a store gets as long as a slow repair or a long lease may take.
inline constexpr Time kVirtualPatience = std::chrono::minutes(10);
inline constexpr Time kUndeclaredLag = std::chrono::seconds(5);
inline constexpr Time kLongestAgreementPause = std::chrono::milliseconds(100);

/// The times of a set of nodes, in milliseconds. A multiple of a timer may not fit into a Time.
struct NetworkTimes {
  std::int64_t nodes = 0;
  std::int64_t shortest_timer = 0;
  std::int64_t longest_timer = 0;
  std::int64_t failover = 0;
  std::int64_t lag_max = 0;  // as declared
  std::int64_t outage = 0;   // how long the faults may have lasted
};

/// The clock of a run, and the times that its user has set or its store has declared or shown. A
/// host leaves out those on which its own limit does not depend.
struct EndingClock {
  bool is_virtual = false;
  bool is_cluster = false;
  Time call_timeout{};
  Time node_recovery{};  // how long a node may need to serve again
  Time catch_up{};       // after a long fault
  Time lag_max{};        // as declared
  Time patience{};       // kVirtualPatience, if the plan lets replicas lag that long
  /// Once its replicas have failed to agree: the longest wait after which they ever did.
  std::optional<Time> lag_of_accused{};
  NetworkTimes network{};
};

/// The limits of a set of nodes, in milliseconds.
struct NetworkLimits {
  std::int64_t first_pause = 0;  // between two rounds of calls
  std::int64_t expected = 0;     // the time to recover, going by the timers
  std::int64_t catch_up = 0;     // for a replica that rejects reads
  std::int64_t whole = 0;        // for calls to finish and reads to agree
};

/// How long a store gets after its faults. Saved plans and histories depend on these values.
struct EndingLimits {
  Time after_client_faults{};  // for EndingRule::calls
  Time after_node_faults{};
  std::int64_t tries_of_a_loop = 0;  // as in EndingRule
  Time service{};                    // until a store in real time takes a write again
  Time agreement{};                  // until its replicas agree
  NetworkLimits network{};
};

[[nodiscard]] EndingLimits ending_limits(const EndingClock& clock);

/// EndingClock::patience in a simulation of `plan`.
[[nodiscard]] Time patience_in_simulation(const Plan& plan);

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
