// Clocks, sleeps, timers, futexes, and facts about the machine.
#include <cpuid.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/timerfd.h>
#include <sys/times.h>
#include <sys/uio.h>

#include <cstdint>

#include "tests/virtual_time/probes.h"

namespace probes {
namespace {

using Word = std::atomic<int>;

long Futex(Word* word, long op, long value, const timespec* timeout = nullptr, long bits = 0) {
  return syscall(SYS_futex, word, op, value, timeout, nullptr, bits);
}

// Wakes nobody, and moves one waiter.
long Requeue(Word* from, long op, Word* to, long expected) {
  return syscall(SYS_futex, from, op, 0L, 1L, to, expected);
}

// Repeats the call until it finds a waiter.
long UntilFound(const Call& call) {
  for (;; Nap(1)) {
    if (const long result = call()) return result;
  }
}

pthread_mutex_t* NewMutex(int protocol, int robustness) {
  auto* mutex = static_cast<pthread_mutex_t*>(SharedPage());
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setprotocol(&attributes, protocol);
  pthread_mutexattr_setrobust(&attributes, robustness);
  pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(mutex, &attributes);
  return mutex;
}

PROBE(clocks) {
  for (const int clock : {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME,
                          CLOCK_MONOTONIC_COARSE, CLOCK_REALTIME_COARSE, CLOCK_TAI,
                          CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID}) {
    timespec raw{};
    const long before = Now(clock);
    Say("clock " + std::to_string(clock), syscall(SYS_clock_gettime, clock, &raw));
    Fact("in order", before <= Ns(raw) && Ns(raw) <= Now(clock));
  }
  timespec spec{};
  Say("unknown clock", clock_gettime(99, &spec));
  Say("unknown clock, raw", syscall(SYS_clock_gettime, 99, &spec));
  Say("no buffer", syscall(SYS_clock_gettime, CLOCK_MONOTONIC, nullptr));
  timeval first{}, second{};
  time_t stored = 0;
  const long seconds = time(nullptr), raw_seconds = syscall(SYS_time, &stored);
  Say("gettimeofday", gettimeofday(&first, nullptr));
  Say("gettimeofday, raw", syscall(SYS_gettimeofday, &second, nullptr));
  Say("gettimeofday of nothing", syscall(SYS_gettimeofday, nullptr, nullptr));
  Fact("time", seconds <= raw_seconds && stored == raw_seconds && stored <= first.tv_sec);
  Fact("days in order", Ns(first) <= Ns(second) && Ns(second) <= Now(CLOCK_REALTIME));
  for (const long until = Now() + kMs; Now() < until;) continue;
  Print("spinning on the clock", "ends");
  long rounds = 0;
  for (const long until = Now() + 50 * kMs; Now() < until; ++rounds) {
    for (volatile int work = 0; work < 10'000;) work = work + 1;
  }
  Fact("a loop with work in it takes few rounds", rounds < 50'000);
}

PROBE(rdtsc) {
  const auto before = __builtin_ia32_rdtsc();
  Nap();
  Fact("advances", __builtin_ia32_rdtsc() > before);
  Handle(SIGSEGV);
  sigset_t all, old;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &old);
  Fact("with all signals blocked", __builtin_ia32_rdtsc() > before);
  unsigned leaves = 0, b = 0, c = 0, d = 0;
  Fact("cpuid", __get_cpuid(0, &leaves, &b, &c, &d) && leaves >= 1);
  Fact("SSE2", __get_cpuid(1, &leaves, &b, &c, &d) && (d & bit_SSE2));
  sigprocmask(SIG_SETMASK, &old, nullptr);
  Say("handlers run", handled);
  raise(SIGSEGV);
  Say("handlers run after raise", handled);
}

PROBE(sleeps) {
  const timespec brief = Spec(3 * kMs), zero{}, bad{0, 1000 * kMs}, negative{-1, 0};
  Waits("nanosleep", 3, [&] { return syscall(SYS_nanosleep, &brief, nullptr); });
  for (const timespec* time : {&zero, &bad, &negative}) {
    Say("odd nanosleep", syscall(SYS_nanosleep, time, nullptr));
    Say("odd clock_nanosleep", syscall(SYS_clock_nanosleep, CLOCK_MONOTONIC, 0, time, nullptr));
  }
  for (const int clock : {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME}) {
    Waits("relative", 3, [&] { return clock_nanosleep(clock, 0, &brief, nullptr); });
    const timespec until = Spec(Now(clock) + 3 * kMs);
    Code("absolute", clock_nanosleep(clock, TIMER_ABSTIME, &until, nullptr));
    Fact("reached", Now(clock) >= Ns(until));
    Code("past", clock_nanosleep(clock, TIMER_ABSTIME, &zero, nullptr));
  }
  Code("unknown clock", clock_nanosleep(99, 0, &brief, nullptr));
  Say("sched_yield", sched_yield());
}

PROBE(sleep_without_time) {
  Say("nanosleep", syscall(SYS_nanosleep, nullptr, nullptr));
  Say("clock_nanosleep", syscall(SYS_clock_nanosleep, CLOCK_MONOTONIC, 0, nullptr, nullptr));
}

PROBE(interrupted_sleeps) {
  const timespec lasting = Spec(kLongMs * kMs), forever{INT64_MAX, 0};
  timespec left{};
  const auto some_left = [&] { return Ns(left) > 0 && left.tv_sec <= lasting.tv_sec; };
  NeverRestarted("nanosleep", [&] { return syscall(SYS_nanosleep, &lasting, &left); });
  Fact("remaining", some_left());
  const auto sleep = [&](int flags, const timespec& time) {
    left = {};
    return syscall(SYS_clock_nanosleep, CLOCK_MONOTONIC, flags, &time, &left);
  };
  NeverRestarted("relative", [&] { return sleep(0, lasting); });
  Fact("remaining", some_left());
  NeverRestarted("absolute", [&] { return sleep(TIMER_ABSTIME, forever); });
  Say("remaining", Ns(left));
  NeverRestarted("longest", [&] { return sleep(0, forever); });
}

PROBE(interval_timers) {
  const sigset_t set = SetOf(SIGALRM);
  Mask(SIG_BLOCK, SIGALRM);
  Say("first alarm", syscall(SYS_alarm, 1000));
  itimerval value{}, old{};
  Say("getitimer", getitimer(ITIMER_REAL, &value));
  Fact("shows the alarm", Ns(value.it_value) > 0 && value.it_value.tv_sec <= 1000);
  Reap("inherited", Fork([] { _exit(alarm(0) != 0); }));
  Fact("alarm remained", syscall(SYS_alarm, 0) > 0);
  Say("cancelled", syscall(SYS_alarm, 0));
  value = {{500, 0}, {0, 3000}};
  siginfo_t info{};
  Waits("signal", 3, [&] {
    setitimer(ITIMER_REAL, &value, nullptr);
    return sigwaitinfo(&set, &info);
  });
  value = {};
  Say("disarm", setitimer(ITIMER_REAL, &value, &old));
  Say("old interval", old.it_interval.tv_sec);
  Say("unknown timer", syscall(SYS_setitimer, 9, &value, nullptr));
  value.it_value.tv_usec = 1'000'000;
  Say("bad time", setitimer(ITIMER_REAL, &value, nullptr));
  Reap("fatal", Fork([] {
         Mask(SIG_UNBLOCK, SIGALRM);
         ualarm(1000, 0);
         Hang();
       }));
}

PROBE(posix_timers) {
  const sigset_t set = SetOf(SIGUSR1);
  Mask(SIG_BLOCK, SIGUSR1);
  sigevent event{};
  event.sigev_signo = SIGUSR1;
  event.sigev_value.sival_int = 42;
  timer_t timer{};
  Say("unknown clock", timer_create(99, &event, &timer));
  Say("create", timer_create(CLOCK_MONOTONIC, &event, &timer));
  itimerspec value{{}, Spec(3 * kMs)};
  siginfo_t info{};
  Waits("signal", 3, [&] {
    timer_settime(timer, 0, &value, nullptr);
    return sigwaitinfo(&set, &info);
  });
  Fact("SI_TIMER", info.si_code == SI_TIMER);
  Say("value", info.si_value.sival_int);
  Say("overrun", timer_getoverrun(timer));
  Say("gettime", timer_gettime(timer, &value));
  Say("left", Ns(value.it_value));
  value = {Spec(kMs), Spec(Now() - 50 * kMs)};
  Say("absolute, in the past", timer_settime(timer, TIMER_ABSTIME, &value, nullptr));
  Nap(5);
  Say("signal", sigwaitinfo(&set, &info));
  Fact("overruns", timer_getoverrun(timer) >= 50);
  Fact("overruns in siginfo", info.si_overrun >= 50);
  value.it_value = {0, -1};
  Say("bad time", timer_settime(timer, 0, &value, nullptr));
  Say("delete", timer_delete(timer));
  Say("delete again", timer_delete(timer));
  Say("gettime of deleted", timer_gettime(timer, &value));
}

PROBE(timer_thread) {
  static const Pair pipe = Pipe();
  sigevent event{};
  event.sigev_notify = SIGEV_THREAD;
  event.sigev_notify_function = [](sigval) { Put(pipe.out); };
  timer_t timer{};
  const itimerspec value{{}, Spec(2 * kMs)};
  Say("create", timer_create(CLOCK_REALTIME, &event, &timer));
  Waits("called", 2, [&] {
    timer_settime(timer, 0, &value, nullptr);
    return Get(pipe.in);
  });
}

PROBE(timerfd) {
  Ok("unknown clock", timerfd_create(99, 0));
  const int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  long count = 0;
  const auto ticks = [&] { return read(fd, &count, 8) < 0 ? -1 : count; };
  const auto arm = [&](long first, long interval = 0, int flags = 0) {
    const itimerspec value{Spec(interval), Spec(first)};
    return timerfd_settime(fd, flags, &value, nullptr);
  };
  Say("unarmed", ticks());
  Say("short buffer", Get(fd, 4));
  Say("write", Put(fd, "12345678"));
  Waits("poll", 3, [&] { return arm(3 * kMs) + Poll(fd, POLLIN); });
  Say("ticks", ticks());
  arm(1);
  Poll(fd, POLLIN);
  arm(kLongMs * kMs, 7 * kMs);
  Say("arming clears", ticks());
  itimerspec value{};
  Say("gettime", timerfd_gettime(fd, &value));
  Fact("left", Ns(value.it_value) > 0 && Ns(value.it_value) <= kLongMs * kMs);
  Say("interval", Ns(value.it_interval));
  Say("gettime of a pipe", timerfd_gettime(Pipe().in, &value));
  Say("bad time", arm(-1));
  SetBlocking(fd, true);
  Restarts("read", ticks, [&] { arm(1); });
  arm(Now() - 50 * kMs, kMs, TFD_TIMER_ABSTIME);
  Fact("missed ticks add up", ticks() >= 50);
  arm(kMs);
  const int copy = dup(fd);
  close(fd);
  Say("a copy outlives it", Get(copy, 8));
}

PROBE(timerfd_repeats_for_every_reader) {
  const int fd = timerfd_create(CLOCK_MONOTONIC, 0);
  itimerspec value{Spec(kMs), Spec(kMs)};
  Say("unknown flag", timerfd_settime(fd, 64, &value, nullptr));
  timerfd_settime(fd, 0, &value, nullptr);
  long count = 0;
  const iovec halves[] = {{&count, 4}, {reinterpret_cast<char*>(&count) + 4, 4}};
  for (int round = 0; round < 2; ++round) Say("readv", readv(fd, halves, 2));
  const pid_t child = Fork([&] {
    for (int round = 0; round < 3; ++round) Say("in a child", Get(fd, 8));
    value = {{}, {INT64_MAX, 0}};
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &value, nullptr);
    timerfd_gettime(fd, &value);
    Fact("armed for the end of time", value.it_value.tv_sec > 0);
  });
  close(fd);
  Reap("child", child);
}

PROBE(futex_wait) {
  Word word = 0;
  const timespec brief = Spec(3 * kMs), zero{}, bad{0, -1}, lasting = Spec(kLongMs * kMs);
  Say("other value", Futex(&word, FUTEX_WAIT, 1));
  Say("zero timeout", Futex(&word, FUTEX_WAIT, 0, &zero));
  Say("bad timeout", Futex(&word, FUTEX_WAIT, 0, &bad));
  Say("no word", Futex(nullptr, FUTEX_WAIT, 0));
  Say("unaligned", syscall(SYS_futex, reinterpret_cast<char*>(&word) + 1, FUTEX_WAIT, 0, &zero));
  Say("no bits", Futex(&word, FUTEX_WAIT_BITSET, 0, &zero));
  Say("no waiter", Futex(&word, FUTEX_WAKE, 1));
  Waits("timeout", 3, [&] { return Futex(&word, FUTEX_WAIT_PRIVATE, 0, &brief); });
  for (const bool real : {false, true}) {
    Waits("absolute", 3, [&] {
      const timespec until = Spec(Now(real ? CLOCK_REALTIME : CLOCK_MONOTONIC) + 3 * kMs);
      return Futex(&word, FUTEX_WAIT_BITSET | (real ? FUTEX_CLOCK_REALTIME : 0), 0, &until, 1);
    });
  }
  NeverRestarted("timed", [&] { return Futex(&word, FUTEX_WAIT, 0, &lasting); });
  Restarts(
      "untimed", [&] { return Futex(&word, FUTEX_WAIT, 0); }, [&] { word = 1; });
}

void Wakes(const std::string& label, Word& word, const Call& wake) {
  long result = 0;
  std::thread waiter([&] { result = Futex(&word, FUTEX_WAIT_BITSET, 0, nullptr, 6); });
  Say(label, UntilFound(wake));
  waiter.join();
  Say("waiter", result);
}

PROBE(futex_wake) {
  Word word = 0;
  Wakes("WAKE", word, [&] { return Futex(&word, FUTEX_WAKE, 1); });
  Wakes("WAKE_BITSET", word, [&] { return Futex(&word, FUTEX_WAKE_BITSET, 1, nullptr, 2); });
}

PROBE(futex_wake_op) {
  Word word = 0, other = 0;
  const long add = FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 0);
  Wakes("WAKE_OP", word, [&] {
    other = 0;
    return syscall(SYS_futex, &word, FUTEX_WAKE_OP, 1L, 1L, &other, add);
  });
  Say("operand", other);
  const long keep = FUTEX_OP(FUTEX_OP_OR, 0, FUTEX_OP_CMP_EQ, 0);
  Wakes("WAKE_OP, second word", word,
        [&] { return syscall(SYS_futex, &other, FUTEX_WAKE_OP, 1L, 1L, &word, keep); });
}

PROBE(futex_requeue) {
  Word word = 0, other = 0;
  Say("other value", Requeue(&word, FUTEX_CMP_REQUEUE, &other, 1));
  for (const long op : {FUTEX_REQUEUE, FUTEX_CMP_REQUEUE}) {
    long result = 0;
    std::thread waiter([&] { result = Futex(&word, FUTEX_WAIT, 0); });
    Say("moved", UntilFound([&] { return Requeue(&word, op, &other, 0); }));
    Say("left behind", Futex(&word, FUTEX_WAKE, 1));
    Ok("wake", Futex(&other, FUTEX_WAKE, 1));
    waiter.join();
    Say("waiter", result);
  }
}

PROBE(futex_shared) {
  auto* word = new (SharedPage()) Word(0);
  const pid_t child = Fork([&] { _exit(Futex(word, FUTEX_WAIT, 0) != 0); });
  Say("woken", UntilFound([&] { return Futex(word, FUTEX_WAKE, 1); }));
  Reap("child", child);
}

PROBE(priority_mutex) {
  pthread_mutex_t* mutex = NewMutex(PTHREAD_PRIO_INHERIT, PTHREAD_MUTEX_STALLED);
  Code("lock", pthread_mutex_lock(mutex));
  const Pair pipe = Pipe();
  std::thread other([&] {
    Code("trylock", pthread_mutex_trylock(mutex));
    Waits("timedlock", 3, [&] {
      const timespec until = Spec(Now(CLOCK_REALTIME) + 3 * kMs);
      return pthread_mutex_timedlock(mutex, &until);
    });
    Put(pipe.out);
    Code("second lock", pthread_mutex_lock(mutex));
    Code("second unlock", pthread_mutex_unlock(mutex));
  });
  Get(pipe.in);
  Nap();
  const int unlocked = pthread_mutex_unlock(mutex);
  other.join();
  Code("unlock", unlocked);
}

PROBE(robust_mutex) {
  for (const int protocol : {PTHREAD_PRIO_NONE, PTHREAD_PRIO_INHERIT}) {
    pthread_mutex_t* mutex = NewMutex(protocol, PTHREAD_MUTEX_ROBUST);
    const Pair pipe = Pipe();
    const auto hold = [&] {
      pthread_mutex_lock(mutex);
      Put(pipe.out);
      Nap();
    };
    const auto inherit = [&](const std::string& label) {
      Get(pipe.in);
      Code(label, pthread_mutex_lock(mutex));
      pthread_mutex_consistent(mutex);
      pthread_mutex_unlock(mutex);
    };
    std::thread owner(hold);
    inherit("after a thread");
    owner.join();
    const pid_t child = Fork(hold);
    inherit("after a process");
    Reap("child", child);
  }
}

PROBE(join) {
  const Pair pipe = Pipe();
  std::thread other([&] { Get(pipe.in); });
  Waits("timed join", 3, [&] {
    const timespec until = Spec(Now(CLOCK_REALTIME) + 3 * kMs);
    return pthread_timedjoin_np(other.native_handle(), nullptr, &until);
  });
  Put(pipe.out);
  other.join();
}

PROBE(spin) {
  for (const bool yields : {true, false}) {
    std::atomic<bool> flag = false;
    const auto spin = [&] {
      while (!flag) {
        if (yields) sched_yield();
      }
      return 0;
    };
    Released(yields ? "with sched_yield" : "without calls", spin, [&] { flag = true; });
  }
}

PROBE(semaphores) {
  const int id = semget(IPC_PRIVATE, 1, 0600);
  const auto change = [&](short by, short flags = 0) {
    sembuf operation{0, by, flags};
    return syscall(SYS_semop, id, &operation, 1L);
  };
  sembuf take{0, -1, 0};
  const timespec brief = Spec(3 * kMs), zero{};
  Say("IPC_NOWAIT", change(-1, IPC_NOWAIT));
  Say("zero timeout", semtimedop(id, &take, 1, &zero));
  Waits("timeout", 3, [&] { return semtimedop(id, &take, 1, &brief); });
  NeverRestarted("semop", [&] { return change(-1); });
  Released(
      "take", [&] { return change(-1); }, [&] { change(2); });
  Released(
      "wait for zero", [&] { return change(0); }, [&] { change(-1); });
  Released(
      "removed", [&] { return change(-1) < 0 && (errno == EIDRM || errno == EINVAL); },
      [&] { semctl(id, 0, IPC_RMID); });
}

PROBE(machine) {
  long first = 0, second = 0;
  Say("getrandom", syscall(SYS_getrandom, &first, 8L, 0));
  Say("getrandom of nothing", syscall(SYS_getrandom, &first, 0L, 0));
  Say("bad flags", syscall(SYS_getrandom, &first, 8L, 0x100));
  Say("no buffer", syscall(SYS_getrandom, nullptr, 8L, 0));
  const int random = open("/dev/urandom", O_RDONLY);
  Say("urandom", read(random, &second, 8));
  Fact("differ", first != second);
  Say("urandom again", read(random, &first, 8));
  Fact("differ", first != second);
  cpu_set_t cpus{}, none{};
  unsigned cpu = 0, node = 0;
  Say("sched_getaffinity", sched_getaffinity(0, sizeof cpus, &cpus));
  Say("short mask", syscall(SYS_sched_getaffinity, 0, 1L, &none));
  Say("getcpu", syscall(SYS_getcpu, &cpu, &node, nullptr));
  Fact("allowed", CPU_ISSET(cpu, &cpus));
  Fact("allowed, vDSO", getcpu(&cpu, &node) == 0 && CPU_ISSET(cpu, &cpus));
  Say("sched_setaffinity", sched_setaffinity(0, sizeof cpus, &cpus));
  Say("empty mask", sched_setaffinity(0, sizeof none, &none));
  CPU_SET(cpu, &none);
  sched_setaffinity(0, sizeof none, &none);
  sched_getaffinity(0, sizeof cpus, &cpus);
  Say("processors after choosing one", CPU_COUNT(&cpus));
  Say("pread of urandom", pread(random, &first, 8, 0));
  for (const char* path :
       {"/proc/self", "/proc/sys/kernel/cap_last_cap", "/proc/sys/kernel/pid_max"})
    Ok(path, open(path, O_RDONLY));
  rusage usage{};
  Say("getrusage", getrusage(RUSAGE_SELF, &usage));
  Fact("plausible", Ns(usage.ru_utime) >= 0 && usage.ru_utime.tv_usec < 1'000'000);
  Say("getrusage of nobody", syscall(SYS_getrusage, 9, &usage));
  tms spent{};
  const long before = times(&spent);
  Nap(20);
  Fact("times advances", times(&spent) > before);
  struct sysinfo info {};
  Say("sysinfo", sysinfo(&info));
  Fact("plausible", info.uptime > 0 && info.totalram >= info.freeram && info.mem_unit > 0);
  struct statfs disk {};
  Say("statfs", statfs("/", &disk));
  Fact("plausible", disk.f_blocks >= disk.f_bfree && disk.f_bfree >= disk.f_bavail);
  Say("statfs of nothing", statfs("/no/such/path", &disk));
  Say("fstatfs", fstatfs(open("/proc/version", O_RDONLY), &disk));
  Say("type", disk.f_type);
  Fact("no blocks", disk.f_blocks == 0);
}

}  // namespace
}  // namespace probes
