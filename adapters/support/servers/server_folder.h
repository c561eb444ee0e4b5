#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "adapters/support/servers/supervisor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A folder below $TMPDIR or /tmp for servers: it goes, with all that is in it, when this object,
/// or this process, ends in whatever way. So it has to outlive what runs in it. Move-only.
class ServerFolder {
 public:
  /// Makes `causalcheck-<purpose>-XXXXXX`, in `place` if there is one. Errors: kUnavailable.
  [[nodiscard]] static Result<ServerFolder> make(std::string_view purpose);
  [[nodiscard]] static Result<ServerFolder> make(std::string_view purpose,
                                                 const std::filesystem::path& place);

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  ServerFolder(std::unique_ptr<Supervisor> supervisor, std::string path)
      : supervisor_(std::move(supervisor)), path_(std::move(path)) {}

  std::unique_ptr<Supervisor> supervisor_;  // whose end is the folder's; null when moved from
  std::string path_;
};

}  // namespace causalcheck
