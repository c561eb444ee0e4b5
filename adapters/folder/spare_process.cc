#include "adapters/folder/spare_process.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <new>
#include <system_error>

#include "adapters/folder/diagnostics.h"
#include "harness/campaign/replay/debugging.h"
#include "harness/run/schedule/stack_guard.h"
#include "harness/run/schedule/stuck_run.h"
#include "harness/testing/test_program.h"

// A sanitizer calls these functions while it holds its own locks.
#define CAUSALCHECK_UNCHECKED __attribute__((no_sanitize("address", "thread", "undefined")))

namespace causalcheck {
namespace {

/// In memory that both processes share.
struct CrashNotes {
  const char* what = nullptr;  // a literal, which the copy has at the same address
  int signal = 0;
  std::atomic<std::uint64_t> seed{0};
  std::atomic<bool> has_seed{false};
};

// Signal handlers can reach nothing else.
struct SpareLink {
  pid_t original = 0;  // 0 without a copy
  int socket = -1;
  CrashNotes* notes = nullptr;
  std::array<struct sigaction, kFatalSignals.size()> earlier{};
} spare_link;

/// Replaces this process by a shell that wakes the copy and waits for it. That ends all threads and
/// frees their locks, whatever state the heap is in. Returns if this process has no copy.
CAUSALCHECK_UNCHECKED void yield_to_spare(const char* what, int signal = 0) {
  if (spare_link.original != ::getpid()) return;
  spare_link.notes->what = what;
  spare_link.notes->signal = signal;
  const char* const words[] = {"/bin/sh", "-c",
                               "echo >&0; read status; read end; exit ${status:-1}", nullptr};
  ::syscall(SYS_dup3, spare_link.socket, STDIN_FILENO, 0);
  ::syscall(SYS_execve, words[0], words, &words[3]);
}

void yield_at_signal(int signal) {
  yield_to_spare("crashed with signal", signal);
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

/// strstr, which sanitizers intercept.
CAUSALCHECK_UNCHECKED bool has_words(const char* text, const char* words) {
  for (; *text != '\0'; ++text) {
    std::size_t same = 0;
    while (words[same] != '\0' && text[same] == words[same]) ++same;
    if (words[same] == '\0') return true;
  }
  return false;
}

bool has_other_threads() {
  std::error_code ignored;
  const auto threads =
      std::distance(std::filesystem::directory_iterator("/proc/self/task", ignored), {});
  // The thread sanitizer has one of its own.
  return threads > 1 + std::ranges::count(linked_sanitizers(), "thread");
}

void catch_crashes() {
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i) {
    ::sigaction(kFatalSignals[i], nullptr, &spare_link.earlier[i]);
    // A sanitizer or a runtime may handle faults, but no handler recovers from `abort`.
    if (!has_default_action(kFatalSignals[i]) && kFatalSignals[i] != SIGABRT) continue;
    struct sigaction action {};
    action.sa_handler = &yield_at_signal;
    action.sa_flags = SA_ONSTACK;
    ::sigaction(kFatalSignals[i], &action, nullptr);
  }
  // Each time, so that it comes before the handlers that have been registered meanwhile.
  static_cast<void>(std::atexit([] { yield_to_spare("called exit"); }));
  before_exit_of_stuck_run = [] { yield_to_spare("was stuck"); };
}

/// Returns only if the original has crashed.
void sleep_as_spare(int socket) {
  sigset_t all{};
  sigset_t before{};
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  char byte = 0;
  // No sanitizer may report at this exit.
  if (::read(socket, &byte, 1) != 1) ::raise(SIGKILL);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  // A later copy inherits this handler and the socket, and so reports to all shells.
  static pid_t program = 0;
  program = ::getpid();
  const auto pass_status_on = [](int status, void* kept) {
    const std::unique_ptr<int> shell(static_cast<int*>(kept));
    if (status == 0 && program == ::getpid()) ::send(*shell, "0\n", 2, MSG_NOSIGNAL);
  };
  ::on_exit(pass_status_on, new int(socket));
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void warn_of_no_spare() {
  fmt::print(stderr, "causalcheck: warning: a crash of the store will not be shrunk: {}\n",
             std::strerror(errno));
}

}  // namespace

SpareProcess::SpareProcess() {
  if (spare_link.original != 0 || has_tracer()) return;
  static void* const shared = ::mmap(nullptr, sizeof(CrashNotes), PROT_READ | PROT_WRITE,
                                     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  std::array<int, 2> sockets{};
  if (shared == MAP_FAILED ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) != 0) {
    warn_of_no_spare();
    return;
  }
  auto* const notes = new (shared) CrashNotes();
  const bool has_threads = has_other_threads();
  std::cout.flush();
  std::fflush(nullptr);
  copy_ = ::fork();
  if (copy_ < 0) warn_of_no_spare();
  if (copy_ != 0) ::close(sockets[1]);
  if (copy_ <= 0) ::close(sockets[0]);
  if (copy_ > 0) {
    spare_link = {::getpid(), sockets[0], notes};
    catch_crashes();
  } else if (copy_ == 0) {
    sleep_as_spare(sockets[1]);  // the socket stays open, since the original waits for its end
    crash_ = {notes->signal == 0 ? notes->what : fmt::format("{} {}", notes->what, notes->signal),
              notes->has_seed ? std::optional(notes->seed.load()) : std::nullopt, has_threads};
  }
}

SpareProcess::~SpareProcess() {
  if (copy_ <= 0) return;
  spare_link.original = 0;
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i) {
    struct sigaction now {};
    ::sigaction(kFatalSignals[i], nullptr, &now);
    if (now.sa_handler == &yield_at_signal)
      ::sigaction(kFatalSignals[i], &spare_link.earlier[i], nullptr);
  }
  ::kill(copy_, SIGKILL);
  while (::waitpid(copy_, nullptr, 0) < 0 && errno == EINTR) {
  }
  ::close(spare_link.socket);
}

void SpareProcess::note_seed(std::uint64_t seed) {
  if (spare_link.original == 0) return;
  spare_link.notes->seed = seed;
  spare_link.notes->has_seed = true;
}

// Every sanitizer calls this with what it has printed. Its other hooks are left to the user, and
// none of them sees the reports of all sanitizers.
[[gnu::visibility("default")]] void on_sanitizer_output(const char* text) __asm__(
    "__sanitizer_on_print");
CAUSALCHECK_UNCHECKED void on_sanitizer_output(const char* text) {
  if (has_words(text, "SUMMARY: ") || has_words(text, " runtime error: ") ||
      has_words(text, "==ABORTING")) {
    yield_to_spare("was stopped by a sanitizer");
  }
}

}  // namespace causalcheck

#undef CAUSALCHECK_UNCHECKED
