#pragma once

#include <filesystem>
#include <string>

#include "harness/cli/adapter_skeleton.h"

namespace causalcheck::cli {

/// One test with a table, laid out for the existing `project`. Paths and texts still have the
/// placeholders of the name. An empty `language` is taken from the project's files.
/// Errors: a language that is unknown, or that the files do not decide.
[[nodiscard]] Attempt<Skeleton> test_skeleton(std::string language,
                                              const std::filesystem::path& project,
                                              const OwnPlace& place);

}  // namespace causalcheck::cli
