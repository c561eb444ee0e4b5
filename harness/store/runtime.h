#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

namespace causalcheck {

/// Time since the start of the run. Virtual under the deterministic scheduler.
using Time = std::chrono::nanoseconds;

/// Something that clients share, and whether a step changes it. Two steps can be swapped unless one
/// writes what the other reads or writes (docs/reference/simulation.md).
struct Touches {
  enum class Access : std::uint8_t { kNone, kRead, kWrite, kBlocked };
  Access access = Access::kNone;
  /// Any name that is the same in each run, but for the run's id in it. It is not kept.
  std::string_view name{};

  static Touches reading(std::string_view what) { return {Access::kRead, what}; }
  static Touches writing(std::string_view what) { return {Access::kWrite, what}; }
  static Touches nothing() { return {}; }
  /// Before a sleep: it is no use to wake this client until a call of another one has ended.
  static Touches blocked() { return {Access::kBlocked}; }
};

/// A backend's only source of time and chance.
///
/// Under the deterministic scheduler all fibers of a run share one thread, and every call but `now`
/// may let others run. A backend that calls `yield` between its own steps gets real interleavings
/// inside its operations. Nothing may hold a mutex or be inside a catch handler across such a call.
class Runtime {
 public:
  Runtime() = default;
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;
  virtual ~Runtime() = default;

  /// Time since the start of the run; never steps back.
  [[nodiscard]] virtual Time now() = 0;
  /// The wall clock of the client this runtime was given to: off by what the plan says. Orders
  /// nothing.
  [[nodiscard]] virtual Time wall_now() = 0;
  /// Returns when `now() >= time`.
  virtual void sleep_until(Time time) = 0;
  /// Lets another client go on, or not, as the plan chooses.
  virtual void yield() = 0;
  /// A number in [0, n), from the plan. n of 0 or 1 answers 0 and consumes nothing.
  [[nodiscard]] virtual std::uint32_t choose(std::uint32_t n) = 0;

  // The rest is optional, and spares a search of every interleaving most of its runs. A step, which
  // lasts from one wait to the next, says all that it touches or nothing at all: then it conflicts
  // with every other one. A step whose effect depends on the time must say nothing.

  /// Yields; the step that follows touches this.
  void yield(const Touches& touches) {
    yield();
    touch(touches);
  }
  /// The step that is being made touches this, too. Never lets others run.
  virtual void touch(const Touches& /*touches*/) {}
  /// A yield at the start of a call or after a sleep, before anything shared was read or written.
  virtual void yield_at_start() { yield(); }

  /// Says which node the open call is sent to, for the history of a run on threads.
  virtual void note_node(std::string_view /*node*/) {}
};

}  // namespace causalcheck
