#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Runs unmodified programs in virtual time, so that one seed gives one execution.
//
// The simulator is process 1 of namespaces with no way out, and traces all others. It lets one
// thread run at a time, up to the next system call that could block, or show the time, chance or
// the network. Such a call takes a microsecond, computing takes none, and when all threads wait,
// the clock jumps. Futexes, sleeps, timers and TCP are emulated. For anything else the kernel's own
// call runs, once it is known not to block. A call, option or flag that is not known to act as on
// Linux is noted as a deviation.
//
// scheduler.cc has the policy, and calls/ has what becomes of each system call.
namespace causalcheck::virtual_time {

struct SimulatorOptions {
  std::uint64_t seed = 0;
  /// It has our standard streams. The simulation ends with its process.
  std::vector<std::string> command{};
  /// /tmp and /dev/shm start empty, but for the entries on these paths.
  std::set<std::string> kept_paths{};
  /// As in `kept_variables`.
  std::set<std::string> named_variables{};
  /// Whether all users keep their numbers, so that root can become another one. Otherwise there is
  /// only ours, as `nobody`.
  bool keeps_users = false;
  /// If not 0, the process that has started us. The simulation does not outlive it.
  int parent = 0;
};

/// A line that a program has written to the standard error of its host, or a Request::kNote.
struct LogLine {
  std::int64_t nanoseconds = 0;
  int host = 0;
  std::string text{};
};

struct SimulatorOutcome {
  /// Of the command, as a shell has it. None if the simulation could not go on.
  std::optional<int> exit_code{};
  std::string why_stopped{};
  /// Where the programs met another system than Linux: "a call of sendmmsg was refused". What goes
  /// wrong after that may be our fault.
  std::set<std::string> deviations{};
  /// Whether one of them could make a correct program lose data or return a wrong result. The
  /// others can only make it fail or be late.
  bool spoils_results = false;
  std::uint64_t digest = 0;         // of the calls, their times and all bytes on the network
  std::uint64_t public_digest = 0;  // the same with only the numbers of those bytes
  std::int64_t nanoseconds = 0;
  std::uint64_t stops = 0;
  std::set<std::string> files{};  // of the machine, that the programs ran or tried to open
  std::vector<LogLine> log{};
};

/// Runs the simulation in a child process, and returns only there. The calling process, which must
/// have a single thread, exits as the child does. Without namespaces it returns at once, with
/// SimulatorOutcome::why_stopped.
[[nodiscard]] SimulatorOutcome simulate(const SimulatorOptions& options);

}  // namespace causalcheck::virtual_time
