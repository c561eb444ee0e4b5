#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

#include "adapters/hosts/exec/exec_channel.h"
#include "harness/backend.h"

namespace causalcheck {

/// Holds the requests of sessions back while a program restarts, and keeps those of a session that
/// its new process does not know away from it. Thread-safe.
class SessionGate final : public ExecChannel::Gate {
 public:
  [[nodiscard]] Result<void> enter(std::uint64_t session,
                                   ExecChannel::Clock::time_point deadline) override;
  void leave() override;

  /// `session` may be opened again in later processes, without its client noticing.
  void keep(std::uint64_t session, const ClientInfo& client);

  /// The calling thread is going to restart the program after its next request, so it may not wait.
  void let_through();
  /// Requests wait from here on.
  void close();
  /// The same, and waits up to `limit` for those that have passed to return.
  void close_and_wait(std::chrono::nanoseconds limit);
  /// Once the process has ended: waits for its requests to return. From then on no session is open,
  /// and the calling thread alone may pass.
  void take_over();
  /// Who opened `session`, if it is kept. It counts as open in the new process.
  [[nodiscard]] std::optional<ClientInfo> renew(std::uint64_t session);
  void open();
  /// Between two runs.
  void forget_sessions();

 private:
  struct Known {
    bool is_open = true;
    std::optional<ClientInfo> client{};
  };

  std::mutex mutex_{};
  std::condition_variable news_{};
  bool is_closed_ = false;
  std::thread::id owner_{};
  std::uint32_t inside_ = 0;
  std::map<std::uint64_t, Known> sessions_{};
};

}  // namespace causalcheck
