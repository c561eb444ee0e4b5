#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/faults/fault_timeline.h"
#include "harness/run/run.h"

namespace causalcheck {

/// What a Runner in another process knows of its one run.
struct RemoteRun {
  RunResult result{};
  History history{};
  std::vector<std::uint32_t> consumed{};
  std::string script_plan{};  // as a plan file; empty if the plan that ran has a script
  std::vector<std::string> other_lines{};
  std::string network_log{};
  std::optional<FaultTimeline> timeline{};
};

/// Optional power: a backend on threads whose runs are made as a whole in another process, where
/// the plan's seed schedules the threads. So one plan gives one history.
class RunsRemotely {
 public:
  virtual ~RunsRemotely() = default;
  /// Calls `note_progress` while it waits.
  [[nodiscard]] virtual RemoteRun run(const Plan& plan, const RunnerOptions& options,
                                      const std::function<void()>& note_progress) = 0;
  /// Real time does not bound such a run. One that is under way at `time` fails as overdue.
  virtual void give_up_at(std::optional<std::chrono::steady_clock::time_point> time) = 0;
  /// `notes` are those of a saved history. A run that has the digest of an earlier release among
  /// them gets that one in its own history.
  virtual void replay_with(std::vector<std::string> notes) = 0;
  /// The files and variables in which the last run differs from the one saved in `folder`, in
  /// words. None if the folder does not tell.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> changes_since(
      const std::string& folder) const = 0;
};

}  // namespace causalcheck
