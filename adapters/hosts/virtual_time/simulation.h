#pragma once

#include <sys/stat.h>

#include <csignal>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/virtual_time/chance.h"
#include "adapters/hosts/virtual_time/clock.h"
#include "adapters/hosts/virtual_time/file_statuses.h"
#include "adapters/hosts/virtual_time/loopback.h"
#include "adapters/hosts/virtual_time/merged_log.h"
#include "adapters/hosts/virtual_time/network.h"
#include "adapters/hosts/virtual_time/requests.h"
#include "adapters/hosts/virtual_time/shared_page.h"
#include "adapters/hosts/virtual_time/simulator.h"
#include "adapters/hosts/virtual_time/tracee.h"
#include "harness/support/files/file_descriptor.h"

// The state of a simulation.
namespace causalcheck::virtual_time {

/// The worst that a deviation from Linux can do to a correct program.
enum class Harm : std::uint8_t { kFailure, kWrongResult };

struct Thread;

struct Timer {
  enum class Kind : std::uint8_t { kAlarm, kFile, kPosix };
  Kind kind = Kind::kAlarm;
  int id = 0;
  ClockKind clock = ClockKind::kMonotonic;
  std::optional<Deadline> due{};
  Nanos period = 0;
  std::uint64_t expirations = 0;  // since a timerfd was last read, or for the last signal
  std::pair<pid_t, int> file{};   // the process and descriptor where that timerfd was last seen
  std::optional<Nanos> wall_offset{};  // when it was set, if a jump of the clock is to cancel it
  int signal = SIGALRM;                // or 0
  pid_t thread = 0;                    // that gets it; 0: any
  sigval value{};
};

struct Host {
  int number = kHarnessHost;
  Random entropy;
  HostClock clock{};
  std::set<FileId> logs{};         // that were the standard error of its first programs
  std::list<Timer> timer_files{};  // which its processes may share

  [[nodiscard]] bool is_harness() const { return number == kHarnessHost; }
};

struct Process {
  pid_t id = 0;
  pid_t parent = 0;
  Host* host = nullptr;
  FileDescriptor handle{};  // a pidfd; closed once the process is dead
  bool is_paused = false;
  int signal_at_parents_death = 0;
  SignalSet signals_of_files = 0;  // that any of its signalfds takes
  std::list<Timer> timers{};
  pid_t parent_thread = 0;
  std::map<int, Thread*> takers{};           // by signal: the thread that Linux would try first
  Nanos next_poll = -kForEver;               // a thread that polls sleeps until then
  SignalSet handlers_that_block_faults = 0;  // as far as it knows, by their sa_mask
  bool defers_faults = false;  // the same for the handler of SIGSEGV, by lacking SA_NODEFER
  bool has_asked_for_ipv6 = false;
  bool has_used_ipv4 = false;

  [[nodiscard]] bool is_dead() const { return !handle.is_open(); }
  /// Another descriptor of the same open file. It is not open if the process has no such one.
  [[nodiscard]] FileDescriptor copy_of(int file) const;
  /// Its descriptors, each with what /proc calls its file, such as kEpollName.
  [[nodiscard]] std::map<int, std::string> files() const;
};

/// A seccomp listener of the harness, which hears of the file calls of a node.
struct Watcher {
  pid_t process = 0;
  int file = -1;                // there: an eventfd that counts `waiting`
  FileDescriptor ready{};       // our copy of it
  std::deque<pid_t> waiting{};  // threads whose calls it has yet to hear of
  std::uint64_t next_id = 1;    // of a notification
};

/// What is known of the trapped call of a thread, from one attempt to the next.
struct Call {
  enum class Watch : std::uint8_t { kNone, kWanted, kAsked };
  struct FutexWait {
    Word address = 0;
    int value = 0;
    std::uint64_t since = 0;
    std::uint32_t bits = UINT32_MAX;
    bool is_woken = false;
  };

