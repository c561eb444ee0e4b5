// The functions that tell the time.

#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/timeb.h>
#include <sys/times.h>
#include <sys/timex.h>
#include <unistd.h>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (!is_virtual(clock)) return REAL(clock_gettime)(clock, time);
  *time = as_timespec(read_clock(clock));
  return 0;
}

int timespec_get(timespec* time, int base) noexcept {
  if (base != TIME_UTC) return REAL(timespec_get)(time, base);
  return clock_gettime(CLOCK_REALTIME, time) == 0 ? base : 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  const int result = REAL(gettimeofday)(time, zone);
  // The header says that it is never null, but the C library allows that.
  if (timeval* const volatile given = time; is_virtual() && given != nullptr)
    *time = as_timeval(read_clock(CLOCK_REALTIME));
  return result;
}

time_t time(time_t* copy) noexcept {
  if (!is_virtual()) return REAL(time)(copy);
  const time_t now = read_clock(CLOCK_REALTIME) / kSecond;
  return copy == nullptr ? now : *copy = now;
}

int ftime(timeb* time) {
  timespec now{};
  const int result = clock_gettime(CLOCK_REALTIME, &now);
  *time = {now.tv_sec, static_cast<unsigned short>(now.tv_nsec / kMillisecond), 0, 0};
  return result;
}

clock_t times(tms* used) noexcept {
  const clock_t real = REAL(times)(used);
  return is_virtual() ? read_clock(CLOCK_MONOTONIC) / (kSecond / ::sysconf(_SC_CLK_TCK)) : real;
}

int sysinfo(struct sysinfo* facts) noexcept {
  const int result = REAL(sysinfo)(facts);
  if (result == 0 && is_virtual()) facts->uptime = read_clock(CLOCK_BOOTTIME) / kSecond;
  return result;
}

int clock_adjtime(clockid_t clock, timex* state) noexcept {
  const int result = REAL(clock_adjtime)(clock, state);
  if (result < 0 || !is_virtual(clock)) return result;
  const std::int64_t now = read_clock(clock);
  state->time = as_timeval(now);
  if ((state->status & STA_NANO) != 0) state->time.tv_usec = now % kSecond;
  return result;
}

int adjtimex(timex* state) noexcept { return clock_adjtime(CLOCK_REALTIME, state); }
int ntp_adjtime(timex* state) noexcept { return clock_adjtime(CLOCK_REALTIME, state); }

int ntp_gettimex(ntptimeval* time) noexcept {
  timex state{};
  const int result = adjtimex(&state);
  *time = {state.time, state.maxerror, state.esterror, state.tai, 0, 0, 0, 0};
  return result;
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
