#include "adapters/hosts/threads/turns.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <utility>
#include <vector>

#include "adapters/hosts/threads/file_times.h"

namespace causalcheck::turns {
namespace {

// A call has about so many points that are not skipped, unless the stride is at its maximum.
constexpr std::uint64_t kPointsPerCall = 24;
constexpr std::uint64_t kStrideMax = 64;
constexpr std::int64_t kYieldsWithoutSleep = 16;
constexpr Instant kSleepPerYield = 100;
constexpr Instant kYieldSleepMax = kSecond / 1000;
// A reading takes time, so that a loop that waits for the clock ends. After a time slice of
// readings in one turn the thread is taken to spin, and sleeps after every few more.
constexpr Instant kClockReading = 250;
constexpr std::int64_t kReadingsPerSlice = kSecond / 200 / kClockReading;
constexpr std::int64_t kReadingsPerSpinSleep = 32;
// File times are as exact as a kernel's tick.
constexpr Instant kFileTick = kSecond / 1000;

// The controller looks at a thread that keeps the turn, and gives up after a second of real waiting
// in the whole run, or one of computing in one turn. Waiting for a processor is neither.
constexpr timespec kLookInterval{0, 10'000'000};
constexpr int kLooksAsleepMax = 100;
constexpr Instant kComputingMax = kSecond;
constexpr timespec kExitInterval{0, 50'000};
constexpr int kExitLooksMax = 100'000;

struct State {
  std::deque<Thread> all{};
  std::atomic<int> controller_turn{0};
  pthread_key_t exit_key{};
  Instant time = 0;
  std::uint64_t random = 0;
  Points granularity = Points::kEveryLock;
  std::uint64_t points = 0;
  std::uint64_t calls = 0;
  int looks_asleep = 0;
  const char* given_up = nullptr;
};

State* state = nullptr;  // never destroyed: threads outlive `main`
// Null also while a thread waits for its turn, so that a signal handler is not controlled.
thread_local Thread* self = nullptr;

std::uint64_t draw(std::uint64_t bound) {
  state->random = state->random * 6364136223846793005U + 1442695040888963407U;
  return (state->random >> 32U) % bound;
}

void give_turn(std::atomic<int>& turn) {
  turn = 1;
  ::syscall(SYS_futex, &turn, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
}

/// False if `limit` passed first.
bool take_turn(std::atomic<int>& turn, const timespec* limit = nullptr) {
  while (turn.exchange(0) == 0) {
    const long woken = ::syscall(SYS_futex, &turn, FUTEX_WAIT_PRIVATE, 0, limit, nullptr, 0);
    if (woken != 0 && errno == ETIMEDOUT) return false;
  }
  return true;
}

void hand_back(Action next) {
  const int error = errno;
  Thread* const thread = std::exchange(self, nullptr);
  thread->next = next;
  thread->clock_readings = 0;
  give_turn(state->controller_turn);
  take_turn(thread->turn);
  self = thread;
  errno = error;
}

// Destructors of thread_local objects and of other keys may lock, so a thread stays controlled
// until the third round of key destructors. Sanitizers use the fourth.
void leave(void* value) {
  constexpr int kRounds = 3;
  if (self == nullptr) return;  // in a forked process
  if (++self->destructor_rounds < kRounds) {
    ::pthread_setspecific(state->exit_key, value);
    return;
  }
  self->has_ended = true;
  wake(std::exchange(self, nullptr));
  give_turn(state->controller_turn);
}

void* enter(void* value) {
  auto* const thread = static_cast<Thread*>(value);
  thread->id = ::gettid();
  take_turn(thread->turn);
  self = thread;
  ::pthread_setspecific(state->exit_key, thread);
  return thread->body(thread->argument);
}

std::size_t free_number() {
  std::vector<bool> is_taken(state->all.size() + 2);
  for (const Thread& thread : state->all) {
    if (!thread.has_ended) is_taken[thread.number] = true;
  }
  std::size_t number = 1;
  while (is_taken[number]) ++number;
  return number;
}

std::string task_path(const Thread& thread) {
  return "/proc/self/task/" + std::to_string(thread.id.load());
}

/// The word after `key` in a status file of /proc.
std::string status_field(const std::string& path, const std::string& key) {
  std::ifstream file(path + "/status");
  std::string word;
  while (file >> word && word != key) {
  }
  return file >> word ? word : std::string();
}

std::string name_of_call(long number) {
  switch (number) {
    case SYS_futex:
      return "futex (a barrier, a stream's lock or another wait inside the C library)";
    case SYS_read:
      return "read";
    case SYS_recvfrom:
    case SYS_recvmsg:
      return "recv";
    case SYS_flock:
    case SYS_fcntl:
      return "a file lock";
    case SYS_pselect6:
      return "select";
#ifdef SYS_poll
    case SYS_poll:
#endif
    case SYS_ppoll:
      return "poll";
#ifdef SYS_epoll_wait
    case SYS_epoll_wait:
#endif
    case SYS_epoll_pwait:
      return "epoll_wait";
    case SYS_io_uring_enter:
      return "io_uring_enter";
    default:
      return "system call " + std::to_string(number);
  }
}

/// The call in which `thread` sleeps. Empty if it does not, or waits for the disk.
std::string real_wait_of(const Thread& thread) {
  if (status_field(task_path(thread), "State:") != "S") return {};
  long number = 0;
  if (!(std::ifstream(task_path(thread) + "/syscall") >> number)) return "a system call";
  return number == SYS_fsync || number == SYS_fdatasync ? std::string() : name_of_call(number);
}

// Of the process, since a detached thread's handle may be gone. The controller adds next to none.
Instant processor_time() {
  timespec time{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

// What the C library does for a thread's exit must not overlap the next turn.
void await_exit(const Thread& thread) {
  for (int looks = 0; looks < kExitLooksMax; ++looks) {
    if (::syscall(SYS_tgkill, ::getpid(), thread.id.load(), 0) != 0) return;
    ::nanosleep(&kExitInterval, nullptr);
  }
}

}  // namespace

timespec calendar_time(Instant time) {
  const Instant since_1970 = kEpochSeconds * kSecond + time;
  return {since_1970 / kSecond, since_1970 % kSecond};
}

void begin() {
  state = new State;
  if (::pthread_key_create(&state->exit_key, &leave) != 0) std::abort();
  ::pthread_atfork(nullptr, nullptr, [] { self = nullptr; });
}

void configure(std::uint64_t seed, Points points) {
  state->random = seed;
  state->granularity = points;
  state->points = state->calls = 0;
}

void count_call() { ++state->calls; }

std::string run(Thread& thread, bool is_patient) {
  give_turn(thread.turn);
  Instant computing = 0;
  for (Instant seen = kNever;
       !take_turn(state->controller_turn, is_patient ? nullptr : &kLookInterval);) {
    if (seen != kNever) computing += processor_time() - seen;
    if (computing > kComputingMax) return "spins without a lock or a yield";
    const std::string wait = real_wait_of(thread);
    const bool has_the_turn = thread.turn == 0 && state->controller_turn == 0;
    if (has_the_turn && !wait.empty() && ++state->looks_asleep >= kLooksAsleepMax) {
      return "waits in " + wait;
    }
    seen = processor_time();
  }
  if (thread.has_ended) await_exit(thread);
  return state->given_up == nullptr ? "" : state->given_up;
}

std::deque<Thread>& threads() { return state->all; }

bool has_uncontrolled_thread() {
  const auto alive = std::count_if(state->all.begin(), state->all.end(),
                                   [](const Thread& thread) { return !thread.has_ended; });
  return std::atol(status_field("/proc/self", "Threads:").c_str()) > alive + 1;
}

Instant next_timeout() {
  Instant first = kNever;
  for (const Thread& thread : state->all) {
    if (thread.is_blocked) first = std::min(first, thread.until);
  }
  return first;
}

int create(pthread_t* handle, const pthread_attr_t* attributes, void* (*body)(void*),
           void* argument) {
  const std::size_t number = self == nullptr ? 0 : free_number();
  Thread& thread = state->all.emplace_back();
  thread.number = number;
  thread.body = body;
  thread.argument = argument;
  using Create = int (*)(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
  const auto real_create = reinterpret_cast<Create>(real_function("pthread_create"));
  const Uncontrolled uncontrolled;  // a sanitizer waits for the new thread in there
  const int error = real_create(&thread.handle, attributes, &enter, &thread);
  if (error == 0) {
    *handle = thread.handle;
  } else {
    state->all.pop_back();
  }
  return error;
}

Instant now() { return state->time; }

void advance_to(Instant time) {
  if (time / kFileTick > state->time / kFileTick) stamp_files();
  state->time = std::max(state->time, time);
  for (Thread& thread : state->all) {
    if (!thread.is_blocked || thread.until > state->time) continue;
    thread.is_blocked = false;
    thread.timed_out = true;
  }
}

int wake(const void* object, int limit) {
  const std::size_t count = state->all.size();
  const std::size_t first = limit == 1 ? draw(count) : 0;
  int woken = 0;
  for (std::size_t i = 0; i < count && woken < limit; ++i) {
    Thread& thread = state->all[(first + i) % count];
    if (!thread.is_blocked || thread.next.object != object) continue;
    thread.is_blocked = false;
    ++woken;
  }
  return woken;
}

Uncontrolled::Uncontrolled() : thread_(std::exchange(self, nullptr)), error_(errno) {}

Uncontrolled::~Uncontrolled() {
  self = thread_;
  errno = error_;
}

bool is_controlled() { return self != nullptr; }

void point(Action next) {
  const std::uint64_t usual = ++state->points / std::max<std::uint64_t>(state->calls, 1);
  const std::uint64_t stride = 1 + std::max(++self->points, usual) / kPointsPerCall;
  if (state->granularity == Points::kEveryLock || draw(std::min(stride, kStrideMax)) == 0) {
    hand_back(next);
  }
}

void minor_point(Action next) {
  if (state->granularity == Points::kMore) point(next);
}

void yield() {
  const std::int64_t yields = self->yields + 1;
  if (yields <= kYieldsWithoutSleep) {
    hand_back({"yield"});
  } else {
    block({"yield", nullptr, Wait::kSleep},
          now() + std::min(yields * kSleepPerYield, kYieldSleepMax));
  }
  self->yields = yields;
}

Instant read_clock() {
  const std::int64_t readings = ++self->clock_readings;
  if (readings >= kReadingsPerSlice && readings % kReadingsPerSpinSleep == 0) {
    block({"read the clock", nullptr, Wait::kSleep}, now() + kYieldSleepMax);
    self->clock_readings = readings;
  }
  advance_to(now() + kClockReading);
  return now();
}

bool block(Action action, Instant until) {
  self->timed_out = until <= now();
  self->is_blocked = !self->timed_out;
  self->until = until;
  self->points = 0;
  self->yields = 0;
  hand_back(action);
  return !self->timed_out;
}

void await_end(pthread_t handle) {
  // Handles are used again, so the youngest thread is the one that is meant.
  const auto found = std::find_if(state->all.rbegin(), state->all.rend(), [&](const Thread& one) {
    return ::pthread_equal(one.handle, handle) != 0;
  });
  if (found == state->all.rend() || &*found == self) return;
  for (const Thread& thread = *found; !thread.has_ended;) block({"join thread", &thread});
}

void give_up(const char* why) {
  state->given_up = why;
  while (true) block({why});
}

}  // namespace causalcheck::turns
