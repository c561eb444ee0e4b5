#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/run/run_again.h"
#include "harness/shrink/shrink.h"
#include "harness/store/served_store.h"

namespace causalcheck {

inline constexpr const char* kNodeTestFile = "regression.test.cjs";
inline constexpr const char* kPythonTestFile = "test_regression.py";
inline constexpr const char* kCppTestFile = "regression_test.cc";

/// What a regression test needs to know beside the shrunk run.
struct TestOrigin {
  std::string backend{};  // as the user named it
  Environment environment{};
  std::uint64_t seed = 0;
  std::string headline{};                       // of the failure
  std::string folder{};                         // of the shrunk run
  Replays replays{};                            // of it
  std::vector<std::string> replay_arguments{};  // of the command that replays it
  bool is_scheduled = false;                    // CausalCheck chose which client ran when
};

/// Writes a test for `shrunk` into its folder, if the adapter is in Node.js, Python or C++. Returns
/// the name of its file, or an empty text. Errors: as the system says.
[[nodiscard]] Attempt<std::string> write_regression_test(const TestOrigin& origin,
                                                         const ShrinkResult& shrunk,
                                                         const ServedStore& store);

}  // namespace causalcheck
