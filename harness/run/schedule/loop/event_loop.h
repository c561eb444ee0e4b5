#pragma once

#include <poll.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

namespace causalcheck {

class Fiber;

/// Optional power of a Backend with Execution::kThreads: its clients need no thread each. Their
/// calls still overlap at the server, but nobody has to be woken for an answer.
class SharesOneThread {
 public:
  virtual ~SharesOneThread() = default;
  /// True promises that sessions wait only in their Runtime and in wait_for_descriptor; and not
  /// with a mutex held, in a catch handler or in a destructor. Runs with faults, and replays, have
  /// threads all the same.
  [[nodiscard]] virtual bool shares_one_thread() const = 0;
};

/// Fibers of one thread that wait for descriptors and for the real clock.
class EventLoop {
 public:
  using Clock = std::chrono::steady_clock;

  /// What a fiber waits for: whichever comes first.
  struct Wait {
    Clock::time_point until = Clock::time_point::max();
    pollfd descriptor{-1, 0, 0};
    std::function<bool()> condition{};  // that another fiber, or `before_turn`, makes true
  };

  EventLoop();
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  /// Adds a fiber, also while the loop runs. They are numbered from 0. `body` does not throw.
  void spawn(std::function<void()> body);
  /// Runs them to their ends, and forgets them. `before_turn` is told who goes on.
  void run(const std::function<void(std::size_t)>& before_turn);
  /// In a fiber: lets the others go on. True when its descriptor is ready.
  bool wait(Wait what);

 private:
  struct Carrier;
  static Fiber& carry(void* carrier) noexcept;
  void await_news();
  [[nodiscard]] bool polls_awake(Clock::time_point now, Clock::time_point until);

  std::vector<std::unique_ptr<Carrier>> carriers_;  // those beyond count_ are idle
  std::size_t count_ = 0;
  std::size_t live_ = 0;
  Carrier* running_ = nullptr;
  Fiber* main_ = nullptr;
  std::vector<pollfd> descriptors_{};
  Clock::time_point busy_until_{};  // the machine is taken to be
};

/// The loop of which the caller is a fiber; null outside of one.
[[nodiscard]] EventLoop* current_event_loop();

/// Waits until `descriptor` is ready for `events`, as of poll(2); false when it is too late. In a
/// fiber of an EventLoop the others go on meanwhile. True is no promise: the next call on the
/// descriptor may fail, or find nothing.
[[nodiscard]] bool wait_for_descriptor(int descriptor, short events,
                                       EventLoop::Clock::time_point until);

}  // namespace causalcheck
