#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "checker/history.h"
#include "checker/model/contract.h"
#include "harness/run/network/raft_rules.h"
#include "harness/store/network_steps.h"
#include "harness/store/offers_api.h"
#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/earlier_results.h"

namespace causalcheck {

[[nodiscard]] ClientId client_of(const ScriptEntry& entry);
/// How long the script waits for the call of `entry`.
[[nodiscard]] std::int64_t patience_of(const ScriptEntry& entry);

/// Translates calls and changes of the network into the steps of a library, and its reports into a
/// history. Steps are collected until `flush`, so that a run needs few requests.
class NetworkDriver {
 public:
  /// `history` has only ApiVerb::kOpen. If `is_stepwise`, each step is a request of its own.
  NetworkDriver(OffersApi& api, History history, bool is_stepwise, bool is_traced,
                std::function<void()> on_progress);

  /// As RaftRules::needs_trace.
  [[nodiscard]] bool needs_trace() const { return raft_ && raft_->needs_trace(); }

  /// Lets time pass until an entry is due. `change` is the entry's, if it has one.
  void wait_for(const NetworkTiming& timing, const NetworkChange* change = nullptr);
  /// Lets time pass. A long time takes several requests, so that none of them seems to hang.
  void idle(std::int64_t ms);
  /// They stay armed until they are true, or until all faults end.
  void arm(const std::vector<ArmedPoint>& points);
  /// Leaves out a fault that the contract rules out.
  void change(const NetworkChange& change);
  /// Waits up to `patience_ms` for its end. Without an end by the client's next call, its outcome
  /// is unknown. `call` is valid until the next flush.
  void call(const Invocation& call, ClientId client, std::int64_t patience_ms,
            bool tries_once = false);
  /// Waits for the open call of `client`, if it has one.
  void await(ClientId client, std::int64_t patience_ms);
  /// Records a line of the harness, such as ApiVerb::kSettle, after it has given up all open calls.
  void mark(ApiVerb verb, std::int64_t patience_ms);

  /// Performs the steps so far. False if the run cannot go on: the nodes have failed, or there is
  /// an `error`.
  bool flush();
  /// Records the calls that are still open as unknown.
  void give_up_calls();
  /// Completes the history, and moves from it.
  [[nodiscard]] History finish();
  /// Takes back the calls from this place of the history on. None of them is open.
  void retract_from(std::size_t place);
  void record_failure(std::string kind, std::string detail);
  /// Adds a member to `network` in the offer of the history.
  void record_fact(const char* name, const Datum& value);

  [[nodiscard]] History& history() { return history_; }
  [[nodiscard]] const TableOffer& offer() const { return offer_; }
  [[nodiscard]] const model::Contract& contract() const { return contract_; }
  /// The last one. It has the clock, the timers and the depth.
  [[nodiscard]] const NetworkReport& report() const { return report_; }
  /// Whether the run has ended because the messages that faults held back have filled the queue.
  [[nodiscard]] bool has_backlog() const {
    return report_.storm && report_.has_full_queue && has_held_;
  }
  /// Whether every node is running and every link works.
  [[nodiscard]] bool is_healed() const {
    return (down_ | paused_) == 0 && !is_armed_ && std::ranges::count(is_faulty_, true) == 0;
  }
  /// That of a request, if the adapter has exited or hung.
  [[nodiscard]] const std::optional<Error>& error() const { return error_; }

 private:
  /// Each tick has two positions: a client gives up its last call just before it makes the next.
  static Position position_at(const NetworkMoment& moment) { return 2 * moment.tick + 2; }

  static constexpr std::size_t kNoCall = SIZE_MAX;

  struct Change {
    NetworkChange what{};
    NetworkMoment at{};
    bool has_hit = false;
    bool is_recorded = false;
    bool is_at_send = false;  // a crash that may come in the middle of a handler
  };

  void add(const NetworkStep& step);
  /// Lets time pass, but only until the network has had about so many events.
  void idle_within(std::int64_t ms, Position events);
  const Invocation& with_new_element(const Invocation& call);
  const Invocation& with_node(const Invocation& call);
  /// Null if the call cannot be made, since a result that it takes is missing.
  const Invocation* with_results(const Invocation& call);
  void change_links(const NetworkChange& change);
  void change_node(const NetworkChange& change, std::uint32_t node);
  void set_sync_time(std::uint32_t node, std::int64_t ms);
  void start(std::uint32_t node);
  void check_raft();
  void take_points();
  void take_steps();
  void take_failure();
  [[nodiscard]] std::string printable_message(const std::string& message);
  void take_messages();
  void begin_call(const NetworkStep& step, const NetworkMoment& at);
  void give_up(ClientId client, const NetworkMoment& at);
  void record_changes();
  void record_error(const Error& error, NetworkReport journal);
  [[nodiscard]] static bool has(NodeMask nodes, std::uint32_t node) {
    return (nodes >> node & 1U) != 0;
  }

  OffersApi& api_;
  History history_;
  const TableOffer offer_ = offer_in(history_);
  const model::Contract contract_ = model::contract_of(offer_, history_.declared);
  const std::uint32_t nodes_ = offer_.network->nodes;
  const bool is_stepwise_;
  const std::function<void()> on_progress_;

  // What has been asked for.
  std::vector<NetworkStep> steps_{};
  std::vector<std::pair<std::size_t, std::size_t>>
      first_steps_{};  // of changes: the step, the change
  std::vector<Change> changes_{};
  std::uint32_t calls_ = 0;
  std::vector<std::optional<std::uint32_t>> last_call_{};  // by client, while it may be open
  std::set<Datum> elements_{};                             // of a set that only grows
  std::deque<Invocation> renumbered_{};
  std::map<const Invocation*, Invocation> recorded_as_{};  // of those that have earlier results
  std::deque<Datum> lists_{};                              // of `steps_`
  std::vector<std::string> armed_names_{};
  bool is_armed_ = false;
  bool waits_for_crash_ = false;
  bool has_held_ = false;
  NodeMask down_ = 0;
  NodeMask keeping_unsynced_ = 0;  // of those
  NodeMask paused_ = 0;
  NodeMask slow_disks_ = 0;
  std::vector<bool> is_faulty_ = std::vector<bool>(std::size_t{nodes_} * nodes_);  // by link

  // What has been reported.
  NetworkReport report_{};
  EarlierResults results_{};
  std::vector<std::size_t> places_{};  // by call: its place in the history, while it is open
  std::map<ClientId, std::uint32_t> open_{};
  std::map<Position, std::pair<std::uint32_t, std::uint32_t>> ends_of_sends_{};
  std::optional<RaftRules> raft_{};
  bool has_states_ = false;  // for those
  std::optional<Error> error_{};
  std::optional<std::vector<std::string>> secrets_{};  // read once, since a run has many messages
  bool has_failed_ = false;
};

}  // namespace causalcheck
