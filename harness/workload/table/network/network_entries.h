#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/network/rough_links.h"

namespace causalcheck {

/// Appends calls, faults and waits to the script of a network. Each style of run in
/// network_draws.cc is an order of these steps.
class NetworkEntries {
 public:
  NetworkEntries(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, std::uint64_t seed);

 protected:
  static constexpr std::uint32_t kCallsOfAShortRunMax = 200;

  /// Which links a fault takes: mostly one from its victim, mostly all of its victim, or any.
  enum class Links : std::uint8_t { kFromVictim, kOfVictim, kAny };

  [[nodiscard]] bool is_real_time() const { return menu_.offer.network->is_real_time; }
  [[nodiscard]] bool has(FaultKind kind) const { return std::ranges::count(kinds_, kind) > 0; }
  [[nodiscard]] std::uint32_t spread_ms() const { return rough_ ? rough_->spread_ms() : 0; }
  [[nodiscard]] std::uint32_t call_patience_ms() const {
    return kCallPatienceMs + (2 + spread_ms() / 2) * pace_.call_ms;
  }
  std::uint32_t other_than(std::uint32_t node) {
    return (node + 1 + draws_.below(nodes_ - 1)) % nodes_;
  }
  /// In most runs, some ways of `maintain` come as faults do: often, and at any node.
  void choose_maintenance();
  void add_calls(std::size_t count);
  void add(ScriptEntry entry);
  void add_lasting_fault();
  /// No message reaches the victim until it is healed, if one of the run's faults can do that.
  void isolate_victim();
  void add_fault(FaultKind kind, Links links, bool is_aimed);
  /// An aimed change comes right after one of the victim's next sends or receipts.
  void add_change(const NetworkChange& change, bool is_aimed);
  /// Whether it is a write whose result the script need not wait for.
  [[nodiscard]] static bool can_interrupt(const ScriptEntry& call) {
    return call.writes() && call.invocation.handle == 0 && call.invocation.verb != ApiVerb::kDrain;
  }
  /// Whether any client could make it.
  [[nodiscard]] static bool can_move(const ScriptEntry& call) {
    const Invocation& made = call.invocation;
    return made.handle == 0 && !made.on.is_number() && made.verb != ApiVerb::kReconnect;
  }
  [[nodiscard]] bool follows_write() const {
    return !script_.empty() && can_interrupt(script_.back());
  }
  [[nodiscard]] std::uint32_t home_of(const ScriptEntry& call) const {
    return client_index(call.client).value_or(0) % nodes_;
  }
  std::uint32_t victim();
  [[nodiscard]] static NodeMask bit_of(std::uint32_t node) {
    return static_cast<NodeMask>(1U << node);
  }
  [[nodiscard]] NodeMask all_but(NodeMask nodes) const {
    return static_cast<NodeMask>(((1U << nodes_) - 1) & ~nodes);
  }
  /// Neither none nor all.
  NodeMask some_nodes() { return static_cast<NodeMask>(draws_.between(1, (1U << nodes_) - 2)); }
  std::uint32_t long_wait() { return spend(wait_of_timers()); }
  std::uint32_t spend(std::uint32_t ms);

  ShapeDraws& draws_;
  const ApiMenu& menu_;
  const NetworkPace& pace_;
  const std::uint32_t nodes_;
  const std::uint64_t seed_;
  const std::uint32_t calls_per_change_ = draws_.one_of<4>({2, 3, 5, 10});
  const std::uint32_t faults_per_heal_ = draws_.one_of<3>({1, 2, 5});
  std::uint32_t calls_per_long_wait_ = draws_.one_of<4>({4, 12, 40, 40});
  std::uint32_t overlaps_of_eight_ = pace_.call_ms > 0 ? draws_.one_of<4>({0, 1, 4, 7})
                                                       : draws_.one_of<4>({0, 0, 1, 4});
  const bool is_patient_ = draws_.one_in(4);
  bool hurries_ = draws_.one_in(2);
  std::uint32_t victim_ = draws_.below(nodes_);
  std::uint64_t time_left_ = time_of_a_run();
  FaultSet armed_{};
  std::vector<FaultKind> kinds_{};  // each as often as its weight
  std::optional<RoughLinks> rough_{};
  std::uint32_t client_timeout_ms_ = 0;
  std::vector<const Invocation*> maintenance_{};
  std::uint32_t entries_per_maintenance_ = 1;
  std::uint32_t faults_since_heal_ = 0;
  std::uint32_t gap_ = 0;             // before the next entry
  std::deque<ScriptEntry*> calls_{};  // that are still to be added
  CallScript script_{};

 private:
  void add_maintenance();
  void add_call(ScriptEntry call);
  /// A call that is given up has no result to check, so on rough links a client waits for it.
  void append(ScriptEntry entry);
  void choose_links(std::uint32_t node, Links links, NetworkChange& change);
  std::uint32_t wait_of_timers();
  [[nodiscard]] std::uint64_t time_of_a_run();
};

}  // namespace causalcheck
