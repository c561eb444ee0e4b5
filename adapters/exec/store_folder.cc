#include "adapters/exec/store_folder.h"

#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "harness/files/folders.h"
#include "harness/files/temporary_folder.h"

namespace causalcheck {

ChildSetup setup_with_folder() {
  Result<TemporaryFolder> home = TemporaryFolder::make("store");
  if (home.has_error()) return {};
  std::error_code error;
  const std::string data =
      std::filesystem::absolute(home->path() + kWatchedName + '/' + kDataName, error);
  if (error || !make_folders(data)) return {};
  return {.variables = {{"CAUSALCHECK_FOLDER", data}},
          .home = std::make_shared<TemporaryFolder>(*std::move(home))};
}

}  // namespace causalcheck
