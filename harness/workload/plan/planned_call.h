#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/store/call_variant.h"
#include "harness/store/value_shape.h"

namespace causalcheck {

/// No delay of a call is longer.
inline constexpr std::uint32_t kCallDelayMaxUs = 1'000'000;

/// How a replay holds a call back, so that a race ends as it once did. In microseconds. A slow
/// machine or network could do each of these, so a correct backend keeps its promises under them.
struct CallDelays {
  std::uint32_t pause_us = 0;  // everybody waits before the call begins
  std::uint32_t hold_us = 0;   // it has begun, and waits before it is sent; the others go on
  std::uint32_t slow_us = 0;   // each answer on its connections takes longer, and each yield
  std::uint32_t lag_us = 0;    // from this call on, the links between the nodes take longer
  std::string lag_node{};      // those of this node; empty: all
  [[nodiscard]] bool any() const { return (pause_us | hold_us | slow_us | lag_us) != 0; }
  bool operator==(const CallDelays&) const = default;
};

/// PlannedCall::due_ms of a call between the trigger of a long fault and the moment it took effect,
/// and of a call at that moment.
inline constexpr std::uint32_t kDueAtTrigger = 1;
inline constexpr std::uint32_t kDueAtEffect = 2;

/// What belongs to one call of a recorded run on threads. With it the call asks the same node and
/// meets the same fault in a replay, whichever other calls are left out.
struct PlannedCall {
  std::uint64_t at = 0;                 // where the call starts in the history
  std::vector<std::uint32_t> draws{};   // what the backend's Runtime answered in it
  std::vector<std::uint32_t> faults{};  // the choices that made its faults
  CallDelays delays{};
  ValueShape value{};  // of a write
  CallVariant variant{};
  /// When it was made, counted from the run's long fault. 0: before it; 1: while it was being set
  /// up; else 2 more than the milliseconds since it took effect.
  std::uint32_t due_ms = 0;
  std::uint32_t due_fault = 0;  // which long fault of the run that is, from 0
  bool operator==(const PlannedCall&) const = default;
};

}  // namespace causalcheck
