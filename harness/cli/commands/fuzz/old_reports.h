#pragma once

#include <CLI/App.hpp>

#include "harness/cli/commands/fuzz/fuzz_arguments.h"

namespace causalcheck::cli {

/// Removes the page, the JUnit file and the metrics that an earlier campaign has left where `a`
/// asks for them. Whatever ends this campaign early, the old verdict cannot be taken for its own.
/// A file that no campaign has written stays.
void remove_old_reports(const FuzzArguments& a);

/// The same for a command line of `fuzz` that was refused while it was parsed.
void remove_old_reports(const CLI::App& fuzz);

}  // namespace causalcheck::cli
