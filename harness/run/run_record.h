#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/faults/fault_injector.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/record/recorder.h"
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {

struct RemoteRun;

/// What a Runner knows of its last run, and the files that it makes of that. The functions are
/// those of Runner.
struct LastRun {
  const History& history;
  const Recorder* recorder;         // null if a call never returned
  const ThreadsScheduler* threads;  // null unless it has noted the draws of the calls
  const FaultInjector* faults;      // null without faults
  const std::vector<std::uint32_t>& consumed;
  const Cascade::Could& could;
  bool on_threads = false;
  bool in_folder = false;
  const RemoteRun* remote = nullptr;  // if set, only `history` is valid beside it

  [[nodiscard]] Plan explicit_plan(const Plan& plan) const;
  [[nodiscard]] Plan script_plan(const Plan& plan) const;
  [[nodiscard]] HistoryFile history_file(const Plan& plan) const;
};

/// Replaces the id of a run in `text` by {run}, and the path of a temporary folder by {folder}.
void hide_names_of_run(const std::string& id, std::string& text);

/// The header of the history of `plan`, whose choices are explicit.
[[nodiscard]] HistoryHeader header_of_run(const Plan& plan);

}  // namespace causalcheck
