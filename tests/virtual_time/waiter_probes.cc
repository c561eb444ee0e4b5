// Which of several waiters a signal or a futex wakes, and what a stop does to a wait.
#include <linux/futex.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/sem.h>

#include "tests/virtual_time/sockets.h"

namespace probes {
namespace {

std::atomic<pid_t> taker, sender;

void NoteTaker(int signal) {
  struct sigaction action {};
  action.sa_flags = SA_SIGINFO;
  action.sa_sigaction = [](int, siginfo_t* info, void*) {
    sender = info->si_pid;
    taker = gettid();
  };
  sigaction(signal, &action, nullptr);
}

// The thread in which the handler runs after `send`.
pid_t TakerAfter(const Action& send) {
  taker = 0;
  send();
  while (taker == 0) Nap(1);
  return taker;
}

PROBE(signal_goes_to_the_main_thread) {
  NoteTaker(SIGUSR1);
  const pid_t self = getpid();
  static const Pair orders = Pipe();
  static std::atomic<int> started;
  for (int i = 0; i < 4; ++i) {
    std::thread([] {
      ++started;
      for (;;) {
        if (Get(orders.in) == 1) kill(getpid(), SIGUSR1);
      }
    }).detach();
  }
  while (started < 4) Nap(1);  // a thread takes any signal that is pending when it starts
  int from_child = 0, from_worker = 0;
  for (int round = 0; round < 8; ++round) {
    pid_t child = 0;
    const pid_t thread = TakerAfter([&] {
      child = Fork([self] { kill(self, SIGUSR1); });
      while (waitpid(child, nullptr, 0) < 0) continue;
    });
    from_child += thread == self && sender == child;
    from_worker += TakerAfter([] { Put(orders.out); }) == self && sender == self;
  }
  Say("from a child", from_child);
  Say("from a worker", from_worker);
  Interrupted("an alarm", [] { return Get(Pipe().in); });
  Mask(SIG_BLOCK, SIGUSR1);
  Fact("another takes what it blocks", TakerAfter([] { kill(getpid(), SIGUSR1); }) != self);
}

PROBE(child_belongs_to_the_thread_that_made_it) {
  NoteTaker(SIGCHLD);
  // A thread that unblocks its signals, as at the end of pthread_create, takes any that is pending.
  const Pair made = Pipe();
  std::thread maker([&] {
    Get(made.in);
    Fact("SIGCHLD", TakerAfter([] { Fork([] { Nap(); }); }) == gettid());
  });
  Put(made.out);
  maker.join();
  signal(SIGCHLD, SIG_DFL);
  Reap("child", -1);
  const Pair ready = Pipe();
  std::thread([&] {
    Fork([&] {
      int signal = 0;
      prctl(PR_SET_PDEATHSIG, SIGTERM);
      prctl(PR_GET_PDEATHSIG, &signal);
      Say("PR_GET_PDEATHSIG", signal);
      Put(ready.out);
      Hang();
    });
    Get(ready.in);
  }).join();
  Reap("after that thread", -1);
}

PROBE(sigsegv_shows_as_blocked) {
  const auto is_blocked = [] {
    sigset_t set;
    sigprocmask(SIG_BLOCK, nullptr, &set);
    return sigismember(&set, SIGSEGV) == 1;
  };
  Mask(SIG_BLOCK, SIGSEGV);
  Mask(SIG_BLOCK, SIGUSR1);
  Fact("blocked", is_blocked());
  std::thread([&] { Fact("in a new thread", is_blocked()); }).join();
  Mask(SIG_UNBLOCK, SIGSEGV);
  Fact("after unblocking", is_blocked());
  struct sigaction action {
  }, old{};
  action.sa_handler = [](int) {};
  for (const int masked : {SIGSEGV, 0}) {
    action.sa_mask = SetOf(masked);
    sigaction(SIGSEGV, &action, nullptr);
    sigaction(SIGSEGV, nullptr, &old);
    Say("in the mask of its handler", sigismember(&old.sa_mask, SIGSEGV));
    Say("SA_NODEFER", old.sa_flags & SA_NODEFER);
  }
}

PROBE(handler_of_sigcont) {
  Handle(SIGCONT);
  const pid_t child = Fork([] {
    while (handled == 0) Nap(1);
  });
  kill(child, SIGSTOP);
  kill(child, SIGCONT);
  Reap("child", child);
}

PROBE(waits_after_a_stop) {
  const Pair pair = TcpPair();
  const auto stopped = [&](const std::string& label, long number, const Call& wait) {
    const pid_t child = Fork([&] { Say(label, wait()); });
    AwaitCall(child, number);
    kill(child, SIGSTOP);
    Nap();
    kill(child, SIGCONT);
    if (label.ends_with("goes on")) Put(pair.out);
    Reap("child", child);
  };
  stopped("poll goes on", SYS_poll, [&] { return Poll(pair.in, POLLIN) + Get(pair.in); });
  stopped("read goes on", SYS_read, [&] { return Get(pair.in); });
  stopped("epoll_wait", SYS_epoll_wait, [] {
    epoll_event event{};
    return epoll_wait(epoll_create1(0), &event, 1, -1);
  });
  stopped("sigwaitinfo", SYS_rt_sigtimedwait, [] {
    const sigset_t set = SetOf(SIGUSR1);
    return sigwaitinfo(&set, nullptr);
  });
  const int semaphore = semget(IPC_PRIVATE, 1, 0600);
  stopped("semop", SYS_semop, [semaphore] {
    sembuf take{0, -1, 0};
    return syscall(SYS_semop, semaphore, &take, 1L);
  });
  semctl(semaphore, 0, IPC_RMID);
  SetOption(pair.in, SO_RCVTIMEO, timeval{1000, 0});
  stopped("read with a timeout", SYS_read, [&] { return Get(pair.in); });
}

long CallFutex(int* word, long operation, long first, long second = 0, int* other = nullptr,
               long third = 0) {
  return syscall(SYS_futex, word, operation, first, second, other, third);
}

// Its waiters are other processes if the word is shared.
void AddWaiter(int* word, long bits, bool is_shared) {
  std::atomic<pid_t> id = 0;
  const auto wait = [=] { CallFutex(word, FUTEX_WAIT_BITSET, 0, 0, nullptr, bits); };
  if (is_shared) {
    id = Fork(wait);
  } else {
    std::thread([&id, wait] { id = gettid(), wait(); }).detach();
  }
  while (id == 0) Nap(1);
  AwaitCall(id, SYS_futex);
}

PROBE(futex_wakes_no_more_than_asked) {
  static int word, other;
  for (const long bits : {1, 2, 2, 2, 2}) AddWaiter(&word, bits, false);
  Say("other bits", CallFutex(&word, FUTEX_WAKE_BITSET, 9, 0, nullptr, 4));
  Say("first bit", CallFutex(&word, FUTEX_WAKE_BITSET, 9, 0, nullptr, 1));
  Say("one woken, two moved", CallFutex(&word, FUTEX_CMP_REQUEUE, 1, 2, &other));
  Say("unequal",
      CallFutex(&word, FUTEX_WAKE_OP, 9, 9, &other, FUTEX_OP(FUTEX_OP_OR, 0, FUTEX_OP_CMP_NE, 0)));
  Say("moved", CallFutex(&other, FUTEX_WAKE, 9));
  auto* const shared = static_cast<int*>(SharedPage());
  auto* const elsewhere = static_cast<int*>(SharedPage());
  for (int* const one : {elsewhere, shared, shared}) AddWaiter(one, 1, true);
  for (int* const one : {shared, shared, elsewhere}) Say("shared", CallFutex(one, FUTEX_WAKE, 1));
  while (wait(nullptr) > 0) continue;
}

PROBE(priority_mutex_by_the_monotonic_clock) {
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
  static pthread_mutex_t mutex;
  pthread_mutex_init(&mutex, &attributes);
  pthread_mutex_lock(&mutex);
  std::thread([] {
    Waits("clocklock", 3, [] {
      const timespec until = Spec(Now() + 3 * kMs);
      return pthread_mutex_clocklock(&mutex, CLOCK_MONOTONIC, &until);
    });
  }).join();
  Handle(SIGUSR1);
  std::thread waiter([] { Code("lock", pthread_mutex_lock(&mutex)); });
  Nap();
  pthread_kill(waiter.native_handle(), SIGUSR1);
  while (handled == 0) Nap(1);
  pthread_mutex_unlock(&mutex);
  waiter.join();
}

PROBE(endless_wait) { Get(Pipe().in); }

PROBE(endless_lock) {
  flock(OpenScratch("lock"), LOCK_EX);
  flock(OpenScratch("lock"), LOCK_EX);
}

PROBE(endless_spin) {
  for (const std::atomic<bool> flag = false; !flag;) continue;
}

PROBE(endless_polling) {
  for (const int fd = Pipe(O_NONBLOCK).in; Get(fd) < 0;) continue;
}

}  // namespace
}  // namespace probes
