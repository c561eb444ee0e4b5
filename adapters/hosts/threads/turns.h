#pragma once

#include <pthread.h>
#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <deque>
#include <limits>
#include <string>

// Real threads, one at a time. One thread, the controller, gives the turn to a controlled thread,
// which hands it back at its next scheduling point. Only the holder of the turn may call anything
// here but `is_controlled`, `Uncontrolled` and `real_function`, so nothing is locked.
namespace causalcheck::turns {

/// Virtual time in nanoseconds since `begin`.
using Instant = std::int64_t;
inline constexpr Instant kSecond = 1'000'000'000;
inline constexpr Instant kNever = std::numeric_limits<Instant>::max();
/// Every clock begins on 1 January 2030, so it does not matter which one a deadline is meant for.
inline constexpr Instant kEpochSeconds = 1'893'456'000;

/// `time` as the store's clocks show it.
[[nodiscard]] timespec calendar_time(Instant time);

/// What a blocked thread waits for.
enum class Wait : std::uint8_t {
  kOwn,  // something of this library, or the end of a thread
  kLock,
  kEvent,  // a semaphore, condition or futex
  kSleep,
};

/// What a thread does next: "lock mutex", and that mutex.
struct Action {
  const char* text = "start";
  const void* object = nullptr;
  Wait wait = Wait::kOwn;
  int file = -1;  // of a file call, unless it has a path
  const char* path = nullptr;
};

struct Thread {
  /// From 1, the lowest that was free, if the store made the thread. 0 if the controller did.
  std::size_t number = 0;
  Action next{};
  bool is_blocked = false;
  bool has_ended = false;
  Instant until = kNever;  // of a blocked thread
  [[nodiscard]] bool is_ready() const { return !is_blocked && !has_ended; }

  // The rest is private to turns.cc.
  void* (*body)(void*) = nullptr;
  void* argument = nullptr;
  pthread_t handle{};
  std::atomic<pid_t> id{0};
  std::atomic<int> turn{0};
  bool timed_out = false;
  int destructor_rounds = 0;
  std::uint64_t points = 0;  // since it last blocked, like `yields`
  std::int64_t yields = 0;
  std::int64_t clock_readings = 0;  // in this turn
};

/// Where a thread that could go on hands the turn back.
enum class Points : std::uint8_t {
  kEveryLock,  // before each lock and each wait
  kLocks,      // the same, but in long calls only before a sample of them
  kMore,       // also after unlocks and before file calls
};

// For the controller.

/// Once in a process.
void begin();
/// Decides which points are sampled, and which waiter a signal wakes.
void configure(std::uint64_t seed, Points points);
/// Counts a call of the store, so that the usual number of points in one is known.
void count_call();
/// Gives `thread` the turn and waits for its return. Empty, or why the turn will not come back:
/// "spins without a lock or a yield". With `is_patient` it waits for ever.
[[nodiscard]] std::string run(Thread& thread, bool is_patient);
/// In the order of their creation. References stay valid.
[[nodiscard]] std::deque<Thread>& threads();
/// Whether the process has a thread that is neither the controller nor controlled.
[[nodiscard]] bool has_uncontrolled_thread();
/// When the first timed wait ends; kNever if there is none.
[[nodiscard]] Instant next_timeout();

// For both.

/// As pthread_create. The new thread is the last of `threads`, and waits for its first turn.
[[nodiscard]] int create(pthread_t* handle, const pthread_attr_t* attributes, void* (*body)(void*),
                         void* argument);
[[nodiscard]] Instant now();
/// Ends the timed waits that are due by then. Time never steps back.
void advance_to(Instant time);
/// Makes up to `limit` threads ready that are blocked on `object`, and returns how many.
int wake(const void* object, int limit = std::numeric_limits<int>::max());

/// While it exists, the calling thread gets the real functions of the C library. It keeps errno.
class Uncontrolled {
 public:
  Uncontrolled();
  ~Uncontrolled();
  Uncontrolled(const Uncontrolled&) = delete;
  Uncontrolled& operator=(const Uncontrolled&) = delete;

 private:
  Thread* const thread_;
  const int error_;
};

// For controlled threads.

[[nodiscard]] bool is_controlled();
void point(Action next);
/// A point under Points::kMore alone.
void minor_point(Action next);
/// A point that is never skipped. A thread that keeps yielding sleeps instead, for longer each
/// time.
void yield();
/// Advances the time a little, and returns it. A thread that spins on the clock passes the turn.
[[nodiscard]] Instant read_clock();
/// Until `wake` of the action's object, or `until`. False if the time came first.
bool block(Action action, Instant until = kNever);
void await_end(pthread_t handle);
/// Makes `run` return `why`. The thread never goes on.
[[noreturn]] void give_up(const char* why);

/// The function `name` of the C library, or of a sanitizer that wraps it. Defined in hooks.cc.
[[nodiscard]] void* real_function(const char* name);

}  // namespace causalcheck::turns
