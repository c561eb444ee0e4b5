#pragma once

#include <string>
#include <vector>

#include "adapters/hosts/cluster/cluster_file.h"
#include "adapters/hosts/virtual_time/clock.h"
#include "adapters/hosts/virtual_time/simulator.h"
#include "harness/run/remote_run.h"

namespace causalcheck {

/// A line of merged.log.
struct MergedLine {
  virtual_time::Nanos time = 0;
  std::string source{};  // "n1", "FAULT", "A"
  std::string text{};
};

/// When each call of a table began and returned, and what each fault of a disk lost. Only a run
/// with long faults has these times. Reading the clock for others would change their schedules.
[[nodiscard]] std::vector<MergedLine> lines_of_history(const RemoteRun& run);

/// `lines` and what the hosts have logged, in the order of virtual time.
[[nodiscard]] std::string merged_log_text(std::vector<MergedLine> lines,
                                          const std::vector<virtual_time::LogLine>& log,
                                          const std::vector<NodePlace>& places);

}  // namespace causalcheck
