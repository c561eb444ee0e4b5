#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/hosts/cluster/cluster_file.h"

namespace causalcheck {

/// All that a simulated run depends on beside its plan, as hashes by name: "file /usr/bin/etcd",
/// "variable PATH", "the kernel".
using SimulationInputs = std::map<std::string, std::string>;

/// Of a run of `cluster` that has tried to read `files`, on this machine and with this environment.
[[nodiscard]] SimulationInputs simulation_inputs(const ClusterFile& cluster,
                                                 const std::set<std::string>& files);

/// A line for each, and back. Other lines are passed over.
[[nodiscard]] std::string inputs_to_text(const SimulationInputs& inputs);
[[nodiscard]] SimulationInputs inputs_in(const std::string& text);

/// The first few differences, in words: "file /usr/bin/etcd has changed".
[[nodiscard]] std::vector<std::string> changes_between(const SimulationInputs& then,
                                                       const SimulationInputs& now);

}  // namespace causalcheck
