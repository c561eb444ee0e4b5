// A probe prints facts that are the same on every Linux, however loaded. Those named unlike_*,
// endless_* and virtual_* run only in virtual time.
#pragma once

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#define PROBE(name)                                                    \
  void Probe_##name();                                                 \
  const bool has_probe_##name = probes::Register(#name, Probe_##name); \
  void Probe_##name()

namespace probes {

using Action = std::function<void()>;
using Call = std::function<long()>;

constexpr long kMs = 1'000'000;
constexpr int kLongMs = 1'000'000;  // a timeout that is never reached
constexpr long kLarge = 1 << 20;

bool Register(const char* name, void (*probe)());

void Print(const std::string& label, const std::string& text);
void Fact(const std::string& label, bool holds);
// Prints the result, or the name of errno for -1.
void Say(const std::string& label, long result);
// The same for a result whose value may vary.
void Ok(const std::string& label, long result);
void Code(const std::string& label, int error);

inline timespec Spec(long ns) { return {ns / (1000 * kMs), ns % (1000 * kMs)}; }
inline long Ns(timespec time) { return time.tv_sec * 1000 * kMs + time.tv_nsec; }
inline long Ns(timeval time) { return time.tv_sec * 1000 * kMs + time.tv_usec * 1000; }
long Now(clockid_t clock = CLOCK_MONOTONIC);
// Makes it likely that another thread blocks first. No fact may depend on that.
void Nap(long ms = 2);
// Returns once that thread is inside the system call `number`.
void AwaitCall(pid_t thread, long number);
void Waits(const std::string& label, long ms, const Call& call);
// Another thread ends the call.
void Released(const std::string& label, const Call& call, const Action& release);

inline std::atomic<int> handled;
// The handler counts in `handled`.
void Handle(int signal, int flags = 0);
sigset_t SetOf(int signal);
void Mask(int how, int signal);
// These make the call under a repeating SIGALRM.
void Interrupted(const std::string& label, const Call& call, int flags = 0);
void NeverRestarted(const std::string& label, const Call& call);
// The third handler runs `release`, unless the call has returned by then.
void Restarts(const std::string& label, const Call& call, const Action& release);

pid_t Fork(const Action& child);
void Reap(const std::string& label, pid_t child);
[[noreturn]] void Hang();
void* SharedPage();

struct Pair {
  int in = -1;
  int out = -1;
};
Pair Pipe(int flags = 0);
long Put(int fd, const std::string& text = "x");
long Get(int fd, size_t most = 1);
// Counts the bytes up to the end, or up to the first error.
long Drain(int fd);
// Returns the events.
long Poll(int fd, short events, int ms = -1);
void SetBlocking(int fd, bool blocks);
// A path in the probe's own scratch folder.
std::string Scratch(const std::string& name);
inline int OpenScratch(const std::string& name, int flags = 0) {
  return open(Scratch(name).c_str(), O_RDWR | O_CREAT | flags, 0600);
}

}  // namespace probes
