#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace causalcheck::cli {

/// The folder in which the run at `saved` was made, if `backend` names its program or cluster file
/// by a relative path that leads nowhere from here. It is the nearest folder above `saved` that has
/// that file.
[[nodiscard]] std::optional<std::filesystem::path> folder_of_first_run(const std::string& backend,
                                                                       const std::string& saved);

}  // namespace causalcheck::cli
