#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/faults/laggable.h"
#include "harness/faults/link_faults.h"
#include "harness/faults/proxied.h"
#include "harness/object_store.h"
#include "harness/store/backend_powers.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// The kinds that no profile and no default has, because a correct store may fail under them. S3
/// has listed no stale keys since 2020, and a lease may rely on clocks.
inline constexpr FaultSet kFaultsOutsideProfiles{FaultKind::kStaleList, FaultKind::kCorruption,
                                                 FaultKind::kBadClock};

/// The kinds that a backend with these powers can undergo.
[[nodiscard]] FaultSet can_undergo(const FaultPowers& powers);

/// What `kind` needs of a backend that this one lacks; empty when nothing.
[[nodiscard]] std::string_view lacks_for(FaultKind kind, const FaultPowers& powers);

/// Its name among the things that were not tested.
inline constexpr const char* kDeathsInCalls = "clients that die between two requests";
/// What a client of a simulation needs to die inside a call, in a run that is checked against
/// `checked`; empty when nothing.
[[nodiscard]] std::string_view lacks_for_death_in_call(const FaultPowers& powers,
                                                       const Declaration& checked);

/// The kinds that `words` asks for of `backend`: "default", "none", "light", "heavy", or names with
/// commas between them. Of a profile what the backend cannot undergo is left out. Errors: a word
/// that is none of these; a named kind that the backend cannot undergo.
[[nodiscard]] Attempt<std::vector<std::string>> choose_faults(std::string_view words,
                                                              Backend& backend);

/// The faults that a backend of this kind supports, and this machine forbids, with the reasons.
[[nodiscard]] std::map<std::string, std::string> forbidden_faults(const FaultPowers& powers);
/// Whether `words` asks for whatever the backend supports, and so for those too.
[[nodiscard]] bool names_all_faults(std::string_view words, const FaultPowers& powers);
/// Whether the backend is a table that gets faults unless the user asks for none.
[[nodiscard]] bool has_default_faults(const FaultPowers& powers);

[[nodiscard]] inline bool is_simulated_table(const FaultPowers& powers) {
  return powers.simulation != nullptr && powers.api != nullptr;
}

/// Whether the backend is a set of nodes on a simulated network.
[[nodiscard]] bool has_nodes(const FaultPowers& powers);

}  // namespace causalcheck
