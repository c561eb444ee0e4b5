#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "adapters/hosts/disk/file_call.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Hears of the file calls of some processes before they run, by seccomp user notification.
///
/// A seccomp filter belongs to a thread and passes to its children. So one thread of this object
/// carries the filter and starts the processes, and the rest of this process stays unwatched.
///
/// A signal can end a thread's wait for the listener. Its call then restarts or, if the handler
/// lacks SA_RESTART, fails with EINTR. That cannot be prevented, only noticed afterwards.
class FileCallListener {
 public:
  struct Reply {
    enum class Action : std::uint8_t { kRun, kReturn, kGive, kHold, kDelay };
    Action action = Action::kRun;
    std::int64_t result = 0;  // of kReturn; an error number is negative

    [[nodiscard]] static Reply run() { return {}; }
    /// The call returns `result` without running.
    [[nodiscard]] static Reply returning(std::int64_t result) { return {Action::kReturn, result}; }
    /// The call returns a copy of this process's descriptor `file`. Before Linux 5.9 it fails.
    [[nodiscard]] static Reply giving(int file) { return {Action::kGive, file}; }
    /// The thread waits until it is killed.
    [[nodiscard]] static Reply hold() { return {Action::kHold}; }
    /// The handler hears of the call again after `delay`, unless its thread has been killed.
    [[nodiscard]] static Reply after(std::chrono::milliseconds delay) {
      return {Action::kDelay, delay.count()};
    }
  };
  /// Called from a thread of this object, for one call at a time.
  using Handler = std::function<Reply(const FileCall&)>;

  /// Errors: kUnavailable, with the reason why this machine gives no listener.
  [[nodiscard]] static Result<std::unique_ptr<FileCallListener>> start(Handler handler,
                                                                       ReportedCalls reported);
  /// Watched calls of processes that are still there fail from then on.
  ~FileCallListener();
  FileCallListener(const FileCallListener&) = delete;
  FileCallListener& operator=(const FileCallListener&) = delete;

  /// Runs `job` on the thread with the filter, waits for it, and passes on what it throws. The
  /// processes that it starts, and all their descendants, are watched and cannot gain privileges.
  void launch(const std::function<void()>& job);

  /// Makes a call that does nothing, so that the handler hears of the withdrawn calls so far. False
  /// if the listener cannot let a call run, as before Linux 5.5.
  bool probe();
  /// Whether a call that the handler has heard of always gets its reply, as from Linux 5.19 on.
  [[nodiscard]] bool are_replies_certain() const { return ignores_signals_once_received_; }

 private:
  explicit FileCallListener(Handler handler);
  void run_jobs();
  void listen();
  void receive_one();
  void answer(std::uint64_t id, const FileCall& call);
  /// Returns the milliseconds until the next one is due, or -1.
  int answer_delayed();

  const Handler handler_;
  FileDescriptor listener_{};
  FileDescriptor stop_{};
  bool ignores_signals_once_received_ = false;
  std::optional<std::uint64_t> next_id_{};  // of a notification
  std::multimap<std::chrono::steady_clock::time_point, std::pair<std::uint64_t, FileCall>>
      delayed_{};
  std::mutex launching_{};  // one job at a time
  std::mutex mutex_{};
  std::condition_variable news_{};
  std::packaged_task<void()> job_{};  // guarded by `mutex_`, like `ends_`
  bool ends_ = false;
  std::thread listening_{};
  std::thread launcher_{};
};

}  // namespace causalcheck
