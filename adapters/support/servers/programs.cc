#include "adapters/support/servers/programs.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <vector>

#include "adapters/support/servers/child_process.h"
#include "harness/support/files/own_program.h"

namespace causalcheck {
namespace {

// Below the range from which Linux takes ports for outgoing connections
// (net.ipv4.ip_local_port_range begins at 32768), so that none of those is there first.
constexpr std::uint32_t kFirstPort = 20'000;
constexpr std::uint32_t kPorts = 12'000;

bool is_free(std::uint16_t port) {
  const FileDescriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return false;
  // As servers do: what is left of a closed connection does not count.
  const int yes = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

/// Sets the port aside: open when nobody else had done so. To look whether it is free is not
/// enough, for two that look at one time find it free, and one of them then talks to the other's
/// server.
FileDescriptor claim(std::uint16_t port) {
  FileDescriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // A name that begins with a zero is in no folder: only one can have it, and it goes with the
  // socket, however its process ends.
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = fmt::format("causalcheck-port-{}", port);
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (!socket.is_open() ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0) {
    return {};
  }
  return socket;
}

}  // namespace

Result<Port> free_port() {
  // Harnesses that start at one time do not look in one order.
  std::uint32_t start = 0;
  if (::getrandom(&start, sizeof start, 0) != sizeof start) {
    start = static_cast<std::uint32_t>(::getpid());
  }
  for (std::uint32_t i = 0; i < kPorts; ++i) {
    const auto port = static_cast<std::uint16_t>(kFirstPort + (start % kPorts + i) % kPorts);
    FileDescriptor claimed = claim(port);
    if (claimed.is_open() && is_free(port)) return Port(port, std::move(claimed));
  }
  return Error(ErrorCode::kUnavailable, "no port of 127.0.0.1 is free");
}

Result<std::filesystem::path> find_program(std::string_view name, std::string_view debian_package,
                                           std::span<const std::string> more_folders) {
  std::vector<std::string> folders = folders_of_path();
  // A user's PATH often lacks those where servers are.
  folders.insert(folders.end(), {"/usr/local/sbin", "/usr/sbin", "/usr/local/bin", "/usr/bin"});
  folders.insert(folders.end(), more_folders.begin(), more_folders.end());
  if (auto file = find_executable(name, folders)) return *std::move(file);
  return Error(ErrorCode::kUnavailable,
               fmt::format("the program {} is missing; install the Debian package {}", name,
                           debian_package));
}

std::optional<std::filesystem::path> find_own_helper(std::string_view name,
                                                     std::string_view built) {
  std::vector<std::filesystem::path> places;
  if (const std::filesystem::path folder = own_program().parent_path(); !folder.empty()) {
    places.push_back(folder / name);
    places.push_back(folder.parent_path() / CAUSALCHECK_HELPERS_FROM_PREFIX / name);
  }
  places.emplace_back(built);
  places.push_back(std::filesystem::path(CAUSALCHECK_HELPERS_INSTALLED) / name);
  for (std::filesystem::path& place : places) {
    if (::access(place.c_str(), X_OK) == 0) return std::move(place);
  }
  return std::nullopt;
}

}  // namespace causalcheck
