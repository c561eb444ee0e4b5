#pragma once

#include <string>

#include "harness/run/record/recorder.h"
#include "harness/run/run.h"

// How the result of a run that came to no proper end is amended and explained.
namespace causalcheck {

/// Marks the run as cut off: what broke stands, and what held says nothing.
void cut_off_by(std::string why, Report& report);

[[nodiscard]] bool has_unexplained_errors(const RunResult& result);

/// Makes a run with errors or exits unknown, because the harness may be to blame. Wrong results
/// stand.
void excuse_store(const std::string& why, const History& history, RunResult& result);

/// The power was cut of a folder that never changed. If the store had taken data before, it keeps
/// them elsewhere, and the run has no verdict.
void doubt_unused_folder(const History& history, Report& report);

/// A hint for a store that an unusual value may have brought down; empty if there is none.
[[nodiscard]] std::string advice_on_values(const Recorder& recorder);

/// Why the run has no verdict, after its final read has failed with `error`.
[[nodiscard]] std::string final_read_failure(const History& history, const std::string& error);

inline constexpr const char* kUnexplainedError = "a call failed, and no fault explains it";

/// Fills in RunResult::errors from the calls of `history`. One run has no error rate, so a script
/// that has such an error does not hold.
void add_unexplained_errors(const History& history, RunResult& result);

}  // namespace causalcheck
