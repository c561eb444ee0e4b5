#pragma once

#include "harness/cli/commands/fuzz/fuzz_arguments.h"

namespace causalcheck::cli {

/// Gives `options` the faults that `a` asks for of `backend`, and the budgets that go with them.
/// Errors: the flag that does not fit, and why.
[[nodiscard]] Attempt<void> use_faults(const FuzzArguments& a, Backend& backend,
                                       CampaignOptions& options);

/// Gives a campaign of a fixed time on nodes or on a store in a folder one job for each idle
/// processor, unless `a` has --jobs or two copies of the store could get in each other's way.
void use_idle_processors(const FuzzArguments& a, Backend& backend, CampaignOptions& options);

}  // namespace causalcheck::cli
