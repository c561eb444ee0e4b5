#pragma once

#include <filesystem>
#include <string>
#include <system_error>

#include "harness/support/refusal.h"

namespace causalcheck {

/// Makes the folder and those above it, as far as they are not there.
/// Errors: whatever the system says, with the path.
[[nodiscard]] inline Attempt<void> make_folders(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) return {};
  return Refusal::because("the folder " + path + " could not be made: " + error.message());
}

}  // namespace causalcheck
