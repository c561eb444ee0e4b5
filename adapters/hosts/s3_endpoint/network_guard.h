#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck::s3 {

/// Keeps a process and its descendants from every network address but one port of 127.0.0.1.
///
/// A seccomp filter stops each system call that names a peer, until `answer` has looked at the
/// address. Unlike a network namespace, that needs no privilege on Ubuntu or in Docker, and tells
/// which address was refused. It guards against mistakes, and not against a hostile program.
class NetworkGuard {
 public:
  explicit NetworkGuard(std::uint16_t port) : port_(port) {}

  /// Calls `spawn`, which starts the process, and returns its id. This is done once.
  [[nodiscard]] pid_t start(const std::function<pid_t()>& spawn);
  /// False if this machine allows no guard, so that the process may reach any address.
  [[nodiscard]] bool is_in_force() const { return is_in_force_; }

  /// It is readable while a system call waits for `answer`. It may be -1.
  [[nodiscard]] int descriptor() const { return listener_.get(); }
  /// Lets one such call run, or fails it with EACCES.
  void answer();
  /// Says what was refused last, once.
  [[nodiscard]] std::optional<std::string> take_refusal() { return std::exchange(refusal_, {}); }

 private:
  const std::uint16_t port_;
  FileDescriptor listener_{};
  bool is_in_force_ = false;
  std::optional<std::string> refusal_{};
  std::jthread parent_{};  // of the process, which inherits the filter from this thread
};

}  // namespace causalcheck::s3
