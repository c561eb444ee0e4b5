// Replaces the functions of the C library by which threads meet and wait. A thread that is not
// controlled gets the real ones. For a controlled one, locks stay real but are only ever tried, and
// condition variables, futexes and time are modelled.
#include <dlfcn.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <vector>

#include "adapters/threads/turns.h"

namespace causalcheck::turns {

void* real_function(const char* name) {
  std::array<char, 64> wrapper{};
  std::snprintf(wrapper.data(), wrapper.size(), "__interceptor_%s", name);
  void* function = ::dlsym(RTLD_DEFAULT, wrapper.data());
  // Before glibc 2.36, dlsym finds the obsolete version of these.
  if (function == nullptr && std::strstr(name, "pthread_cond_") == name) {
    function = ::dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
  }
  return function != nullptr ? function : ::dlsym(RTLD_NEXT, name);
}

namespace {

// Every clock begins on 1 January 2030, so it does not matter which one a deadline is meant for.
constexpr Instant kEpochSeconds = 1'893'456'000;
constexpr Instant kHorizonSeconds = 1'000'000'000;  // later is never
constexpr Instant kClockReading = 250;              // so that a loop that waits for the clock ends
constexpr Instant kMicrosecond = 1000;
constexpr timespec kLongAgo{};

Instant after(Instant start, Instant seconds, Instant nanoseconds) {
  if (seconds > kHorizonSeconds) return kNever;
  return start + std::max(seconds, -kHorizonSeconds) * kSecond + nanoseconds;
}

Instant absolute(const timespec* time) {
  if (time == nullptr) return kNever;
  return after(0, std::max<Instant>(time->tv_sec, 0) - kEpochSeconds, time->tv_nsec);
}

Instant relative(const timespec* time) {
  return time == nullptr ? kNever : after(now(), time->tv_sec, time->tv_nsec);
}

timespec read_clock() {
  advance_to(now() + kClockReading);
  return {kEpochSeconds + now() / kSecond, now() % kSecond};
}

int sleep_until(Instant time) {
  block({"wake from sleep"}, time);
  return 0;
}

int as_errno(int error) {
  if (error == 0) return 0;
  errno = error;
  return -1;
}

/// `attempt` returns EBUSY while somebody else has the object of `action`.
template <class Attempt>
int retry(Action action, const timespec* deadline, Attempt attempt) {
  while (true) {
    if (const int result = attempt(); result != EBUSY) return result;
    if (!block(action, absolute(deadline))) return ETIMEDOUT;
  }
}

template <class Attempt>
int acquire(Action action, const timespec* deadline, Attempt attempt) {
  point(action);
  return retry(action, deadline, attempt);
}

int released(const void* object, int result) {
  wake(object);
  minor_point({"go on after releasing", object});
  return result;
}

Action file_call(const char* name, int file) { return {.text = name, .file = file}; }
Action file_call(const char* name, const char* path) { return {.text = name, .path = path}; }

/// A pthread_once whose function is running.
class RunningOnce {
 public:
  explicit RunningOnce(const void* once) : once_(once) {
    while (std::find(all().begin(), all().end(), once) != all().end()) block({"call once", once});
    all().push_back(once);
  }
  ~RunningOnce() {
    std::erase(all(), once_);
    wake(once_);
  }
  RunningOnce(const RunningOnce&) = delete;
  RunningOnce& operator=(const RunningOnce&) = delete;

 private:
  static std::vector<const void*>& all() {
    static auto* const running = new std::vector<const void*>;
    return *running;
  }

