#pragma once

#include <string>

#include "harness/campaign/campaign.h"
#include "harness/store/served_store.h"

namespace causalcheck {

inline constexpr const char* kNodeTestFile = "regression.test.cjs";
inline constexpr const char* kPythonTestFile = "test_regression.py";
inline constexpr const char* kCppTestFile = "regression_test.cc";

/// Writes a test for `shrunk` into `found.shrunk_folder`, if the adapter is in Node.js, Python or
/// C++. `is_scheduled`: CausalCheck chose which client ran when. Returns the name of its file, or
/// an empty text. Errors: as the system says.
[[nodiscard]] Attempt<std::string> write_regression_test(const CampaignOptions& options,
                                                         const FoundViolation& found,
                                                         const ShrinkResult& shrunk,
                                                         const ServedStore& store,
                                                         bool is_scheduled);

}  // namespace causalcheck
