#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/store/runtime.h"

namespace causalcheck {

class DeterministicScheduler;
class FaultInjector;
class FaultSet;
struct ScriptEntry;

/// The target of a fault of a storage call ends with this.
inline constexpr const char* kStorageTarget = "storage";

/// One thing that a simulated program did.
struct SimulatedStep {
  enum class Kind : std::uint8_t {
    kCall,      // a client's request arrives
    kReturn,    // and is answered
    kEffect,    // a storage call takes effect
    kResponse,  // its result reaches the code that made it
    kTimer,
    kNote,  // such as an unhandled rejection
  };
  Kind kind = Kind::kCall;
  Time at{};
  std::string client{};  // empty: none
  std::string text{};
  std::string fault{};  // what struck it, in words
  // Only when the run is traced. They take no part in comparisons.
  std::string detail{};  // `text` with all arguments
  std::string result{};
  std::string where{};  // file and line
};

/// What a simulated run has cost, and how far it has taken the call with a ScriptHold. A *point* is
/// before or after one of that call's first gates, and each mask has a bit for each point.
struct SimulatedWork {
  std::uint64_t steps = 0;
  std::uint64_t points_seen = 0;
  std::uint64_t points_held = 0;
  std::uint32_t gates = 0;                // of that call, as its hold counts them
  std::optional<std::uint32_t> commit{};  // the last of those that is a conditional write
};

/// How far a simulation controls its program.
struct SimulationTraits {
  /// The clients are ordinary processes over an S3 endpoint. They share one clock, and have threads
  /// and random numbers of their own, so two runs of one plan may differ.
  bool has_real_processes = false;
  bool is_in_real_time = false;  // their clocks cannot be replaced
};

/// Optional power: a backend in another process that runs in lock step with the deterministic
/// scheduler (docs/spec/lock-step-protocol.md).
class Simulated {
 public:
  virtual ~Simulated() = default;

  /// Before the reset of each run: the seed of the program's random numbers.
  virtual void prepare(std::uint64_t seed) = 0;
  /// After the reset, once the scheduler has begun. `faults` may be null. Both outlive `detach`.
  virtual void attach(DeterministicScheduler& scheduler, FaultInjector* faults) = 0;
  /// When all fibers have ended.
  virtual void detach() = 0;
  /// In a client's fiber, between two of its calls: it may wait here for a timer of the program.
  virtual void between_calls() = 0;
  /// In a client's fiber, right before the call of `entry`, which outlives the run: its faults are
  /// aimed at the storage calls that it makes, and it stops at its hold. Null after the call.
  /// A call that overlaps nothing in its script needs fewer steps.
  virtual void aim(const ScriptEntry* /*entry*/, bool /*overlaps_nothing*/) {}
  /// In another fiber: returns once that call has stopped there, or has ended.
  virtual void await_hold() {}
  /// Lets it go on. It does so by itself if the others wait for it.
  virtual void end_hold() {}
  /// Of the last run.
  [[nodiscard]] virtual SimulatedWork work() const { return {}; }

  /// After `detach`, before a call is tried again: the program's timers and background work go on
  /// for `time`. The steps of a try between two such waits are dropped, unless this one `is_first`.
  virtual void wait_between_tries(Time /*time*/, bool /*is_first*/) {}

  [[nodiscard]] virtual SimulationTraits traits() const { return {}; }
  /// The faults that can strike the program's storage calls.
  [[nodiscard]] virtual FaultSet storage_faults() const = 0;

  /// From the next run on, steps have their details. That slows the program.
  virtual void trace() = 0;
  /// Of the last run.
  [[nodiscard]] virtual const std::vector<SimulatedStep>& steps() const = 0;
  /// Sentences on what escapes the simulation, such as an open socket. Each is returned once.
  [[nodiscard]] virtual std::vector<std::string> take_warnings() = 0;
};

/// Set by `replay --debug`: an adapter program may stand at a breakpoint for as long as it likes.
inline std::atomic<bool> adapter_is_debugged{false};

}  // namespace causalcheck
