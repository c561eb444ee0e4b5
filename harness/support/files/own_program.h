#pragma once

#include <filesystem>

namespace causalcheck {

/// The file that starts this program again. Empty if /proc does not tell.
[[nodiscard]] std::filesystem::path own_program();

}  // namespace causalcheck
