#include "adapters/support/servers/server_folder.h"

namespace causalcheck {

Result<ServerFolder> ServerFolder::make(std::string_view purpose) { return make(purpose, {}); }

Result<ServerFolder> ServerFolder::make(std::string_view purpose,
                                        const std::filesystem::path& place) {
  Result<std::unique_ptr<Supervisor>> supervisor = Supervisor::start();
  if (supervisor.has_error()) return supervisor.error();
  Result<std::string> path = (*supervisor)->make_folder(purpose, place);
  if (path.has_error()) return path.error();
  return ServerFolder(*std::move(supervisor), *std::move(path));
}

}  // namespace causalcheck
