#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

class ChildProcess;

/// The harness's end of one `causalcheck-supervisor` (adapters/support/servers/supervisor_main.cc):
/// a process that cleans up behind us when this object, or this process, ends in whatever way.
///
/// All of it from any thread.
class Supervisor {
 public:
  /// Starts one for the program that `words` name (FOLDER LOG USER PROGRAM ARGUMENT...), or without
  /// words one that looks after mounts and folders only. Errors: kUnavailable when the supervisor's
  /// program cannot be found or started.
  [[nodiscard]] static Result<std::unique_ptr<Supervisor>> start(
      const std::vector<std::string>& words = {});
  /// Returns when all that it looked after is gone.
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  /// The answer to a command of supervisor_main.cc, without the "ok". Errors: kUnavailable with the
  /// text after "error", or when the supervisor is gone or silent.
  [[nodiscard]] Result<std::string> ask(std::string_view command);

  /// A new TCP socket in its network namespace, which the caller closes. Errors: as of `ask`.
  [[nodiscard]] Result<int> make_socket();

  /// From here on `path`, absolute, is unmounted at the end, and its loop device detached. Before
  /// the mount is made rather than after: what is not mounted costs nothing.
  [[nodiscard]] Result<void> guard_mount(const std::filesystem::path& path);
  /// It was unmounted.
  [[nodiscard]] Result<void> forget_mount(const std::filesystem::path& path);
  /// Makes `causalcheck-<purpose>-XXXXXX` below $TMPDIR or /tmp, which goes at the end with all
  /// that is in it, after the server and the mounts. Its absolute path. With `place` it is there.
  [[nodiscard]] Result<std::string> make_folder(std::string_view purpose);
  [[nodiscard]] Result<std::string> make_folder(std::string_view purpose,
                                                const std::filesystem::path& place);

 private:
  Supervisor(int socket, std::unique_ptr<ChildProcess> process);
  [[nodiscard]] Result<std::string> exchange(std::string_view command, int* passed);
  /// What comes within the time; false: the end, or too late. `passed`, if not null, gets the
  /// descriptor that comes with it.
  bool receive(std::string& bytes, std::chrono::steady_clock::time_point until,
               int* passed = nullptr) const;

  const int socket_;
  const std::unique_ptr<ChildProcess> process_;
  std::mutex mutex_{};  // one question at a time
};

}  // namespace causalcheck
