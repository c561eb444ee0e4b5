// The timers that the kernel keeps in real time. They are only reported.

#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int timerfd_settime(int timer, int flags, const itimerspec* time, itimerspec* old) noexcept {
  if (nanoseconds_of(time->it_value) != 0) report(KernelTimer::kTimerfd);
  return REAL(timerfd_settime)(timer, flags, time, old);
}

// Only here is its clock known.
int timer_create(clockid_t clock, sigevent* event, timer_t* timer) noexcept {
  if (is_virtual(clock)) report(KernelTimer::kPosixTimer);
  // Before glibc 2.36, dlsym would find an old version, whose timers are numbers.
  void* const real = ::dlvsym(RTLD_NEXT, "timer_create", "GLIBC_2.34");
  return reinterpret_cast<decltype(&timer_create)>(real)(clock, event, timer);
}

int setitimer(int which, const itimerval* time, itimerval* old) noexcept {
  if (which == ITIMER_REAL && time != nullptr && timerisset(&time->it_value))
    report(KernelTimer::kAlarm);
  return REAL(setitimer)(which, time, old);
}

unsigned alarm(unsigned seconds) noexcept {
  if (seconds != 0) report(KernelTimer::kAlarm);
  return REAL(alarm)(seconds);
}

useconds_t ualarm(useconds_t first, useconds_t period) noexcept {
  if (first != 0) report(KernelTimer::kAlarm);
  return REAL(ualarm)(first, period);
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
