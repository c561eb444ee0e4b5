// Replaces the functions of the C library by which threads meet and wait. A thread that is not
// controlled gets the real ones. For a controlled one, locks stay real but are only ever tried, and
// condition variables, futexes and time, also that of files, are modelled.
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <sys/timeb.h>
#include <sys/times.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <utility>
#include <vector>

#include "adapters/hosts/threads/file_times.h"
#include "adapters/hosts/threads/outside_wakers.h"
#include "adapters/hosts/threads/turns.h"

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

constexpr Instant kHorizonSeconds = 1'000'000'000;  // later is never
constexpr Instant kMicrosecond = 1000;
constexpr Instant kMillisecond = 1000 * kMicrosecond;
constexpr timespec kLongAgo{};

/// `real_function`, looked up once. The cache has no guard, which might wait.
void* cached_function(void*& cache, const char* name) {
  void* function = __atomic_load_n(&cache, __ATOMIC_RELAXED);
  if (function == nullptr) {
    function = real_function(name);
    __atomic_store_n(&cache, function, __ATOMIC_RELAXED);
  }
  return function;
}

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

timespec read_calendar() { return calendar_time(read_clock()); }

int sleep_until(Instant time) {
  block({"wake from sleep", nullptr, Wait::kSleep}, time);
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
    while (std::ranges::contains(all(), once)) block({"call once", once});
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
// versions in the C library's headers, and real_NAME.
#define DECLARE_HOOK(Type, name, parameters)                                         \
  __attribute__((visibility("default"))) Type hook_##name parameters __asm__(#name); \
  static auto real_##name() {                                                        \
    static void* cache = nullptr;                                                    \
    return reinterpret_cast<decltype(&hook_##name)>(cached_function(cache, #name));  \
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

// The call may lead to a signal, whichever thread makes it.
#define SIGNAL_HOOK(Type, name, signals, parameters, arguments) \
  DECLARE_HOOK(Type, name, parameters)                          \
  Type hook_##name parameters {                                 \
    if (signals) expect_signal();                               \
    return real_##name() arguments;                             \
  }

// Defines NAME and NAME64. Programs that were built before glibc 2.33 call __XNAME and __XNAME64,
// which have a version number in front of the same parameters.
#define STAT_HOOKS(name, xname, call, ...)                 \
  STAT_HOOK(name, call, __VA_ARGS__)                       \
  STAT_HOOK(name##64, call, __VA_ARGS__)                   \
  STAT_HOOK(__##xname, call, int /*version*/, __VA_ARGS__) \
  STAT_HOOK(__##xname##64, call, int /*version*/, __VA_ARGS__)
#define STAT_HOOK(name, call, ...)                                                   \
  __attribute__((visibility("default"))) int hook##name(__VA_ARGS__) __asm__(#name); \
  int hook##name(__VA_ARGS__) { return call; }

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
  return acquire({"lock mutex", mutex, Wait::kLock}, deadline,
                 [mutex] { return try_mutex(mutex); });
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
  return acquire({"take shared lock", lock, Wait::kLock}, deadline,
                 [lock] { return real_pthread_rwlock_tryrdlock()(lock); });
}
HOOK(int, pthread_rwlock_timedwrlock, (pthread_rwlock_t * lock, Deadline deadline),
     (lock, deadline)) {
  return acquire({"take exclusive lock", lock, Wait::kLock}, deadline,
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
  return acquire({"take spin lock", const_cast<int*>(lock), Wait::kLock}, nullptr,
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
  const bool is_signalled =
      block({"wake on condition", condition, Wait::kEvent}, absolute(deadline));
  const int error =
      retry({"lock mutex", mutex, Wait::kLock}, nullptr, [mutex] { return try_mutex(mutex); });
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
  return real_pthread_cond_signal()(condition);  // for a waiter in another process
}
HOOK(int, pthread_cond_broadcast, (pthread_cond_t * condition), (condition)) {
  wake(condition);
  return real_pthread_cond_broadcast()(condition);
}

// Semaphores.

HOOK(int, sem_timedwait, (sem_t * semaphore, Deadline deadline), (semaphore, deadline)) {
  return as_errno(acquire({"take semaphore", semaphore, Wait::kEvent}, deadline,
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
  return as_errno(block({"wake on futex", word, Wait::kEvent}, until) ? 0 : ETIMEDOUT);
}

static int with_virtual_times(int directory, const char* path, int flags, unsigned mask,
                              struct statx* status);

DECLARE_HOOK(long, syscall, (long number, ...))
long hook_syscall(long number, ...) {
  // As in the C library: six registers are passed on, whether they are arguments or not.
  std::array<void*, 6> all{};
  va_list list;
  va_start(list, number);
  for (void*& one : all) one = va_arg(list, void*);
  va_end(list);
  const auto pass_on = [&] {
    return real_syscall()(number, all[0], all[1], all[2], all[3], all[4], all[5]);
  };
  const auto as_int = [&](std::size_t i) {
    return static_cast<int>(reinterpret_cast<long>(all[i]));
  };
  if (!is_controlled()) return pass_on();
  if (number == SYS_clock_gettime) {
    *static_cast<timespec*>(all[1]) = read_calendar();
    return 0;
  }
  if (number == SYS_statx) {
    return with_virtual_times(as_int(0), static_cast<const char*>(all[1]), as_int(2),
                              static_cast<unsigned>(as_int(3)), static_cast<struct statx*>(all[4]));
  }
  if (number == SYS_futex) {
    const auto* const word = static_cast<const int*>(all[0]);
    const int value = as_int(2);
    const auto* const timeout = static_cast<Deadline>(all[3]);
    switch (as_int(1) & FUTEX_CMD_MASK) {
      case FUTEX_WAIT:
        return wait_on_futex(word, value, relative(timeout));
      case FUTEX_WAIT_BITSET:
        return wait_on_futex(word, value, absolute(timeout));
      case FUTEX_WAKE:  // the real call is for waiters in other processes
        return wake(word, std::max(value, 1)) + std::max(pass_on(), 0L);
      case FUTEX_WAKE_BITSET:  // those with other bits wake spuriously, which a futex may
        return wake(word) + std::max(pass_on(), 0L);
      default:
        give_up("makes a futex call other than wait and wake");
    }
  }
  return pass_on();
}

// Signals.

SIGNAL_HOOK(unsigned, alarm, seconds != 0, (unsigned seconds), (seconds))
SIGNAL_HOOK(useconds_t, ualarm, delay != 0, (useconds_t delay, useconds_t period), (delay, period))
SIGNAL_HOOK(int, setitimer, true, (int timer, const itimerval* value, itimerval* old),
            (timer, value, old))
SIGNAL_HOOK(int, kill, signal != 0, (pid_t process, int signal), (process, signal))
SIGNAL_HOOK(int, pthread_kill, signal != 0, (pthread_t handle, int signal), (handle, signal))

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
HOOK(int, thrd_sleep, (const timespec* length, [[maybe_unused]] timespec* left), (length, left)) {
  return sleep_until(relative(length));
}
HOOK(int, usleep, (unsigned microseconds), (microseconds)) {
  return sleep_until(now() + microseconds * kMicrosecond);
}
HOOK(unsigned, sleep, (unsigned seconds), (seconds)) {
  sleep_until(after(now(), seconds, 0));
  return 0;
}
HOOK(int, clock_gettime, ([[maybe_unused]] clockid_t clock, timespec* time), (clock, time)) {
  *time = read_calendar();
  return 0;
}
HOOK(int, gettimeofday, (timeval * time, [[maybe_unused]] void* zone), (time, zone)) {
  const timespec reading = read_calendar();
  if (time != nullptr) *time = {reading.tv_sec, reading.tv_nsec / kMicrosecond};
  return 0;
}
HOOK(time_t, time, (time_t * copy), (copy)) {
  const time_t seconds = read_calendar().tv_sec;
  if (copy != nullptr) *copy = seconds;
  return seconds;
}
HOOK(int, timespec_get, (timespec * time, int base), (time, base)) {
  const int result = real_timespec_get()(time, base);
  if (result != 0) *time = read_calendar();
  return result;
}
HOOK(int, ftime, (timeb * time), (time)) {
  const timespec reading = read_calendar();
  *time = {reading.tv_sec, static_cast<unsigned short>(reading.tv_nsec / kMillisecond), 0, 0};
  return 0;
}
HOOK(clock_t, clock, (), ()) { return read_clock() / (kSecond / CLOCKS_PER_SEC); }
HOOK(clock_t, times, (tms * used), (used)) {
  const clock_t ticks = read_clock() / (kSecond / ::sysconf(_SC_CLK_TCK));
  if (used != nullptr) *used = {ticks, 0, 0, 0};
  return ticks;
}

// File times. These calls are no scheduling points.

/// Calls `read`, which fills `status` and returns 0 or -1, until the times are virtual.
template <class Read>
static int read_virtual_times(struct stat& status, Read read) {
  if (read() != 0) return -1;
  if (awaits_stamp(status)) {
    stamp_files();
    if (read() != 0) return -1;
  }
  convert_times(status);
  return 0;
}

static int with_virtual_times(int directory, const char* path, int flags, unsigned mask,
                              struct statx* status) {
  struct stat plain {};
  const std::array times{std::pair(&status->stx_atime, &plain.st_atim),
                         std::pair(&status->stx_mtime, &plain.st_mtim),
                         std::pair(&status->stx_ctime, &plain.st_ctim)};
  const int result = read_virtual_times(plain, [&] {
    // Linux leaves out times that nobody asks for.
    if (real_syscall()(SYS_statx, directory, path, flags, mask | STATX_BASIC_STATS, status) != 0) {
      return -1;
    }
    plain.st_dev = makedev(status->stx_dev_major, status->stx_dev_minor);
    plain.st_mode = status->stx_mode;
    plain.st_nlink = status->stx_nlink;
    for (const auto& [extended, time] : times) *time = {extended->tv_sec, extended->tv_nsec};
    return 0;
  });
  if (result != 0) return result;
  for (const auto& [extended, time] : times) {
    extended->tv_sec = time->tv_sec;
    extended->tv_nsec = static_cast<std::uint32_t>(time->tv_nsec);
  }
  // The time of birth cannot be set, and many file systems have none.
  status->stx_mask &= ~STATX_BTIME;
  status->stx_btime = status->stx_ctime;
  return 0;
}

HOOK(int, statx, (int directory, const char* path, int flags, unsigned mask, struct statx* status),
     (directory, path, flags, mask, status)) {
  return with_virtual_times(directory, path, flags, mask, status);
}

#ifdef SYS_newfstatat  // a 64-bit system, where stat and stat64 are the same

static int stat_at(int directory, const char* path, struct stat* status, int flags) {
  using StatAt = int (*)(int, const char*, struct stat*, int);
  static void* cache = nullptr;
  void* const real = cached_function(cache, "fstatat");  // null before glibc 2.33
  const auto read = [&] {
    if (real != nullptr) return reinterpret_cast<StatAt>(real)(directory, path, status, flags);
    return static_cast<int>(real_syscall()(SYS_newfstatat, directory, path, status, flags));
  };
  return is_controlled() ? read_virtual_times(*status, read) : read();
}

STAT_HOOKS(stat, xstat, stat_at(AT_FDCWD, path, status, 0), const char* path, struct stat* status)
STAT_HOOKS(lstat, lxstat, stat_at(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW), const char* path,
           struct stat* status)
STAT_HOOKS(fstat, fxstat, file < 0 ? as_errno(EBADF) : stat_at(file, "", status, AT_EMPTY_PATH),
           int file, struct stat* status)
STAT_HOOKS(fstatat, fxstatat, stat_at(directory, path, status, flags), int directory,
           const char* path, struct stat* status, int flags)

#endif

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
