#include "harness/campaign/replay/steady.h"

#include <utility>

#include "harness/shrink/scripts/script_shrinker.h"

namespace causalcheck {

SteadyRun make_steady(WatchedRunner& runner, const std::vector<SteadyRun>& runs,
                      const std::string& kind, const SteadyLimits& limits) {
  ShrinkOptions options{.runs_max = limits.runs, .time = limits.time, .stop = limits.stop};
  if (limits.progress) options.progress = [&](const ShrinkProgress& p) { limits.progress(p.runs); };
  const auto source = [&runner]() -> std::optional<TrialRunner> {
    if (runner.runner().abandoned()) return std::nullopt;
    return TrialRunner{runner.runner(), runner.watch()};
  };
  for (const SteadyRun& run : runs) {
    // Only a cut has a detail.
    const bool in_folder =
        !run.plan.long_fault &&
        std::ranges::any_of(run.history.history.faults, [](const FaultWindow& fault) {
          return !fault.detail.empty() && !fault.is_failure;
        });
    std::optional<ShrinkResult> shrunk =
        shrink_script(source, failed_script(run.plan, run.history.history, run.report, in_folder),
                      Symptom(kind, run.report, run.history.history, true), options);
    if (!shrunk) continue;
    return {std::move(shrunk->plan),
            std::move(shrunk->history),
            std::move(shrunk->report),
            {shrunk->fails, shrunk->tries}};
  }
  return runs.front();
}

}  // namespace causalcheck
