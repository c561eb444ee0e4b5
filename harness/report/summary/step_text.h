#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/store/simulated.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// In the artifact of a simulated run: all of step_lines.
inline constexpr const char* kStepsFile = "steps.txt";

inline constexpr std::string_view kLeakAdvice =
    "Something escapes the simulation: state that outlives a run, such as a variable of a module, "
    "or input that is not gated, such as a socket.";

inline constexpr std::string_view kOtherRequestsNote =
    "two runs of one plan made different requests, as a library with threads and random numbers of "
    "its own may. Each run is checked by itself, and a failure says how often it recurs";

/// Without timers, and with every step at the time 0.
[[nodiscard]] std::vector<SimulatedStep> without_times(std::vector<SimulatedStep> steps);

/// A heading, and a line for each call, storage call and return, in the order of their effects.
/// If there are more than `lines_max`, they are only counted.
[[nodiscard]] std::vector<std::string> step_lines(const std::vector<SimulatedStep>& steps,
                                                  std::size_t lines_max = SIZE_MAX);

/// Appends to `notes` as much of that as a report has room for.
void add_step_notes(const std::vector<SimulatedStep>& steps, std::vector<std::string>& notes);

/// Writes kStepsFile into `folder`, unless there are no steps. Errors: as the system says.
[[nodiscard]] Attempt<void> write_steps(const std::string& folder,
                                        const std::vector<SimulatedStep>& steps);

/// "step 7:", and a line for what each run did there. None if the runs are the same.
[[nodiscard]] std::optional<std::string> first_other_step(const std::vector<SimulatedStep>& first,
                                                          const std::vector<SimulatedStep>& second);

}  // namespace causalcheck
