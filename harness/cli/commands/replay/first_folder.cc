#include "harness/cli/commands/replay/first_folder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <vector>

#include "adapters/hosts/exec/exec_adapter.h"
#include "harness/store/backend_url.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

// The paths of other backends are stores, and a store of that name elsewhere is not ours to open.
std::vector<std::string> relative_files_of(const std::string& backend) {
  const Result<BackendUrl> url = parse_backend_url(backend);
  if (url && url->name == "exec") return relative_files_in(url->address);
  if (url && url->name == "cluster" && fs::path(url->address).is_relative()) return {url->address};
  return {};
}

// Anybody can leave a program in a folder such as /tmp.
bool is_own_file(const fs::path& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) && facts.st_uid == ::geteuid();
}

}  // namespace

std::optional<fs::path> folder_of_first_run(const std::string& backend, const std::string& saved) {
  const std::vector<std::string> files = relative_files_of(backend);
  std::error_code missing;
  if (std::ranges::any_of(files,
                          [&](const std::string& file) { return fs::exists(file, missing); }))
    return std::nullopt;
  for (fs::path folder = fs::canonical(saved, missing); folder.has_relative_path();) {
    folder = folder.parent_path();
    if (std::ranges::any_of(files,
                            [&](const std::string& file) { return is_own_file(folder / file); }))
      return folder;
  }
  return std::nullopt;
}

}  // namespace causalcheck::cli
