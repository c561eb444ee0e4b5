// Lists the probes, or runs the one that is named.
#include <sys/mman.h>
#include <sys/resource.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>

#include "tests/virtual_time/probes.h"

namespace probes {
namespace {

std::map<std::string, void (*)()>& Registry() {
  static std::map<std::string, void (*)()> registry;
  return registry;
}

std::string scratch_folder;
const Action* on_third_signal;

void CountSignal(int) {
  const int saved = errno;
  if (++handled == 3 && on_third_signal) (*on_third_signal)();
  errno = saved;
}

std::string ErrorName(int error) {
  const char* name = strerrorname_np(error);
  return error && name ? name : std::to_string(error);
}

}  // namespace

bool Register(const char* name, void (*probe)()) { return Registry().emplace(name, probe).second; }

void Print(const std::string& label, const std::string& text) {
  Put(STDOUT_FILENO, label + ": " + text + "\n");
}

void Fact(const std::string& label, bool holds) { Print(label, holds ? "yes" : "no"); }

void Say(const std::string& label, long result) {
  Print(label, result == -1 ? ErrorName(errno) : std::to_string(result));
}

void Ok(const std::string& label, long result) {
  Print(label, result == -1 ? ErrorName(errno) : "ok");
}

void Code(const std::string& label, int error) { Print(label, ErrorName(error)); }

long Now(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return Ns(time);
}

void Nap(long ms) {
  timespec left = Spec(ms * kMs);
  while (nanosleep(&left, &left) != 0) continue;
}

// Virtual time hides that file, and no stall there lasts so long.
void AwaitCall(pid_t thread, long number) {
  const std::string path = "/proc/" + std::to_string(thread) + "/syscall";
  if (getenv("CAUSALCHECK_HOST") != nullptr) return Nap(1000);
  for (long current = -1; !(std::ifstream(path) >> current) || current != number;) Nap(1);
  Nap();
}

void Waits(const std::string& label, long ms, const Call& call) {
  const long start = Now();
  Say(label, call());
  Fact(label + " waited long enough", Now() - start >= ms * kMs);
}

void Released(const std::string& label, const Call& call, const Action& release) {
  std::thread other([&] {
    Nap();
    release();
  });
  Say(label, call());
  other.join();
}

void Handle(int signal, int flags) {
  struct sigaction action {};
  action.sa_handler = CountSignal;
  action.sa_flags = flags;
  sigaction(signal, &action, nullptr);
}

sigset_t SetOf(int signal) {
  sigset_t set;
  sigemptyset(&set);
  if (signal) sigaddset(&set, signal);
  return set;
}

void Mask(int how, int signal) {
  const sigset_t set = SetOf(signal);
  pthread_sigmask(how, &set, nullptr);
}

void Interrupted(const std::string& label, const Call& call, int flags) {
  const itimerval often{{0, 1000}, {0, 1000}}, never{};
  Handle(SIGALRM, flags);
  setitimer(ITIMER_REAL, &often, nullptr);
  const long result = call();
  const int error = errno;
  setitimer(ITIMER_REAL, &never, nullptr);
  errno = error;
  Say(label + (flags ? " with SA_RESTART" : " interrupted"), result);
}

void NeverRestarted(const std::string& label, const Call& call) {
  Interrupted(label, call);
  Interrupted(label, call, SA_RESTART);
}

void Restarts(const std::string& label, const Call& call, const Action& release) {
  Interrupted(label, call);
  handled = 0;
  on_third_signal = &release;
  Interrupted(label, call, SA_RESTART);
  on_third_signal = nullptr;
  if (handled < 3) release();
}

pid_t Fork(const Action& child) {
  const pid_t pid = fork();
  if (pid < 0) std::abort();
  if (pid > 0) return pid;
  child();
  _exit(0);
}

void Reap(const std::string& label, pid_t child) {
  int status = 0;
  if (wait4(child, &status, 0, nullptr) < 0) return Say(label, -1);
  Print(label, WIFEXITED(status) ? "exit " + std::to_string(WEXITSTATUS(status))
                                 : "signal " + std::to_string(WTERMSIG(status)));
}

void Hang() {
  for (;;) pause();
}

void* SharedPage() {
  return mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

Pair Pipe(int flags) {
  int fds[2];
  if (pipe2(fds, flags) != 0) std::abort();
  return {fds[0], fds[1]};
}

long Put(int fd, const std::string& text) { return write(fd, text.data(), text.size()); }

long Get(int fd, size_t most) {
  char buffer[1 << 16];
  return read(fd, buffer, std::min(most, sizeof buffer));
}

long Drain(int fd) {
  long total = 0;
  for (long count; (count = Get(fd, kLarge)) > 0;) total += count;
  return total;
}

long Poll(int fd, short events, int ms) {
  pollfd one{fd, events, 0};
  return poll(&one, 1, ms) < 0 ? -1 : one.revents;
}

void SetBlocking(int fd, bool blocks) { fcntl(fd, F_SETFL, blocks ? 0 : O_NONBLOCK); }

std::string Scratch(const std::string& name) {
  if (scratch_folder.empty()) {
    scratch_folder = std::filesystem::temp_directory_path() / "probeXXXXXX";
    if (!mkdtemp(scratch_folder.data())) std::abort();
  }
  return scratch_folder + "/" + name;
}

}  // namespace probes

int main(int argc, char** argv) {
  using namespace probes;
  if (argc < 2) {
    for (const auto& entry : Registry()) Put(STDOUT_FILENO, entry.first + "\n");
    return 0;
  }
  const std::string name = argv[1];
  if (name == "--exit-7") return 7;  // for the probes of exec
  if (!Registry().contains(name)) return 2;
  const rlimit no_core{};
  setrlimit(RLIMIT_CORE, &no_core);
  Registry()[name]();
  if (!scratch_folder.empty()) std::filesystem::remove_all(scratch_folder);
  return 0;
}
