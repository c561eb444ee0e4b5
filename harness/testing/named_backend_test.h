#pragma once

#include <functional>
#include <string>

#include "harness/testing/backend_test.h"

namespace causalcheck {

/// As `test_backend`, with the saved failures and the messages that tests have in all languages
/// (harness/campaign/named_test.h). `make` has applied `environment`, which plans record.
[[nodiscard]] BackendTestResult test_named_backend(
    const BackendMaker& make, const BackendTestOptions& options, const Environment& environment,
    const BackendTestName& name, const std::function<void(const std::string&)>& say);

}  // namespace causalcheck
