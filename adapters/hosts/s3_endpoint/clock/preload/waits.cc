// The functions that sleep, or wait with a limit for a lock, a thread, a signal or a message.

#include <aio.h>
#include <mqueue.h>
#include <netdb.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/sem.h>
#include <threads.h>
#include <unistd.h>

#include <csignal>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  if (!is_virtual(clock) || !is_limit(time)) return REAL(clock_nanosleep)(clock, flags, time, left);
  const bool is_absolute = (flags & TIMER_ABSTIME) != 0;
  const TimedWait wait(is_absolute ? left_until(clock, *time) : nanoseconds_of(*time));
  const int result = REAL(nanosleep)(wait.limit(), nullptr);
  if (result == 0 || wait.has_ended(result)) return 0;
  if (left != nullptr && !is_absolute) *left = as_timespec(wait.left());
  return errno;
}

int nanosleep(const timespec* time, timespec* left) {
  const int error = clock_nanosleep(CLOCK_MONOTONIC, 0, time, left);
  if (error != 0) errno = error;
  return error == 0 ? 0 : -1;
}

int thrd_sleep(const timespec* time, timespec* left) {
  const int error = clock_nanosleep(CLOCK_MONOTONIC, 0, time, left);
  return error == 0 ? 0 : error == EINTR ? -1 : -2;
}

int usleep(useconds_t microseconds) {
  const timespec time = as_timespec(microseconds * kMicrosecond);
  return nanosleep(&time, nullptr);
}

unsigned sleep(unsigned seconds) {
  timespec time{seconds, 0};
  return nanosleep(&time, &time) == 0 ? 0 : static_cast<unsigned>(time.tv_sec);
}

// The body of a function whose last parameter, `time`, is a moment on `clock`.
#define WAITS_UNTIL(name, clock, ...) \
  return wait_until(clock, time,      \
                    [&](const timespec* limit) { return REAL(name)(__VA_ARGS__, limit); })

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* time) {
  WAITS_UNTIL(pthread_cond_clockwait, clock, condition, mutex, clock);
}

// A condition does not show its clock, but no machine has been up for as long as 1970 is ago.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* time) {
  const clockid_t clock = time->tv_sec > kSecond ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  return pthread_cond_clockwait(condition, mutex, clock, time);
}

int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* time) {
  WAITS_UNTIL(cnd_timedwait, CLOCK_REALTIME, condition, mutex);
}

int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock,
                            const timespec* time) noexcept {
  WAITS_UNTIL(pthread_mutex_clocklock, clock, mutex, clock);
}

int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* time) noexcept {
  WAITS_UNTIL(pthread_mutex_timedlock, CLOCK_REALTIME, mutex);
}

int mtx_timedlock(mtx_t* mutex, const timespec* time) {
  WAITS_UNTIL(mtx_timedlock, CLOCK_REALTIME, mutex);
}

int pthread_rwlock_clockrdlock(pthread_rwlock_t* lock, clockid_t clock,
                               const timespec* time) noexcept {
  WAITS_UNTIL(pthread_rwlock_clockrdlock, clock, lock, clock);
}

int pthread_rwlock_clockwrlock(pthread_rwlock_t* lock, clockid_t clock,
                               const timespec* time) noexcept {
  WAITS_UNTIL(pthread_rwlock_clockwrlock, clock, lock, clock);
}

int pthread_rwlock_timedrdlock(pthread_rwlock_t* lock, const timespec* time) noexcept {
  WAITS_UNTIL(pthread_rwlock_timedrdlock, CLOCK_REALTIME, lock);
}

int pthread_rwlock_timedwrlock(pthread_rwlock_t* lock, const timespec* time) noexcept {
  WAITS_UNTIL(pthread_rwlock_timedwrlock, CLOCK_REALTIME, lock);
}

int pthread_clockjoin_np(pthread_t thread, void** result, clockid_t clock, const timespec* time) {
  WAITS_UNTIL(pthread_clockjoin_np, clock, thread, result, clock);
}

int pthread_timedjoin_np(pthread_t thread, void** result, const timespec* time) {
  WAITS_UNTIL(pthread_timedjoin_np, CLOCK_REALTIME, thread, result);
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* time) {
  WAITS_UNTIL(sem_clockwait, clock, semaphore, clock);
}

int sem_timedwait(sem_t* semaphore, const timespec* time) {
  WAITS_UNTIL(sem_timedwait, CLOCK_REALTIME, semaphore);
}

int mq_timedsend(mqd_t queue, const char* message, std::size_t size, unsigned priority,
                 const timespec* time) {
  WAITS_UNTIL(mq_timedsend, CLOCK_REALTIME, queue, message, size, priority);
}

ssize_t mq_timedreceive(mqd_t queue, char* message, std::size_t size, unsigned* priority,
                        const timespec* time) {
  WAITS_UNTIL(mq_timedreceive, CLOCK_REALTIME, queue, message, size, priority);
}

int semtimedop(int set, sembuf* operations, std::size_t count, const timespec* time) noexcept {
  return wait_for(time, EAGAIN, [&](const timespec* limit) {
    return REAL(semtimedop)(set, operations, count, limit);
  });
}

int sigtimedwait(const sigset_t* given, siginfo_t* facts, const timespec* time) {
  sigset_t signals = *given;
  ::sigdelset(&signals, signal_of_timers());
  return wait_for(time, EAGAIN, [&](const timespec* limit) {
    return REAL(sigtimedwait)(&signals, facts, limit);
  });
}

int aio_suspend(const aiocb* const* requests, int count, const timespec* time) {
  return wait_for(time, EAGAIN,
                  [&](const timespec* limit) { return REAL(aio_suspend)(requests, count, limit); });
}

int aio_suspend64(const aiocb64* const* requests, int count, const timespec* time) {
  return wait_for(time, EAGAIN, [&](const timespec* limit) {
    return REAL(aio_suspend64)(requests, count, limit);
  });
}

int gai_suspend(const gaicb* const* requests, int count, const timespec* time) {
  if (!is_virtual() || !is_limit(time)) return REAL(gai_suspend)(requests, count, time);
  const TimedWait wait(nanoseconds_of(*time));
  const int result = REAL(gai_suspend)(requests, count, wait.limit());
  return result == EAI_INTR && wait.is_over() ? EAI_AGAIN : result;
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
