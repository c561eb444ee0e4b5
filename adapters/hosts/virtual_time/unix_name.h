#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <string>

#include "adapters/hosts/virtual_time/errors.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {

inline FileDescriptor unix_socket() {
  return FileDescriptor(
      checked(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), "make a socket"));
}

/// An abstract name, which only our network namespace knows.
class UnixName {
 public:
  explicit UnixName(const std::string& name)
      : size_(static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size())) {
    name.copy(&address_.sun_path[1], name.size());
  }

  // Each returns 0 or an error number.
  [[nodiscard]] int bind(int file) const { return ::bind(file, get(), size_) == 0 ? 0 : errno; }
  [[nodiscard]] int connect(int file) const {
    return ::connect(file, get(), size_) == 0 ? 0 : errno;
  }

  /// The kernel frees a name when the last descriptor of its socket is closed.
  [[nodiscard]] bool is_taken() const { return bind(unix_socket().get()) == EADDRINUSE; }

 private:
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }
  sockaddr_un address_{AF_UNIX, {}};
  socklen_t size_;
};

}  // namespace causalcheck::virtual_time
