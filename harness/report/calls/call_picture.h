#pragma once

#include <string>
#include <string_view>

#include "checker/explain/counterexample.h"
#include "harness/report/conflict/conflict_svg.h"

namespace causalcheck {

/// `counterexample` is that of `violation`. A cycle of transactions gets a box for each, and
/// labelled edges. Any other failure gets a timeline with a bar for each call and fault. `use` and
/// `id` are as for conflict_svg.
[[nodiscard]] std::string call_picture(const Counterexample& counterexample,
                                       const Violation& violation, const History& history,
                                       SvgUse use, std::string_view id);

}  // namespace causalcheck
