#pragma once

#include <functional>
#include <string>
#include <vector>

#include "harness/campaign/saved_run.h"
#include "harness/run/run.h"
#include "harness/store/simulated.h"

namespace causalcheck {

/// The run that `runner` has just made on `backend`, whose logs and files are still there.
struct RunToSave {
  const Runner& runner;
  Backend& backend;
  const Plan& plan;  // with its choices
  const HistoryFile& file;
  const Report& report;
  Grounding grounding = Grounding::kHappenedBefore;
  std::vector<SimulatedStep> steps{};
};

/// Saves `run` with all its evidence as `<out>/<name>`. `command` makes it again, or is empty.
/// `again` gives the command that replays a folder. Errors: as save_run.
[[nodiscard]] Attempt<SavedRun> save_last_run(
    const RunToSave& run, const std::string& out, const std::string& name,
    const std::string& command, const std::function<std::string(const std::string& folder)>& again);

}  // namespace causalcheck
