#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// On a simulated network, the least time that a client waits for a call before it makes its next.
inline constexpr std::uint32_t kCallPatienceMs = 10;
inline constexpr std::uint32_t kNetworkWaitMsMax = 100'000'000;

inline constexpr std::size_t kPointNamesMax = 500;
inline constexpr std::size_t kPointNameBytesMax = 200;
[[nodiscard]] inline bool is_name_of_point(std::string_view name) {
  return !name.empty() && name.size() <= kPointNameBytesMax;
}

/// Of all bursts of a script together.
inline constexpr std::uint64_t kBurstCallsMax = 100'000;

/// Whether a client can repeat `call` in a burst. It then needs no handle and no clock.
[[nodiscard]] bool can_be_in_burst(const Invocation& call);
/// How many calls the bursts of `script` make.
[[nodiscard]] std::uint64_t calls_in_bursts(const CallScript& script);

struct ScriptSize {
  std::uint64_t calls = 0;
  std::uint64_t faults = 0;
};
[[nodiscard]] ScriptSize size_of(const CallScript& script);

/// The keys that `script` names, the shorter ones first, so that t2 comes before t10. Never empty.
[[nodiscard]] std::vector<std::string> keys_of(const CallScript& script);
[[nodiscard]] FaultSet faults_in(const CallScript& script);
[[nodiscard]] bool has_hold(const CallScript& script);
[[nodiscard]] bool has_points(const CallScript& script);
/// The place of ApiVerb::kSettle, or else the size. Only reads and waits follow it, unless a file
/// has just been damaged.
[[nodiscard]] std::size_t settle_in(const CallScript& script);

/// The reverse of `client_label`, for "B" and "B~2". None if `label` is no such name.
[[nodiscard]] std::optional<ClientId> client_index(std::string_view label);

/// What a store in a folder meets before the final read of a run that arms these kinds.
[[nodiscard]] std::optional<FaultKind> final_fault_of(FaultSet armed);

/// Whether a fault of this kind can stand between calls: it acts on a node or on a client's link.
[[nodiscard]] bool stands_alone(FaultKind kind);

/// The draws, faults and delays of `entry`, and the reverse for its faults.
[[nodiscard]] PlannedCall planned_call_of(const ScriptEntry& entry);
[[nodiscard]] std::vector<ScriptFault> faults_chosen_by(const std::vector<std::uint32_t>& choices);

/// The same order with a start and an end for every entry, and no number twice.
[[nodiscard]] CallScript with_all_spans(CallScript script);
/// The same order with the lowest numbers, and none for entries that overlap nothing.
[[nodiscard]] CallScript with_least_spans(CallScript script);

/// Why `plan` cannot run on a store that `has_nodes` on a simulated network, or on another one.
/// Empty if it can.
[[nodiscard]] std::string_view misfit_of_network(const Plan& plan, bool has_nodes);

/// `plan`, in which nothing arms or injects one of `kinds`.
[[nodiscard]] Plan without_faults(Plan plan, FaultSet kinds);

/// Gives `plan` the clients, topics and armed faults that its script needs.
void fit_to_script(Plan& plan);

/// Errors: the first entry that cannot run, by its number, and why.
[[nodiscard]] Attempt<void> validate_script(const Plan& plan);

}  // namespace causalcheck
