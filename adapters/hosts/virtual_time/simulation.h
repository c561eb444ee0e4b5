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

struct Host {
  int number = kHarnessHost;
  Random entropy;
  HostClock clock{};
  std::set<FileId> logs{};  // that were the standard error of its first programs

  [[nodiscard]] bool is_harness() const { return number == kHarnessHost; }
};

struct Timer {
  enum class Kind : std::uint8_t { kAlarm, kFile, kPosix };
  Kind kind = Kind::kAlarm;
  int id = 0;
  ClockKind clock = ClockKind::kMonotonic;
  std::optional<Deadline> due{};
  Nanos period = 0;
  std::uint64_t expirations = 0;  // since a timerfd was last read, or for the last signal
  int file = -1;                  // where the process last had that timerfd
  int signal = SIGALRM;           // or 0
  pid_t thread = 0;               // that gets it; 0: any
  sigval value{};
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

  [[nodiscard]] bool is_dead() const { return !handle.is_open(); }
  /// Another descriptor of the same open file. It is not open if the process has no such one.
  [[nodiscard]] FileDescriptor copy_of(int file) const;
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
    bool is_woken = false;
  };

  bool has_slept = false;
  std::optional<Deadline> deadline{};
  std::size_t bytes_done = 0;
  std::optional<FutexWait> futex{};
  Watch watch = Watch::kNone;
  std::uint64_t notification = 0;       // its id, once the watcher has heard of it
  std::optional<std::int64_t> reply{};  // by which the watcher replaces the call
  /// Our copy of the descriptor that it acts on, during one attempt.
  FileDescriptor file{};
  struct stat status {};
};

/// A descriptor for which a parked thread waits.
struct AwaitedFile {
  FileDescriptor copy{};
  short events = 0;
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
  int idle_rounds = 0;  // in a row, in which it only spun, yielded or polled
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
  std::set<FileId> own_sockets{};  // Unix sockets that were bound inside
  std::uint64_t serial = 0;        // orders the waits for futexes, and names timers
  pid_t first_process = 0;
  SimulatorOutcome outcome{};
};

}  // namespace causalcheck::virtual_time
