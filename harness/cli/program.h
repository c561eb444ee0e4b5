#pragma once

namespace causalcheck::cli {

/// Parses the command line, runs the command and returns its exit code.
[[nodiscard]] int run_program(int argc, const char* const* argv);

}  // namespace causalcheck::cli
