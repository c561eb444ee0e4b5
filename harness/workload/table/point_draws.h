#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Arms visits of some of the `buggify` points `names` in the script of `plan`, in place of those
/// that it has. `nodes` is 0 off a network. Returns whether the script has changed.
///
/// What one name gets depends only on the seed and the script. So once a run has been repeated with
/// the names that it reaches, it does not matter which others the campaign has met.
bool arm_points(const std::set<std::string>& names, std::uint32_t nodes, Plan& plan);

}  // namespace causalcheck
