#pragma once

#include <set>
#include <string>

#include "adapters/hosts/cluster/cluster_file.h"

namespace causalcheck {

/// What a simulation would hide from its programs, if the user had not named it.
struct NamedInputs {
  std::set<std::string> variables{};
  std::set<std::string> paths{};  // that exist in /tmp and /dev/shm
};

/// Those of `--env`, of the commands of `file`, of the scripts and configuration files that those
/// lead to, and of the values of variables. It reads words, and runs nothing.
[[nodiscard]] NamedInputs inputs_named_by(const ClusterFile& file);

}  // namespace causalcheck
