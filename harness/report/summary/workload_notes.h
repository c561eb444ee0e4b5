#pragma once

#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// What a failure's history does not show, a sentence each: the unusual values that it involves,
/// and the declaration that would allow it. `plan` is the explicit plan of the run.
[[nodiscard]] std::vector<std::string> workload_notes(const Plan& plan, const History& history,
                                                      const Report& report);

/// workload_notes as a paragraph that follows an explanation; empty if there are none.
[[nodiscard]] std::string notes_section(const Plan& plan, const History& history,
                                        const Report& report);

/// The notes as indented lines.
[[nodiscard]] std::string note_lines(const std::vector<std::string>& notes);

}  // namespace causalcheck
