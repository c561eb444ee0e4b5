#pragma once

#include <filesystem>
#include <string>
#include <system_error>

#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"

namespace causalcheck {

inline constexpr const char* kDefaultReplayOut = "causalcheck-replay";

/// Makes the folder of a command's output. Git ignores the default ones; any other is the user's,
/// and may hold files to commit. Errors: the system's.
[[nodiscard]] inline Attempt<void> make_out_folder(const std::string& path) {
  if (Attempt<void> made = make_folders(path); !made) return made;
  const std::filesystem::path rules = std::filesystem::path(path) / ".gitignore";
  std::error_code error;
  const std::filesystem::path name = rules.parent_path().filename();
  if ((name != "causalcheck-out" && name != kDefaultReplayOut) || exists(rules, error)) return {};
  return write_file_atomically(rules.string(), "*\n");
}

}  // namespace causalcheck
