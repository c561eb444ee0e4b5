#pragma once

#include <filesystem>
#include <string>

#include "harness/cli/adapter_skeleton.h"

namespace causalcheck::cli {

[[nodiscard]] bool is_in_go_module(const std::filesystem::path& folder);

/// The test of the Go package in `project`. `library` is the path of our library, as a shell word.
///
/// Only a `replace` can resolve the module path `causalcheck`, and that does not reach the users of
/// a module. So the test gets a module of its own. It lies below the package, which lets it import
/// internal packages too.
[[nodiscard]] Skeleton go_test_skeleton(const std::filesystem::path& project,
                                        const std::string& library);

}  // namespace causalcheck::cli
