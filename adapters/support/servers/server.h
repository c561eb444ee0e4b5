#pragma once

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/supervisor.h"
#include "harness/store/server_logs.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A server to start.
struct ServerCommand {
  std::string name{};               // "redis-primary": names its log, and it in messages
  std::vector<std::string> argv{};  // the program: absolute, or looked up in PATH
  std::filesystem::path folder{};   // where it runs; `<name>.log` is written here, too
  /// Who runs it when we are root: a name, or "#65001" for a bare number, which is the group's as
  /// well. Empty: as we are.
  std::string user{};
};

/// A server that runs for us: one process and all that it starts.
///
/// Under a supervisor, which kills them all when this object, or this process, ends in whatever
/// way. What the server prints goes to its log. All of it from any thread, but one call at a time
/// of `kill` and `start_again`.
class Server {
 public:
  /// Whether it answers. Called from the thread that starts it, time and again.
  using Ready = std::function<bool()>;

  /// Starts it and waits until `ready`. Errors: kUnavailable when it cannot be run, ends before it
  /// is ready or is not ready within `limit`, with the end of its log.
  [[nodiscard]] static Result<std::unique_ptr<Server>> start(ServerCommand command,
                                                             const Ready& ready,
                                                             std::chrono::milliseconds limit);

  /// SIGKILL to all of it; returns when none is left.
  void kill();
  /// The same for a long fault: until `start_again`, its end is no death that has to be reported.
  void take_down();
  /// Likewise, but the server goes on until it exits by itself.
  void allow_exit() { taken_down_ = true; }
  /// Likewise, and SIGTERM to all of it, as a service manager sends it.
  void ask_to_exit();
  /// The one that was started and its descendants, as far as they are left.
  [[nodiscard]] std::vector<pid_t> processes() const;
  [[nodiscard]] bool is_taken_down() const { return taken_down_; }
  /// After `kill`, or when it ended by itself. Its log is appended to. Errors: as of `start`.
  [[nodiscard]] Result<void> start_again(const Ready& ready, std::chrono::milliseconds limit);
  /// SIGSTOP and SIGCONT to all of it. Errors: kUnavailable when it does not run.
  [[nodiscard]] Result<void> pause();
  [[nodiscard]] Result<void> resume();

  /// Whether the process that was started is there (a paused one is).
  [[nodiscard]] bool alive() const;
  /// Whether it has ended with exit code 0.
  [[nodiscard]] bool has_succeeded() const { return state() == "ended with exit code 0"; }
  /// Whether a user, a limit or a full disk has ended it, and neither we nor its own code.
  [[nodiscard]] bool has_ended_from_outside() const;
  /// "alive", "ended with exit code 1", "ended by signal 9".
  [[nodiscard]] std::string state() const;
  /// The end of its log.
  [[nodiscard]] std::string last_words() const;
  [[nodiscard]] const ServerCommand& command() const { return command_; }
  [[nodiscard]] std::filesystem::path log() const;
  /// For OwnsServers: what an artifact keeps of it.
  [[nodiscard]] ServerLog server_log() const;
  /// Its supervisor, which looks after mounts as well.
  [[nodiscard]] Supervisor& supervisor() { return *supervisor_; }

 private:
  Server(ServerCommand command, std::unique_ptr<Supervisor> supervisor)
      : command_(std::move(command)), supervisor_(std::move(supervisor)) {}

  const ServerCommand command_;
  const std::unique_ptr<Supervisor> supervisor_;
  std::atomic<bool> taken_down_{false};
};

/// Makes `path` and all that is in it belong to `user`, as ServerCommand::user names one; does
/// nothing when we are not root or `user` is empty. Errors: kUnavailable.
[[nodiscard]] Result<void> give_to(const std::filesystem::path& path, const std::string& user);

/// Whether this process is root, and not only user 0 of a namespace that has no other users.
[[nodiscard]] bool can_change_user();

}  // namespace causalcheck
