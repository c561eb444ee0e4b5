#include "adapters/hosts/exec/store_folder.h"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "adapters/hosts/disk/boot_state.h"
#include "adapters/hosts/disk/outside_files.h"
#include "harness/support/files/folders.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

ChildSetup setup_with_folder() {
  Result<TemporaryFolder> home = TemporaryFolder::make("store");
  if (home.has_error()) return {};
  std::error_code error;
  const std::string data =
      std::filesystem::absolute(home->path() + kWatchedName + '/' + kDataName, error);
  if (error || !make_folders(data)) return {};
  ChildSetup setup{.variables = {{"CAUSALCHECK_FOLDER", data}, {kUnguardedVariable, "1"}},
                   .home = std::make_shared<TemporaryFolder>(*std::move(home)),
                   .earlier_ipc_objects = ipc_objects()};
  // Reports are looked for on standard error.
  for (const char* const name : {"ASAN_OPTIONS", "LSAN_OPTIONS", "MSAN_OPTIONS", "TSAN_OPTIONS",
                                 "UBSAN_OPTIONS", "GORACE"}) {
    const char* const options = std::getenv(name);
    if (options == nullptr || !std::string_view(options).contains("log_path")) continue;
    setup.variables[name] = std::string(options) + ":log_path=stderr";
  }
  return setup;
}

void guard_outside_files(const std::string& command, ChildSetup& setup) {
  setup.variables[kUnguardedVariable] = "";
  if (setup.home != nullptr && setup.outside == nullptr)
    setup.outside = std::make_shared<OutsideFiles>(command, setup.home->path());
}

}  // namespace causalcheck