  const void* const once_;
};

}  // namespace

// NOLINTBEGIN(bugprone-macro-parentheses)

// Declares hook_NAME under the symbol NAME, which keeps it apart from the attributes and inline
// versions in the C library's headers, and real_NAME. The cache has no guard, which might wait.
#define DECLARE_HOOK(Type, name, parameters)                                         \
  __attribute__((visibility("default"))) Type hook_##name parameters __asm__(#name); \
  static auto real_##name() {                                                        \
    static void* cache = nullptr;                                                    \
    void* function = __atomic_load_n(&cache, __ATOMIC_RELAXED);                      \
    if (function == nullptr) {                                                       \
      function = real_function(#name);                                               \
      __atomic_store_n(&cache, function, __ATOMIC_RELAXED);                          \
    }                                                                                \
    return reinterpret_cast<decltype(&hook_##name)>(function);                       \
  }

// The body that follows is what a controlled thread does.
#define HOOK(Type, name, parameters, arguments)                                     \
  DECLARE_HOOK(Type, name, parameters)                                              \
  static Type controlled_##name parameters;                                         \
  Type hook_##name parameters {                                                     \
    return is_controlled() ? controlled_##name arguments : real_##name() arguments; \
  }                                                                                 \
  static Type controlled_##name parameters

// Threads race through files, too. A call that is missing here only loses interleavings.
#define FILE_HOOK(Type, name, target, parameters, arguments) \
  HOOK(Type, name, parameters, arguments) {                  \
    minor_point(file_call(#name, target));                   \
    return real_##name() arguments;                          \
  }

// NOLINTEND(bugprone-macro-parentheses)

using Deadline = const timespec*;

// Threads.

HOOK(int, pthread_create,
     (pthread_t * handle, const pthread_attr_t* attributes, void* (*body)(void*), void* argument),
     (handle, attributes, body, argument)) {
  const int error = create(handle, attributes, body, argument);
  point({"go on after starting a thread"});
  return error;
}
HOOK(int, pthread_join, (pthread_t handle, void** result), (handle, result)) {
  await_end(handle);
  return real_pthread_join()(handle, result);
}
HOOK(int, pthread_cancel, ([[maybe_unused]] pthread_t handle), (handle)) {
  give_up("calls pthread_cancel");
}
HOOK(int, pthread_once, (pthread_once_t * once, void (*function)()), (once, function)) {
  const RunningOnce running(once);
  return real_pthread_once()(once, function);
}
HOOK(int, sched_yield, (), ()) {
  yield();
  return 0;
}
HOOK(int, sched_getcpu, (), ()) { return 0; }

// Mutexes.

static int try_mutex(pthread_mutex_t* mutex);

HOOK(int, pthread_mutex_timedlock, (pthread_mutex_t * mutex, Deadline deadline),
     (mutex, deadline)) {
  return acquire({"lock mutex", mutex}, deadline, [mutex] { return try_mutex(mutex); });
}
HOOK(int, pthread_mutex_clocklock,
     (pthread_mutex_t * mutex, [[maybe_unused]] clockid_t clock, Deadline deadline),
     (mutex, clock, deadline)) {
  return controlled_pthread_mutex_timedlock(mutex, deadline);
}
HOOK(int, pthread_mutex_lock, (pthread_mutex_t * mutex), (mutex)) {
  return controlled_pthread_mutex_timedlock(mutex, nullptr);
}
HOOK(int, pthread_mutex_trylock, (pthread_mutex_t * mutex), (mutex)) {
  point({"try mutex", mutex});
  return real_pthread_mutex_trylock()(mutex);
}
HOOK(int, pthread_mutex_unlock, (pthread_mutex_t * mutex), (mutex)) {
  return released(mutex, real_pthread_mutex_unlock()(mutex));
}

// Unlike trylock, this tells the owner of an error-checking mutex that it has it already.
static int try_mutex(pthread_mutex_t* mutex) {
  const int result = real_pthread_mutex_timedlock()(mutex, &kLongAgo);
  return result == ETIMEDOUT ? EBUSY : result;
}

// Read-write locks.

HOOK(int, pthread_rwlock_tryrdlock, (pthread_rwlock_t * lock), (lock)) {
  point({"try shared lock", lock});
  return real_pthread_rwlock_tryrdlock()(lock);
}
HOOK(int, pthread_rwlock_trywrlock, (pthread_rwlock_t * lock), (lock)) {
  point({"try exclusive lock", lock});
  return real_pthread_rwlock_trywrlock()(lock);
}
HOOK(int, pthread_rwlock_timedrdlock, (pthread_rwlock_t * lock, Deadline deadline),
     (lock, deadline)) {
  return acquire({"take shared lock", lock}, deadline,
                 [lock] { return real_pthread_rwlock_tryrdlock()(lock); });
}
HOOK(int, pthread_rwlock_timedwrlock, (pthread_rwlock_t * lock, Deadline deadline),
     (lock, deadline)) {
  return acquire({"take exclusive lock", lock}, deadline,
                 [lock] { return real_pthread_rwlock_trywrlock()(lock); });
}
HOOK(int, pthread_rwlock_clockrdlock,
     (pthread_rwlock_t * lock, [[maybe_unused]] clockid_t clock, Deadline deadline),
     (lock, clock, deadline)) {
  return controlled_pthread_rwlock_timedrdlock(lock, deadline);
}
HOOK(int, pthread_rwlock_clockwrlock,
     (pthread_rwlock_t * lock, [[maybe_unused]] clockid_t clock, Deadline deadline),
     (lock, clock, deadline)) {
  return controlled_pthread_rwlock_timedwrlock(lock, deadline);
}
HOOK(int, pthread_rwlock_rdlock, (pthread_rwlock_t * lock), (lock)) {
  return controlled_pthread_rwlock_timedrdlock(lock, nullptr);
}
HOOK(int, pthread_rwlock_wrlock, (pthread_rwlock_t * lock), (lock)) {
  return controlled_pthread_rwlock_timedwrlock(lock, nullptr);
}
HOOK(int, pthread_rwlock_unlock, (pthread_rwlock_t * lock), (lock)) {
  return released(lock, real_pthread_rwlock_unlock()(lock));
}

// Spin locks, which are volatile.

HOOK(int, pthread_spin_lock, (pthread_spinlock_t * lock), (lock)) {
  return acquire({"take spin lock", const_cast<int*>(lock)}, nullptr,
                 [lock] { return ::pthread_spin_trylock(lock); });
}
HOOK(int, pthread_spin_unlock, (pthread_spinlock_t * lock), (lock)) {
  return released(const_cast<int*>(lock), real_pthread_spin_unlock()(lock));
}

// Condition variables.

HOOK(int, pthread_cond_timedwait,
     (pthread_cond_t * condition, pthread_mutex_t* mutex, Deadline deadline),
     (condition, mutex, deadline)) {
  // A signal without the mutex gets lost here.
  point({"begin to wait on condition", condition});
  if (const int error = real_pthread_mutex_unlock()(mutex); error != 0) return error;
  wake(mutex);
  const bool is_signalled = block({"wake on condition", condition}, absolute(deadline));
  const int error = retry({"lock mutex", mutex}, nullptr, [mutex] { return try_mutex(mutex); });
  return error != 0 || is_signalled ? error : ETIMEDOUT;
}
HOOK(int, pthread_cond_clockwait,
     (pthread_cond_t * condition, pthread_mutex_t* mutex, [[maybe_unused]] clockid_t clock,
      Deadline deadline),
     (condition, mutex, clock, deadline)) {
  return controlled_pthread_cond_timedwait(condition, mutex, deadline);
}
HOOK(int, pthread_cond_wait, (pthread_cond_t * condition, pthread_mutex_t* mutex),
     (condition, mutex)) {
  return controlled_pthread_cond_timedwait(condition, mutex, nullptr);
}
HOOK(int, pthread_cond_signal, (pthread_cond_t * condition), (condition)) {
  wake(condition, 1);
  return 0;
}
HOOK(int, pthread_cond_broadcast, (pthread_cond_t * condition), (condition)) {
  wake(condition);
  return 0;
}

// Semaphores.

HOOK(int, sem_timedwait, (sem_t * semaphore, Deadline deadline), (semaphore, deadline)) {
  return as_errno(acquire({"take semaphore", semaphore}, deadline,
                          [semaphore] { return ::sem_trywait(semaphore) == 0 ? 0 : EBUSY; }));
}
HOOK(int, sem_clockwait, (sem_t * semaphore, [[maybe_unused]] clockid_t clock, Deadline deadline),
     (semaphore, clock, deadline)) {
  return controlled_sem_timedwait(semaphore, deadline);
}
HOOK(int, sem_wait, (sem_t * semaphore), (semaphore)) {
  return controlled_sem_timedwait(semaphore, nullptr);
}
HOOK(int, sem_post, (sem_t * semaphore), (semaphore)) {
  return released(semaphore, real_sem_post()(semaphore));
}

// Futexes. libstdc++ makes futures, atomic waits, latches and the guards of statics of them.

static long wait_on_futex(const int* word, int expected, Instant until) {
  point({"begin to wait on futex", word});
  if (__atomic_load_n(word, __ATOMIC_SEQ_CST) != expected) return as_errno(EAGAIN);
  return as_errno(block({"wake on futex", word}, until) ? 0 : ETIMEDOUT);
}

DECLARE_HOOK(long, syscall, (long number, ...))
long hook_syscall(long number, ...) {
  // As in the C library: six registers are passed on, whether they are arguments or not.
  std::array<void*, 6> all{};
  va_list list;
  va_start(list, number);
  for (void*& one : all) one = va_arg(list, void*);
  va_end(list);
  if (number == SYS_futex && is_controlled()) {
    const auto* const word = static_cast<const int*>(all[0]);
    const auto value = static_cast<int>(reinterpret_cast<long>(all[2]));
    const auto* const timeout = static_cast<Deadline>(all[3]);
    switch (static_cast<int>(reinterpret_cast<long>(all[1])) & FUTEX_CMD_MASK) {
      case FUTEX_WAIT:
        return wait_on_futex(word, value, relative(timeout));
      case FUTEX_WAIT_BITSET:
        return wait_on_futex(word, value, absolute(timeout));
      case FUTEX_WAKE:
        return wake(word, std::max(value, 1));
      case FUTEX_WAKE_BITSET:
        return wake(word);  // those with other bits wake spuriously, which a futex may
      default:
        give_up("makes a futex call other than wait and wake");
    }
  }
  return real_syscall()(number, all[0], all[1], all[2], all[3], all[4], all[5]);
}

// Time.

HOOK(int, nanosleep, (const timespec* length, [[maybe_unused]] timespec* left), (length, left)) {
  return sleep_until(relative(length));
}
HOOK(int, clock_nanosleep,
     ([[maybe_unused]] clockid_t clock, int flags, const timespec* time,
      [[maybe_unused]] timespec* left),
     (clock, flags, time, left)) {
  return sleep_until((flags & TIMER_ABSTIME) != 0 ? absolute(time) : relative(time));
}
HOOK(int, usleep, (unsigned microseconds), (microseconds)) {
  return sleep_until(now() + microseconds * kMicrosecond);
}
HOOK(unsigned, sleep, (unsigned seconds), (seconds)) {
  sleep_until(after(now(), seconds, 0));
  return 0;
}
HOOK(int, clock_gettime, ([[maybe_unused]] clockid_t clock, timespec* time), (clock, time)) {
  *time = read_clock();
  return 0;
}
HOOK(int, gettimeofday, (timeval * time, [[maybe_unused]] void* zone), (time, zone)) {
  const timespec reading = read_clock();
  if (time != nullptr) *time = {reading.tv_sec, reading.tv_nsec / kMicrosecond};
  return 0;
}
HOOK(time_t, time, (time_t * copy), (copy)) {
  const time_t seconds = read_clock().tv_sec;
  if (copy != nullptr) *copy = seconds;
  return seconds;
}

// Files.

FILE_HOOK(ssize_t, write, file, (int file, const void* bytes, size_t size), (file, bytes, size))
FILE_HOOK(ssize_t, pread, file, (int file, void* bytes, size_t size, off_t at),
          (file, bytes, size, at))
FILE_HOOK(ssize_t, pread64, file, (int file, void* bytes, size_t size, off64_t at),
          (file, bytes, size, at))
FILE_HOOK(ssize_t, pwrite, file, (int file, const void* bytes, size_t size, off_t at),
          (file, bytes, size, at))
FILE_HOOK(ssize_t, pwrite64, file, (int file, const void* bytes, size_t size, off64_t at),
          (file, bytes, size, at))
FILE_HOOK(int, ftruncate, file, (int file, off_t size), (file, size))
FILE_HOOK(int, ftruncate64, file, (int file, off64_t size), (file, size))
FILE_HOOK(int, fsync, file, (int file), (file))
FILE_HOOK(int, fdatasync, file, (int file), (file))
FILE_HOOK(int, rename, from, (const char* from, const char* to), (from, to))
FILE_HOOK(int, unlink, path, (const char* path), (path))
FILE_HOOK(int, remove, path, (const char* path), (path))

}  // namespace causalcheck::turns
