#pragma once

#include <string>

#include "harness/backend.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A plan names the choice of each option by its index, and the user may have edited the choices
/// since. This points the indices of `recorded` at the values that the saved run had, also in an
/// option that was renamed. Keys that the contract no longer has become plain ones. Returns
/// which first choices or keys are gone, as a clause, or nothing.
/// Errors: the store no longer offers a choice that the plan names.
[[nodiscard]] Attempt<std::string> fit_saved_options(Recorded& recorded, Backend& backend);

}  // namespace causalcheck
