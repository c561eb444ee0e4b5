#include "adapters/hosts/child/home.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

namespace causalcheck {

Result<Home> find_home(const BackendUrl& url, AddressOf names) {
  const std::filesystem::path address = url.address;
  if (address.filename() == kStoreName) return Home{std::nullopt, url.address};
  const auto failed = [&](std::string_view why) {
    return Error(
        ErrorCode::kUnavailable,
        fmt::format("{}: cannot make a store {} {}: {}; name another place, or leave the "
                    "address out for a temporary one",
                    url.name, names == AddressOf::kFolder ? "in" : "beside", url.address, why));
  };
  if (!url.address.empty() && names == AddressOf::kFolder && ::mkdir(address.c_str(), 0777) != 0 &&
      errno != EEXIST) {
    return failed(std::generic_category().message(errno));
  }
  std::error_code error;
  std::filesystem::path place = address;
  // A link may lead to another disk.
  if (names == AddressOf::kFile && !url.address.empty()) {
    place = std::filesystem::weakly_canonical(std::filesystem::absolute(address, error), error);
  }
  if (error) return failed(error.message());
  if (names == AddressOf::kFile) place = place.parent_path();
  Result<TemporaryFolder> folder = url.address.empty()
                                       ? TemporaryFolder::make(url.name)
                                       : TemporaryFolder::make_in(place.string(), url.name);
  if (folder.has_error()) {
    return url.address.empty() ? folder.error() : failed(folder.error().text);
  }
  Home home;
  home.folder.emplace(*std::move(folder));
  home.store = fmt::format("{}/{}", home.folder->path(), kStoreName);
  return home;
}

}  // namespace causalcheck
