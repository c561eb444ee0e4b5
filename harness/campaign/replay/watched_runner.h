#pragma once

#include <memory>
#include <string>
#include <utility>

#include "harness/backend.h"
#include "harness/campaign/campaign.h"
#include "harness/run/run.h"
#include "harness/run/run_again.h"
#include "harness/run/schedule/watchdog.h"

namespace causalcheck {

/// A runner that judges as a campaign does, and the watchdog that looks after its runs.
class WatchedRunner {
 public:
  /// `backend` must outlive this object. `instance` and `shares_process` are those of
  /// RunnerOptions.
  WatchedRunner(Backend& backend, const CampaignOptions& options, std::string instance,
                bool shares_process = false)
      : watchdog_(run_limit(options)),
        runner_(backend, options_of(options, std::move(instance), shares_process)),
        watch_(runner_.watched_by(watchdog_.list())) {}
  /// The same with a backend of its own.
  WatchedRunner(std::unique_ptr<Backend> backend, const CampaignOptions& options,
                std::string instance, bool shares_process = false)
      : watchdog_(run_limit(options)),
        runner_(std::move(backend), options_of(options, std::move(instance), shares_process)),
        watch_(runner_.watched_by(watchdog_.list())) {}

  /// run_again, watched over.
  [[nodiscard]] RunResult again(const Plan& plan, const History* recorded) {
    watch_.arm();
    RunResult result = run_again(runner_, plan, recorded);
    watch_.disarm();
    return result;
  }

  [[nodiscard]] Runner& runner() { return runner_; }
  [[nodiscard]] Watch& watch() { return watch_; }

 private:
  static RunnerOptions options_of(const CampaignOptions& options, std::string instance,
                                  bool shares_process) {
    RunnerOptions how = judged_as(options, std::move(instance));
    how.shares_process = shares_process;
    return how;
  }

  Watchdog watchdog_;
  Runner runner_;
  Watch watch_;
};

}  // namespace causalcheck
