#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "adapters/hosts/exec/lock_step/step_protocol.h"
#include "harness/faults/fault_injector.h"

namespace causalcheck {

/// What becomes of one storage call.
struct StorageFate {
  std::optional<FaultKind> fault{};  // that the program has to act out
  Time first_hold{};                 // at its first gate
  Time second_hold{};                // at that of its response, or of its late effect
  std::optional<std::size_t> window{};
  bool delays_last_reads = false;
  std::string told{};   // for people
  bool is_500 = false;  // the shape of FaultKind::kDropAnswer

  /// As the protocol has it; empty if there is none.
  [[nodiscard]] std::string_view name_of_fault() const {
    return is_500 ? "500" : fault ? to_string(*fault) : "";
  }
};

/// Whether a call that `fault` strikes ends at its first gate.
[[nodiscard]] inline bool has_no_effect(std::optional<FaultKind> fault) {
  return fault == FaultKind::kRefuse || fault == FaultKind::kDropRequest ||
         fault == FaultKind::kRestartClient;
}

/// The faults below a simulated program. The injector draws them and keeps their windows. Their
/// lengths are counted here, in steps of the program.
class StorageFaults {
 public:
  /// `failover` is what the program declares as such. Some pauses are made to outlast it.
  StorageFaults(const LockStepHello& hello, std::optional<Time> failover)
      : hello_(hello), failover_(failover) {}

  /// `injector` is null in a run without faults.
  void begin(FaultInjector* injector);
  /// Ends every window that is still open.
  void end();
  [[nodiscard]] bool arms(FaultKind kind) const {
    return injector_ != nullptr && injector_->arms(kind);
  }

  /// Whether a long fault of the nodes was in effect within the last `time`.
  [[nodiscard]] bool had_long_fault_within(Time time) const {
    return injector_ != nullptr && injector_->long_fault() != nullptr &&
           injector_->explains_outage(time);
  }

  /// When a client that is paused at `now` goes on; none if there is no such client.
  [[nodiscard]] std::optional<Time> end_of_pause(Time now) const;

  /// Whether `fault` of `entry` is not for its storage calls, since it strikes the whole call.
  [[nodiscard]] bool leaves_to_session(const ScriptFault& fault, const ScriptEntry& entry) const;
  /// Whether a fault of this kind can strike `gate` of an open request.
  [[nodiscard]] bool can_strike(FaultKind kind, const GateReport& gate) const;

  /// `is_awaited`: the request that `gate` works for is still open. An `aimed` fault takes the
  /// place of a random one.
  [[nodiscard]] StorageFate draw(const GateReport& gate, bool is_awaited, Time now,
                                 const std::optional<ScriptFault>& aimed);
  /// The client of `gate` is paused there, for as long as the caller holds the gate.
  [[nodiscard]] StorageFate pause_at(const GateReport& gate);
  /// The call has taken effect.
  void land(StorageFate& fate);
  /// The call has passed its last gate, or never will.
  void finish(StorageFate& fate);

 private:
  /// A client's link to its storage is cut or flaps, or the client is paused.
  struct Outage {
    FaultKind kind = FaultKind::kPartition;
    bool loses_responses = false;
    Time from{};
    Time until{};
    Time period{};
    std::size_t window = 0;
    std::uint64_t last_request = 0;  // whose storage calls a pause holds
  };

  [[nodiscard]] Time length(std::uint32_t parameter) const;
  [[nodiscard]] Time length_of_pause(std::uint32_t parameter) const;
  [[nodiscard]] FaultSet possible_at(const GateReport& gate, bool is_awaited) const;
  [[nodiscard]] StorageFate fate_by(const DrawnFault& fault, const GateReport& gate) const;
  [[nodiscard]] StorageFate fate_in(const Outage& outage, const GateReport& gate, Time now);
  std::size_t open_window(FaultKind kind, const std::string& client);
  void close_window(std::size_t window);

  const LockStepHello hello_;
  const std::optional<Time> failover_;
  FaultInjector* injector_ = nullptr;
  std::map<std::string, Outage> outages_{};  // by client
  std::set<std::size_t> open_{};
};

}  // namespace causalcheck
