#pragma once

#include <sys/types.h>

#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/s3_endpoint/clock/client_clock.h"
#include "adapters/hosts/s3_endpoint/http_port.h"
#include "adapters/hosts/s3_endpoint/network_guard.h"
#include "adapters/hosts/s3_endpoint/thread_watch.h"

namespace causalcheck::s3 {

/// Some threads poll with sleeps of microseconds, so the clock goes on by this much for a timer.
inline constexpr Time kShortestTimer = std::chrono::milliseconds(2);

/// A client's process has ended by itself, with this status of waitpid(2).
struct ClientEnded {
  int status = 0;
};

/// Nobody can tell what a client waits for. The text says why.
struct LostControl : std::runtime_error {
  using runtime_error::runtime_error;
};

/// The user's adapter as one client, with a port and a clock of its own. It shares our standard
/// error and process group, so the harness sees what it prints and can end it.
class ClientProcess {
 public:
  /// Runs `command` by /bin/sh. `name` is that of the store which `hello` makes.
  ClientProcess(const std::string& command, const std::string& name, bool has_virtual_clock,
                Time now);
  /// Kills it.
  ~ClientProcess();
  ClientProcess(const ClientProcess&) = delete;
  ClientProcess& operator=(const ClientProcess&) = delete;

  [[nodiscard]] HttpPort& port() { return port_; }
  [[nodiscard]] ClientClock& clock() { return clock_; }
  [[nodiscard]] NetworkGuard& guard() { return guard_; }

  void send(const std::string& line) { input_ += line + '\n'; }
  /// No more lines follow those that were sent.
  void end_input() { ends_input_ = true; }
  [[nodiscard]] std::vector<std::string> take_lines() { return std::exchange(lines_, {}); }
  /// Whether there is a line or a request to take.
  [[nodiscard]] bool has_news() const { return !lines_.empty() || port_.has_requests(); }

  // These throw ClientEnded.
  /// Lets it run until all its threads sleep and none of its timers is due. Throws LostControl if
  /// that takes longer than `limit` in real time, or if it has set a timer of the kernel.
  void settle(Time limit);
  /// Waits in real time until it has news. Returns how long that has taken, or none after `limit`.
  std::optional<Time> await_news(Time limit) { return await_news(limit, limit); }
  /// Call this before its clock skips to a timer that is due before `horizon`. A child process that
  /// runs in real time gets that time first, up to `limit`. Returns the same as `await_news`.
  std::optional<Time> await_children(Time horizon, Time limit);

 private:
  std::optional<Time> await_news(Time time, Time limit);
  [[nodiscard]] bool has_child_in_real_time() const;
  /// Moves what bytes it can, and waits at most `limit` for any. False if there were none.
  bool transfer(Time limit);
  void read_output();
  void write_input();

  HttpPort port_{};
  NetworkGuard guard_{port_.number()};
  ClientClock clock_;
  FileDescriptor to_it_{};
  FileDescriptor from_it_{};
  pid_t id_;  // 0 once it has ended
  ThreadWatch threads_;
  Time awaited_until_{};  // by `await_children`, on its monotonic clock
  std::string input_{};
  bool ends_input_ = false;
  std::string output_{};
  std::vector<std::string> lines_{};
};

}  // namespace causalcheck::s3
