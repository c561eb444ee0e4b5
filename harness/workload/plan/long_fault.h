#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/refusal.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The names of LongFault::Target in plan files.
inline constexpr std::array<std::string_view, 7> kLongFaultTargets{
    "leader", "follower", "minority", "one-way", "bridge", "all", "same"};

/// Those of FileAim::From.
inline constexpr std::array<std::string_view, 3> kFileAimStarts{"trigger", "creation", "rename"};

/// A campaign that has one of these watches the file calls of its nodes.
inline constexpr FaultSet kWatchedLongFaults{FaultKind::kPowerLoss, FaultKind::kIoError,
                                             FaultKind::kSlowDisk};

/// The phases of a node's file calls. Each way of `maintain` is one too, under its own name.
inline constexpr std::string_view kServingPhase = "serving";
inline constexpr std::string_view kRecoveryPhase = "recovery";
inline constexpr std::string_view kShutdownPhase = "shutdown";
/// As FileAim::call, it stands for the moment after the last call of the phase.
inline constexpr std::string_view kEndOfPhase = "end";

/// The targets that a sequence gives to faults of `kind`, in the order of their turns.
[[nodiscard]] std::vector<LongFault::Target> long_fault_targets(FaultKind kind, bool cuts_links,
                                                                bool stops_all, std::size_t nodes);
/// "crash of leader"
[[nodiscard]] std::string long_fault_name(std::string_view kind, LongFault::Target target);

/// The number of events that keeps clients busy throughout a sequence.
[[nodiscard]] std::uint32_t events_of_sequence(const LongFaultOptions& options);

/// Plan::long_fault and Plan::later_faults as one list, and back.
[[nodiscard]] std::vector<LongFault> long_faults_of(const Plan& plan);
void set_long_faults(std::vector<LongFault> faults, Plan& plan);
[[nodiscard]] FaultSet kinds_of_long_faults(const Plan& plan);

/// Gives `plan` long faults, if its seed is one of those that have any, and arms their kinds.
void draw_long_faults(const PlanOptions& options, Plan& plan);

/// Whether a run of `plan` has a long fault: the shrinker may have disarmed its kind.
[[nodiscard]] bool has_long_fault(const Plan& plan);
[[nodiscard]] bool has_fault_sequence(const Plan& plan);

/// Whether the next fault may begin while `fault` is in effect.
[[nodiscard]] bool can_be_overlapped(const LongFault& fault);
/// Whether it may have a FileAim that names no site.
[[nodiscard]] bool can_be_aimed(const LongFault& fault);
[[nodiscard]] inline bool has_site(const LongFault& fault) {
  return fault.aim && !fault.aim->phase.empty();
}

/// Errors: a kind that no node can undergo, a target that does not fit it, a time out of range.
[[nodiscard]] Attempt<void> validate(const LongFault& fault);

}  // namespace causalcheck
