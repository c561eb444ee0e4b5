#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "checker/verdict.h"
#include "harness/run/ending.h"
#include "harness/run/network/network_driver.h"

namespace causalcheck {

/// Decides when nodes have had enough time, and what has to work by then.
///
/// At ApiVerb::kSettle all faults end. The reads after it are repeated, with longer and longer
/// pauses, until they finish and agree, and only their last round is recorded. Then each method
/// that has failed, and a write, has to finish at each node. A node that may have been removed, or
/// that the outage keeps away, counts as one that rejects what it does not serve.
///
/// The `awaits` of that entry says for how long. With Await::kLink the limit follows from the
/// nodes' timers, and with Await::kLag it is also many virtual minutes. Plans without it keep the
/// ending that they were saved with, in which an error passes for a response.
///
/// Time in which processes were starved does not count, and a starved round is never the last. If
/// the starvation goes on, the run is cut off.
class NetworkEnding {
 public:
  /// `entries` are ApiVerb::kSettle and the reads after it. `driver` outlives this object.
  NetworkEnding(NetworkDriver& driver, std::span<const ScriptEntry> entries, std::int64_t lag_ms);

  /// Repeats the read of `entry` until it shows the latest write.
  void await_write(const ScriptEntry& entry);
  /// Heals the network, and waits until every node has to have the acknowledged writes.
  void outlast_lag();
  /// Does nothing if the contract does not tolerate `outage`.
  void plan_outage(const NetworkChange& outage);
  /// Returns the report of the history, if it has been checked on the way.
  [[nodiscard]] std::optional<Report> run() &&;

 private:
  [[nodiscard]] std::vector<ApiCall>& calls() { return driver_.history().api_calls; }
  [[nodiscard]] std::int64_t now() const { return driver_.report().now.ms; }
  [[nodiscard]] NetworkLimits limits_after(std::int64_t outage_ms) const;
  template <class Round>
  void repeat_rounds(const Round& round);
  bool was_round_starved();
  bool have_finished(std::size_t first, bool is_last);
  bool seem_to_agree(std::size_t first);
  bool awaits_replica(std::size_t first);
  [[nodiscard]] bool is_absent(const ApiCall& call) const;
  [[nodiscard]] bool has_finished(const ApiCall& call) const;
  [[nodiscard]] bool is_refused(const ApiCall& call) const;
  [[nodiscard]] bool may_need_absent_node(const Invocation& call) const;
  void excuse_removed_nodes();
  void begin_outage();
  void probe_during_outage(const Invocation& write);
  void add_missing_readers();
  void read_until_agreed();
  std::vector<Invocation> unanswered_methods();
  void call_everywhere(const std::vector<Invocation>& probes, bool may_all_reject);

  NetworkDriver& driver_;
  const ScriptEntry::Await patience_;
  const std::int64_t failover_ms_;
  CallScript reads_;
  const std::int64_t lag_ms_;
  NetworkLimits limits_{};
  std::int64_t rounds_began_ = 0;
  std::int64_t round_began_ = 0;
  std::int64_t starved_before_round_ = 0;
  bool has_given_up_ = false;
  std::vector<bool> has_finished_{};  // in some round, by the place of a call in its round
  std::optional<NetworkChange> outage_{};
  NodeMask absent_ = 0;
  bool was_served_ = false;
  bool has_outlasted_lag_ = false;
  std::optional<Report> report_{};
};

}  // namespace causalcheck