  bool has_slept = false;
  std::optional<Deadline> deadline{};
  std::size_t bytes_done = 0;
  std::optional<FutexWait> futex{};
  Watch watch = Watch::kNone;
  std::uint64_t notification = 0;               // its id, once the watcher has heard of it
  std::optional<std::int64_t> reply{};          // by which the watcher or SIGSTOP replaces the call
  std::optional<std::int64_t> reply_at_stop{};  // if Linux does not resume this wait after SIGSTOP
  std::optional<SignalSet> mask{};              // that replaces the thread's while it waits
  /// Our copy of the descriptor that it acts on, during one attempt.
  FileDescriptor file{};
  struct stat status {};
  /// As on Linux, a call that waits keeps its file, even if the descriptor is closed or reused.
  FileDescriptor kept_file{};
  bool has_lost_descriptor = false;  // so the real call would meet another file
};

/// A descriptor for which a parked thread waits.
struct AwaitedFile {
  FileDescriptor copy{};
  short events = 0;
  short wakes = ~0;  // of the events that poll reports
};

struct Thread : Tracee {
  Thread(pid_t thread, Process& of) : Tracee(thread), process(&of) {}

  [[nodiscard]] Host& host() const { return *process->host; }
  /// Its call is attempted again. That is always harmless.
  void unpark() {
    is_parked = false;
    awaited.clear();
  }

  Process* process;
  Watcher* watcher = nullptr;
  std::optional<Call> call{};  // set while it is stopped before one
  bool is_dead = false;
  /// Until its deadline, a file, a signal, a futex or a watcher unparks it.
  bool is_parked = false;
  std::vector<AwaitedFile> awaited{};
  Nanos asleep_until = 0;  // nothing ends this earlier
  pid_t vfork_child = 0;   // which uses its memory
  bool may_have_signals = false;
  std::vector<siginfo_t> passed_signals{};  // that other threads took, and we have sent to it anew
  bool blocks_faults = false;               // as far as it knows: SIGSEGV is never blocked
  Word processors = ~Word{0};               // its affinity
  int calls_in_a_row = 0;                   // since it last waited, or wrote to a file or to TCP
  int idle_rounds = 0;                      // in a row, in which it only spun, yielded or polled
  bool was_preempted = false;
  bool is_busy = false;  // it has computed for half a turn, and has not waited since
};

struct Simulation {
  /// Throws Unsupported.
  Simulation(std::uint64_t of_seed, std::set<dev_t> scratch_devices)
      : seed(of_seed), statuses(std::move(scratch_devices)) {}

  [[nodiscard]] Nanos now() const { return timeline.now(); }
  [[nodiscard]] Nanos read_clock(const Thread& thread, ClockKind kind) const {
    return thread.host().clock.read(kind, now());
  }
  [[nodiscard]] Nanos wall_time(const Thread& thread) const {
    return read_clock(thread, ClockKind::kWall);
  }
  /// Notes that a program meets another system than Linux. `what` is a clause for the user.
  void deviate(std::string what, Harm harm = Harm::kWrongResult) {
    outcome.deviations.insert(std::move(what));
    if (harm == Harm::kWrongResult) outcome.spoils_results = true;
  }
  Host& host(int number) {
    return hosts.try_emplace(number, Host{number, Random(seed, number)}).first->second;
  }

  const std::uint64_t seed;
  const Tuning tuning{Random(seed, kTuningStream)};
  Random schedule{seed, kScheduleStream};
  Timeline timeline{};
  Digest digest{};
  SharedPage page{};
  Network network{timeline, digest, Random(seed, kNetworkStream), tuning.latency};
  Loopback loopback{};
  MergedLog log{};
  std::map<int, Host> hosts{};
  std::list<Process> processes{};
  std::list<Thread> threads{};  // the oldest first
  std::list<Watcher> watchers{};
  std::set<pid_t> early_births{};  // threads that stopped before their parents did
  FileStatuses statuses;
  std::set<FileId> own_sockets{};                 // Unix sockets that were bound inside
  std::map<std::string, int> abstract_sockets{};  // the first host to use each name
  Nanos last_work = 0;       // when a thread last made a call that was no part of a long row
  std::uint64_t serial = 0;  // orders the waits for futexes, and names timers
  pid_t first_process = 0;
  SimulatorOutcome outcome{};
};

}  // namespace causalcheck::virtual_time
