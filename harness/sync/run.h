#pragma once

#include <string>
#include <vector>

#include "checker/documents/judge.h"
#include "harness/sync/engine.h"
#include "harness/sync/plan.h"

namespace causalcheck::documents {

struct Run {
  Plan plan{};
  History history{};
  Report report{};
  /// What the engine could not do. The history ends before it, and is judged as far as it goes.
  std::string error{};
  /// The step behind each event, which the two parts of a sync share; those of the plan that found
  /// nothing to work on are not here.
  std::vector<Step> taken{};
  std::string error_kind{};  // what `error` has in common with that of the same defect elsewhere
};

/// Takes the steps of `plan` one after another, reads after each, lets all get quiet, and judges.
/// REQUIRES: expect_runnable.
[[nodiscard]] Run run_plan(Engine& engine, const Plan& plan);

/// Whether `run` breaks the guarantee that `model` broke first; where that broke none, whether both
/// ended in the same kind of error.
[[nodiscard]] bool fails_like(const Run& run, const Run& model);

}  // namespace causalcheck::documents
