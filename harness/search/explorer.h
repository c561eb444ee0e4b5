#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "checker/history.h"
#include "harness/search/bookmark.h"
#include "harness/search/sleepers.h"
#include "harness/search/trace.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/guide.h"

namespace causalcheck {

/// Which runs count as one. Each value tells more of them apart than the one before.
enum class Equivalence : std::uint8_t {
  kConflicts,  // those whose conflicting steps come in the same order
  kCalls,      // and whose calls begin and end in the same order, too
  kNone,       // a plain enumeration
};

struct ExplorerOptions {
  /// What it begins with. It starts over with a finer one when a run shows that this would hide
  /// something: with kCalls where real time is at stake, with kNone where a client sleeps.
  Equivalence equivalence = Equivalence::kConflicts;
  /// How many faults, pauses and draws other than 0 a run may have together.
  std::uint32_t surprises = 1;
  std::uint32_t nodes = 1;
  /// Clients may pause after a call. They may anyway once the backend has drawn something.
  bool time_matters = false;
};

/// What was gone through.
struct Explored {
  std::uint64_t interleavings = 0;
  std::uint64_t behaviours = 0;  // see behaviour_of
  std::uint64_t steps = 0;
  std::uint64_t steps_untold = 0;  // that did not say what they touch
  std::uint64_t draws = 0;         // places at which there could have been a surprise
  std::uint64_t wide_draws = 0;    // of them, those of which only some values were tried

  void add(const Explored& other);
  void keep_in(Bookmark& bookmark);
  bool operator==(const Explored&) const = default;
};

/// Guides one program through all its interleavings, each once: depth first, every run from the
/// start, with source sets and sleep sets (dynamic partial-order reduction).
class Explorer final : public Guide {
 public:
  explicit Explorer(const ExplorerOptions& options = {}) : options_(options) {}

  /// Takes note of the run that it has guided; whether another one is left.
  /// Errors: the run did not begin like the one before, though the choices were the same.
  [[nodiscard]] Attempt<bool> advance(const History& history);
  [[nodiscard]] const Explored& explored() const { return explored_; }
  [[nodiscard]] const std::unordered_set<std::uint64_t>& behaviours() const { return behaviours_; }
  /// Between two runs.
  void keep_in(Bookmark& bookmark);

  void run_begins(std::string_view id) override;
  void program_begins() override { run_.guided = true; }
  void program_ends() override;
  [[nodiscard]] std::uint32_t pick(std::span<const std::uint32_t> fibers) override;
  void touched(const Touches& touches) override;
  void call_begins() override;
  void call_ends() override;
  void falls_asleep() override;
  void cannot_reduce() override;
  [[nodiscard]] std::uint32_t draw(std::uint32_t n) override;
  void pause_may_follow() override { run_.next_draw = Draw::kPause; }
  void fault_may_strike(FaultSet kinds) override;

 private:
  enum class Draw : std::uint8_t { kOfBackend, kPause, kFault, kParameter };

  // A place at which runs part. Its ways are fibers, or places in a list of values; a bit for each.
  struct Fork {
    FiberSet ways = 0;
    FiberSet wanted = 0;
    FiberSet covered = 0;  // were gone, here or in an equivalent run: the sleep set
    std::uint32_t taken = 0;
    std::array<Footprint, kTracedFibers> steps{};  // of the fibers that are taken and covered
  };

  // Of the run that is being made.
  struct Run {
    std::string_view id{};
    bool guided = false;     // else every choice is 0
    bool redundant = false;  // whatever it could go on with is covered
    bool diverged = false;
    bool slept = false;
    bool backend_drew = false;
    std::size_t depth = 0;  // forks passed
    std::uint32_t surprises = 0;
    Draw next_draw = Draw::kOfBackend;
    FaultSet faults{};  // that may strike, or the one that did
    Sleepers sleepers{};
    Explored counts{};
    // Of its present step.
    std::uint32_t fiber = 0;
    Footprint footprint{};
    bool told = false;
  };

  [[nodiscard]] bool reduces() const { return options_.equivalence != Equivalence::kNone; }
  [[nodiscard]] bool add_fork_of_fibers(FiberSet ways);
  [[nodiscard]] bool passes_fork(FiberSet ways);
  [[nodiscard]] std::uint32_t one_of(const std::vector<std::uint32_t>& values);
  void mark_call();
  void end_step();
  [[nodiscard]] Equivalence needed_by(const History& history) const;
  [[nodiscard]] bool backtrack();

  ExplorerOptions options_;
  std::vector<Fork> path_{};
  std::vector<std::uint64_t> names_{};  // hashes of what was touched; the place gives the bit
  std::unordered_set<std::uint64_t> behaviours_{};
  Explored explored_{};

  Run run_{};
  StepTrace trace_{};
  std::vector<std::size_t> fork_of_step_{};
};

}  // namespace causalcheck
