#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "adapters/support/servers/supervisor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A path to a directory that needs no quoting in a shell, a URL or a configuration file: it has
/// only letters, digits and `/._-`. No quoting would be right in all the places where a command may
/// put a placeholder.
///
/// A directory whose own path has other characters, or is too long, is reached through a symbolic
/// link in /tmp. The link goes with this object, and with this process.
class PlainPath {
 public:
  static constexpr std::size_t kBytesMax = 200;

  /// `directory` is absolute. Errors: kUnavailable if a link is needed and cannot be made.
  [[nodiscard]] static Result<PlainPath> to(const std::string& directory);

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  PlainPath(std::string path, std::unique_ptr<Supervisor> keeper)
      : path_(std::move(path)), keeper_(std::move(keeper)) {}

  std::string path_;
  std::unique_ptr<Supervisor> keeper_;  // removes the link; null if there is none
};

}  // namespace causalcheck
