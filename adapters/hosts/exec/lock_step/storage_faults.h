#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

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
  std::string told{};  // for people
};

/// The faults below a simulated program. The injector draws them and keeps their windows. Their
/// lengths are counted here, in steps of the program.
class StorageFaults {
 public:
  explicit StorageFaults(const LockStepHello& hello) : hello_(hello) {}

  /// `injector` is null in a run without faults.
  void begin(FaultInjector* injector);
  /// Ends every window that is still open.
  void end();
  [[nodiscard]] bool arms(FaultKind kind) const {
    return injector_ != nullptr && injector_->arms(kind);
  }

  [[nodiscard]] StorageFate draw(const GateReport& gate, Time now);
  /// The call has taken effect.
  void land(StorageFate& fate);
  /// The call has passed its last gate, or never will.
  void finish(StorageFate& fate);

 private:
  /// A client's link to its storage is cut, or flaps.
  struct Outage {
    FaultKind kind = FaultKind::kPartition;
    bool loses_responses = false;
    Time from{};
    Time until{};
    Time period{};
    std::size_t window = 0;
  };

  [[nodiscard]] Time length(std::uint32_t parameter) const;
  [[nodiscard]] FaultSet possible_at(const GateReport& gate) const;
  [[nodiscard]] StorageFate fate_by(const DrawnFault& fault) const;
  [[nodiscard]] static StorageFate fate_in(const Outage& outage, Time now);
  std::size_t open_window(FaultKind kind, const std::string& client);
  void close_window(std::size_t window);

  const LockStepHello hello_;
  FaultInjector* injector_ = nullptr;
  std::map<std::string, Outage> outages_{};  // by client
  std::set<std::size_t> open_{};
};

}  // namespace causalcheck
