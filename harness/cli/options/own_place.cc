#include "harness/cli/options/own_place.h"

#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

#include "adapters/support/servers/child_process.h"
#include "harness/support/files/own_program.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

bool has_package(const fs::path& prefix) {
  std::error_code error;
  for (const char* library : {"lib", "lib64"}) {
    if (fs::exists(prefix / library / "cmake" / "causalcheck", error)) return true;
  }
  // Debian has a folder for each architecture.
  for (const fs::directory_entry& entry : fs::directory_iterator(prefix / "lib", error)) {
    if (fs::exists(entry.path() / "cmake" / "causalcheck", error)) return true;
  }
  return false;
}

/// The program that `causalcheck` starts; empty when it starts none.
fs::path program_in_path() {
  std::vector<std::string> folders = folders_of_path();
  // These are in the PATH of npx, not of the user.
  std::erase_if(folders, [](const std::string& one) { return one.ends_with("node_modules/.bin"); });
  const std::optional<fs::path> program = find_executable("causalcheck", folders);
  std::error_code error;
  return program ? fs::canonical(*program, error) : fs::path();
}

std::string libraries_near(const fs::path& program) {
  std::error_code error;
  for (fs::path at = program.parent_path(); at.has_relative_path(); at = at.parent_path()) {
    for (const char* const folder : {"share/causalcheck", "libraries"}) {
      if (fs::exists(at / folder / "node/causalcheck.js", error)) return (at / folder).string();
    }
  }
  return {};
}

}  // namespace

OwnPlace own_place() {
  OwnPlace place;
  std::error_code error;
  const fs::path program = own_program();
  if (program.empty()) return place;
  place.libraries = libraries_near(program);
  fs::path folder = program.parent_path();
  if (has_package(folder.parent_path())) place.prefix = folder.parent_path().string();
  for (fs::path at = folder; place.prefix.empty() && at.has_relative_path();
       at = at.parent_path()) {
    if (!fs::exists(at / "CMakeCache.txt", error)) continue;
    place.build = at.string();
    if (fs::exists(at / "causalcheck", error)) folder = at;
    break;
  }
  if (program_in_path() != program) place.path = folder.string();
  return place;
}

}  // namespace causalcheck::cli
