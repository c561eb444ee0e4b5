// Signals, and the life of processes.
#include <spawn.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

#include "tests/virtual_time/probes.h"

namespace probes {
namespace {

char own_path[] = "/proc/self/exe";
char exit_option[] = "--exit-7";
char* const kExitArguments[] = {own_path, exit_option, nullptr};

void TakeSignal(const std::string& label, int signal) {
  const sigset_t set = SetOf(signal);
  siginfo_t info{};
  Say(label, syscall(SYS_rt_sigtimedwait, &set, &info, nullptr, 8L));
  Print("code", std::to_string(info.si_code));
  Fact("sender", info.si_pid == getpid());
  if (info.si_code == SI_QUEUE) Say("value", info.si_value.sival_int);
}

PROBE(send_signals) {
  const pid_t self = getpid();
  const int signal = SIGRTMIN;
  Mask(SIG_BLOCK, signal);
  siginfo_t info{};
  info.si_signo = signal;
  info.si_code = SI_QUEUE;
  info.si_pid = self;
  info.si_value.sival_int = 42;
  const long pidfd = syscall(SYS_pidfd_open, self, 0);
  const auto sends = [&](const std::string& label, const Action& send) {
    std::thread sender([&] {
      Nap();
      send();
    });
    TakeSignal(label, signal);
    sender.join();
  };
  sends("kill", [&] { kill(self, signal); });
  sends("tkill", [&] { syscall(SYS_tkill, self, signal); });
  sends("tgkill", [&] { tgkill(self, self, signal); });
  sends("rt_sigqueueinfo", [&] { syscall(SYS_rt_sigqueueinfo, self, signal, &info); });
  sends("rt_tgsigqueueinfo", [&] { syscall(SYS_rt_tgsigqueueinfo, self, self, signal, &info); });
  sends("pidfd_send_signal", [&] { syscall(SYS_pidfd_send_signal, pidfd, signal, nullptr, 0); });
  for (const int value : {1, 2}) sigqueue(self, signal, {value});
  for (const char* label : {"first queued", "second queued"}) TakeSignal(label, signal);
  Say("signal 0", kill(self, 0));
  Say("unknown signal", kill(self, 99));
}

PROBE(wait_for_signals) {
  const sigset_t set = SetOf(SIGUSR1), empty = SetOf(0);
  const timespec brief = Spec(3 * kMs), zero{}, bad{0, -1};
  NeverRestarted("pause", pause);
  NeverRestarted("sigsuspend", [&] { return sigsuspend(&empty); });
  NeverRestarted("sigtimedwait", [&] { return sigtimedwait(&set, nullptr, nullptr); });
  Say("zero timeout", sigtimedwait(&set, nullptr, &zero));
  Say("bad timeout", sigtimedwait(&set, nullptr, &bad));
  Waits("timeout", 3, [&] { return sigtimedwait(&set, nullptr, &brief); });
  Handle(SIGUSR1);
  Mask(SIG_BLOCK, SIGUSR1);
  handled = 0;
  raise(SIGUSR1);
  raise(SIGUSR1);
  Say("handled while blocked", handled);
  Say("sigsuspend with one pending", sigsuspend(&empty));
  Say("handled", handled);
  Released(
      "sigsuspend", [&] { return sigsuspend(&empty); }, [] { kill(getpid(), SIGUSR1); });
  sigset_t now;
  sigprocmask(SIG_BLOCK, nullptr, &now);
  Say("blocked again", sigismember(&now, SIGUSR1));
  raise(SIGUSR1);
  Mask(SIG_UNBLOCK, SIGUSR1);
  Say("handled after unblocking", handled);
  Say("bad how", syscall(SYS_rt_sigprocmask, 9, &set, nullptr, 8L));
  Say("bad size", syscall(SYS_rt_sigprocmask, SIG_BLOCK, &set, nullptr, 4L));
  struct sigaction action {};
  Say("handler of SIGKILL", sigaction(SIGKILL, &action, nullptr));
  Handle(SIGUSR1, static_cast<int>(SA_RESETHAND));
  raise(SIGUSR1);
  sigaction(SIGUSR1, nullptr, &action);
  Fact("reset", action.sa_handler == SIG_DFL);
}

PROBE(harmless_signals) {
  signal(SIGUSR1, SIG_IGN);
  Mask(SIG_BLOCK, SIGUSR2);
  const timespec brief = Spec(8 * kMs);
  for (const int number : {SIGUSR1, SIGUSR2, SIGWINCH}) {
    const long start = Now();
    Released(
        "sleep", [&] { return nanosleep(&brief, nullptr); }, [&] { kill(getpid(), number); });
    Fact("whole", Now() - start >= Ns(brief));
  }
}

PROBE(signal_to_blocked_thread) {
  Handle(SIGUSR1);
  const Pair pipe = Pipe();
  for (const bool directed : {true, false}) {
    std::atomic<bool> done = false;
    std::thread reader([&] {
      Say("read", Get(pipe.in));
      done = true;
    });
    if (!directed) Mask(SIG_BLOCK, SIGUSR1);
    for (; !done; Nap(1)) {
      directed ? pthread_kill(reader.native_handle(), SIGUSR1) : kill(getpid(), SIGUSR1);
    }
    reader.join();
  }
}

PROBE(signalfd) {
  const sigset_t set = SetOf(SIGUSR1);
  Mask(SIG_BLOCK, SIGUSR1);
  const int fd = signalfd(-1, &set, SFD_NONBLOCK);
  const auto send = [] { kill(getpid(), SIGUSR1); };
  const auto take = [](int from) {
    signalfd_siginfo info{};
    return read(from, &info, sizeof info) < 0 ? -1 : long{info.ssi_signo};
  };
  Say("empty", take(fd));
  Say("short buffer", Get(fd));
  Released(
      "poll", [&] { return Poll(fd, POLLIN); }, send);
  Say("read", take(fd));
  const int epoll = epoll_create1(0);
  epoll_event event{EPOLLIN, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
  Released(
      "epoll", [&] { return epoll_wait(epoll, &event, 1, -1); }, send);
  Say("read", take(fd));
  const auto blocking = static_cast<int>(syscall(SYS_signalfd, -1, &set, 8L));
  Released(
      "blocking read", [&] { return take(blocking); }, send);
  Restarts(
      "read", [&] { return take(blocking); }, send);
  const sigset_t children = SetOf(SIGCHLD);
  Mask(SIG_BLOCK, SIGCHLD);
  Fact("new mask", signalfd(blocking, &children, 0) == blocking);
  const pid_t child = Fork([] { Nap(); });
  Say("end of a child", take(blocking));
  Reap("child", child);
}

PROBE(kill_group) {
  for (const int signal : {SIGTERM, SIGKILL}) {
    const pid_t leader = Fork(Hang), member = Fork([] { Nap(kLongMs); });
    setpgid(leader, leader);
    setpgid(member, leader);
    Nap();
    Say("kill", kill(-leader, signal));
    Reap("leader", leader);
    Reap("member", member);
  }
}

PROBE(stop_and_continue) {
  const Pair question = Pipe(), answer = Pipe();
  const pid_t child = Fork([&] {
    while (Get(question.in) == 1) Put(answer.out);
  });
  Put(question.out);
  Say("running", Get(answer.in));
  Nap();
  Say("stop", kill(child, SIGSTOP));
  Put(question.out);
  Say("answer while stopped", Poll(answer.in, POLLIN, 10));
  Say("continue", kill(child, SIGCONT));
  Say("answer", Get(answer.in));
  kill(child, SIGSTOP);
  Nap();
  kill(child, SIGKILL);
  Reap("killed while stopped", child);
}

PROBE(parent_death) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const Pair ready = Pipe();
  for (const int signal : {SIGTERM, SIGKILL}) {
    Reap("parent", Fork([&] {
           Fork([&] {
             prctl(PR_SET_PDEATHSIG, signal);
             Put(ready.out);
             Hang();
           });
           Get(ready.in);
           Nap();
         }));
    Reap("orphan", -1);
  }
}

PROBE(wait_for_children) {
  Say("no child", wait4(-1, nullptr, 0, nullptr));
  const Pair pipe = Pipe();
  const auto body = [&] { _exit(Get(pipe.in) == 1 ? 3 : 4); };
  const auto release = [&] { Put(pipe.out); };
  pid_t child = Fork(body);
  siginfo_t info{};
  Say("WNOHANG", wait4(child, nullptr, WNOHANG, nullptr));
  Say("waitid, WNOHANG", waitid(P_ALL, 0, &info, WEXITED | WNOHANG));
  Say("pid", info.si_pid);
  Say("no options", waitid(P_ALL, 0, &info, 0));
  Restarts(
      "waitid", [&] { return waitid(P_ALL, 0, &info, WEXITED | WNOWAIT); }, release);
  Fact("exited", info.si_pid == child && info.si_code == CLD_EXITED && info.si_status == 3);
  Reap("still there", child);
  child = Fork(body);
  Restarts(
      "wait4", [&] { return wait4(child, nullptr, 0, nullptr) < 0 ? -1 : 0; }, release);
  child = Fork(body);
  const auto pidfd = static_cast<int>(syscall(SYS_pidfd_open, child, 0));
  Released(
      "pidfd", [&] { return Poll(pidfd, POLLIN); }, release);
  Reap("child", child);
  signal(SIGCHLD, SIG_IGN);
  Reap("with SIGCHLD ignored", Fork([] { Nap(); }));
}

PROBE(exit_of_main_thread) {
  Reap("without a join", Fork([] {
         std::thread([] {
           Nap();
           _exit(5);
         }).detach();
         syscall(SYS_exit, 0);
       }));
  Reap("with a join", Fork([] {
         std::thread([main = pthread_self()] {
           Code("join", pthread_join(main, nullptr));
           Nap();
           _exit(5);
         }).detach();
         syscall(SYS_exit, 0);
       }));
}

PROBE(exit_group) {
  Reap("exit_group from a second thread", Fork([] {
         std::thread(Hang).detach();
         std::thread([] {
           Nap();
           _exit(6);
         }).join();
       }));
}

PROBE(fault) {
  Reap("fault among threads", Fork([] {
         signal(SIGSEGV, SIG_DFL);  // a sanitizer has a handler
         std::thread(Hang).detach();
         std::thread([] {
           Nap();
           void* page = mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
           *static_cast<volatile char*>(page) = 1;
         }).join();
       }));
}

PROBE(exec) {
  const auto exec = [] { execve(own_path, kExitArguments, environ); };
  Say("missing", execve("/missing/program", kExitArguments, environ));
  Reap("execve", Fork(exec));
  Reap("beside a thread", Fork([&] {
         std::thread(Hang).detach();
         Nap();
         exec();
       }));
  Reap("from a second thread", Fork([&] { std::thread(exec).join(); }));
  Reap("execveat", Fork([] {
         syscall(SYS_execveat, open(own_path, O_PATH), "", kExitArguments, environ, AT_EMPTY_PATH);
       }));
}

PROBE(spawn) {
  pid_t child = 0;
  Code("posix_spawn", posix_spawn(&child, own_path, nullptr, nullptr, kExitArguments, environ));
  Reap("child", child);
  Code("missing",
       posix_spawn(&child, "/missing/program", nullptr, nullptr, kExitArguments, environ));
  child = vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (child == 0) _exit(8);
  Reap("vfork", child);
}

}  // namespace
}  // namespace probes
