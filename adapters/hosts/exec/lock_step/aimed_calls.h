#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "adapters/hosts/exec/lock_step/storage_faults.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// Counts the gates of one call of a script, and says where its faults and its hold apply.
///
/// A fault strikes the first storage call that it can, from the one that it names on. With a hold,
/// it waits for that instead.
class AimedCall {
 public:
  struct AtGate {
    bool is_hold = false;
    std::optional<ScriptFault> fault{};
    std::uint64_t point = 0;   // the bit of the hold, in the masks of SimulatedWork
    std::uint64_t points = 0;  // those of this gate
  };

  /// `entry` outlives this object.
  AimedCall(const ScriptEntry& entry, bool overlaps_nothing)
      : entry_(&entry), overlaps_nothing_(overlaps_nothing) {}

  [[nodiscard]] const std::optional<ScriptHold>& hold() const { return entry_->hold; }
  [[nodiscard]] bool overlaps_nothing() const { return overlaps_nothing_; }
  [[nodiscard]] std::uint32_t gates_of_hold() const { return gates_of_hold_; }
  /// The last of those that is a conditional write.
  [[nodiscard]] std::optional<std::uint32_t> commit() const { return commit_; }
  /// Called once for each gate of the call, before it first opens.
  [[nodiscard]] AtGate reach(const GateReport& gate, const StorageFaults& faults);

 private:
  [[nodiscard]] std::optional<ScriptFault> next_fault(const GateReport& gate,
                                                      const StorageFaults& faults);

  const ScriptEntry* entry_;
  bool overlaps_nothing_;
  std::uint32_t gates_ = 0;
  std::uint32_t gates_of_hold_ = 0;  // those that it counts
  std::optional<std::uint32_t> commit_{};
  std::uint32_t storage_calls_ = 0;
  std::size_t faults_used_ = 0;
  std::uint32_t repeats_ = 0;
  std::optional<std::string> struck_{};  // the text of the last storage call that met a fault
};

}  // namespace causalcheck
