#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/hosts/cluster/cluster_file.h"

namespace causalcheck {

struct InputHash {
  std::string digits{};
  /// Of something that may hold a secret. It is a `private_hash`, which no other machine can check.
  bool is_private = false;
};

/// All that a simulated run depends on beside its plan, by name: "file /usr/bin/etcd", "variable
/// PATH", "the kernel".
using SimulationInputs = std::map<std::string, InputHash>;

/// Of a run of `cluster` on this machine that had `variables`, and has tried to read `files`.
[[nodiscard]] SimulationInputs simulation_inputs(
    const ClusterFile& cluster, const std::map<std::string, std::string>& variables,
    const std::set<std::string>& files);

/// A line for each.
[[nodiscard]] std::string inputs_to_text(const SimulationInputs& inputs);

/// The first few differences from the inputs whose text is `saved`, in words: "file /usr/bin/etcd
/// has changed".
[[nodiscard]] std::vector<std::string> input_changes(const std::string& saved,
                                                     const SimulationInputs& now);

}  // namespace causalcheck
