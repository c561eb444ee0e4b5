#include "adapters/hosts/cluster/plain_path.h"

#include <fmt/format.h>

#include <filesystem>
#include <string_view>
#include <system_error>

namespace causalcheck {

Result<PlainPath> PlainPath::to(const std::string& directory) {
  namespace fs = std::filesystem;
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-";
  if (directory.size() <= kBytesMax && directory.find_first_not_of(kPlain) == std::string::npos) {
    return PlainPath(directory, nullptr);
  }
  const auto refused = [&](const std::string& why) {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("commands need a plain path to {}, and no link to it can be made in "
                             "/tmp: {}; set TMPDIR to a short path of letters, digits and /._-",
                             directory, why));
  };
  Result<std::unique_ptr<Supervisor>> keeper = Supervisor::start();
  if (keeper.has_error()) return keeper.error();
  const Result<std::string> place = (*keeper)->ask("folder /tmp/causalcheck-link-XXXXXX");
  if (place.has_error()) return refused(place.error().text);
  const std::string link = *place + "/cluster";
  std::error_code error;
  fs::create_directory_symlink(directory, link, error);
  // The directory's own permissions say which users reach it.
  if (!error) {
    fs::permissions(*place, fs::perms::group_exec | fs::perms::others_exec, fs::perm_options::add,
                    error);
  }
  if (error) return refused(error.message());
  return PlainPath(link, *std::move(keeper));
}

}  // namespace causalcheck
