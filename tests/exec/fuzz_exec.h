#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/program.h"

// The program, the examples behind `exec:`, and campaigns on them.
namespace causalcheck {

inline const std::string kProgram = CAUSALCHECK_PROGRAM;
inline const std::string kExamples = std::string(CAUSALCHECK_SOURCE_DIR) + "/examples/exec/";

inline bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

inline Ran fuzz(const std::string& command, const std::string& flags) {
  return run_in_shell(kProgram + " fuzz 'exec:" + command + "' " + flags + " --out '' 2>&1");
}

/// Under CAUSALCHECK_CI a missing interpreter also fails the test.
inline bool can_run(const std::string& interpreter) {
  const bool found = run_in_shell(interpreter + " --version 2>&1").exit_code == 0;
  EXPECT_TRUE(found || std::getenv("CAUSALCHECK_CI") == nullptr) << interpreter << " is missing";
  return found;
}

}  // namespace causalcheck
