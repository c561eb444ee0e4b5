#pragma once

#include <string>
#include <string_view>

#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Reads the value of `--vary`: dimensions separated by commas, "all" or "none".
/// Errors: a word that is none of them.
[[nodiscard]] Attempt<Variety> parse_variety(std::string_view list);

/// The list that parse_variety reads back into the dimensions of `variety`.
[[nodiscard]] std::string variety_list(const Variety& variety);

}  // namespace causalcheck
