#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/faults/disk_faults.h"
#include "harness/faults/fault_tally.h"
#include "harness/run/call_outcomes.h"
#include "harness/shrink/causes/known_causes.h"
#include "harness/support/refusal.h"
#include "harness/workload/disk/error_sweep.h"
#include "harness/workload/disk/image_judge.h"
#include "harness/workload/plan/aim.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/survey/api_survey.h"
#include "harness/workload/table/run_kinds.h"

namespace causalcheck {

/// Turns some seeds into scripts for a store in a folder (docs/reference/disks.md).
///
/// A long life makes the store old and full, and another kind has many I/O errors. That one is
/// followed by runs of an ErrorSweep. A recorded run is short, and afterwards the store opens the
/// folders that faults could have left at each of its file calls. That only finds suspects: the
/// worst becomes an ordinary run, which the checkers judge. Without a suspect, a few torn folders
/// become runs that write after the recovery, and a few kills become runs in which a power loss
/// follows it.
class FolderPlanner {
 public:
  /// How many recorded runs a seed has.
  enum class Rounds : std::uint8_t {
    kOne,
    kShareOfTime,  // as many as fit into their share of the campaign's time
    kAll,          // at least as many as any such campaign has made of this seed
  };

  /// What a table adds. The pointers outlive the planner.
  struct Table {
    OffersApi* api = nullptr;
    ApiPlanner* planner = nullptr;
    KnownCauses* causes = nullptr;  // null unless failures are told apart
  };

  /// `disk` outlives this object.
  FolderPlanner(DiskFaults& disk, bool has_deletes, Rounds rounds, Table table)
      : disk_(disk), has_deletes_(has_deletes), rounds_(rounds), table_(table) {}

  /// Whether a campaign with this `budget` leaves `seed` out: long lives have had their share of
  /// its time, or this one is too large for it.
  [[nodiscard]] bool skips_seed(const PlanOptions& options, std::uint64_t seed, Time budget) const;
  /// Gives `plan`, which draw_plan made, a script. False if its seed is for another kind of run.
  [[nodiscard]] bool complete(const PlanOptions& options, Plan& plan);
  /// Whether that plan is one whose images are read.
  [[nodiscard]] bool records() const { return stage_ == Stage::kRecords; }
  /// Before each run of that plan.
  void begin_run(const Plan& plan);
  /// As RunnerOptions::skips_call. A long life makes no more calls once it `is_late`, or has taken
  /// long. Its last fault and its final reads remain.
  [[nodiscard]] bool skips_call(std::size_t place, bool is_late);
  /// After each run: takes the calls that were skipped out of `plan`.
  void end_run(Plan& plan);
  /// After a run that did not break: whether `plan` has become another one to run.
  /// Errors: an image could not be written, or the user's model failed.
  [[nodiscard]] Attempt<bool> go_on(Plan& plan, const History& history,
                                    const std::function<bool()>& is_stopped);
  /// So many images are read even if they take longer than their share of the time.
  void require_images(std::uint64_t count) { images_required_ = count; }
  /// During `go_on`: whether some of those, or the images of a tour, are still to be read.
  [[nodiscard]] bool owes_images() const { return lacks_images() || round_.tour || next_tour(); }
  /// Adds the images that were read and the sites that got errors since the last call.
  void add_news(FaultTallies& tallies, Coverage& coverage);

 private:
  enum class Stage : std::uint8_t {
    kDone,
    kLives,
    kRecords,
    kConfirms,
    kForces,
    kContinues,
    kErrors,
    kSweeps
  };

  /// One recorded run of a seed.
  struct Round {
    std::uint64_t number = 0;
    /// A tour calls each method of a family, and opens only some of the images within the calls.
    std::optional<Aim> tour{};

    /// Only that one may have an old store, and runs that go on from its images.
    [[nodiscard]] bool is_first() const { return number == 0 && !tour; }
  };

  [[nodiscard]] Result<std::optional<std::size_t>> find_suspect(
      const Plan& plan, const History& history, const std::function<bool()>& is_stopped);
  /// `reads_bind`: a value that was read may not vanish, so most runs need no write to show a loss.
  void add_power_losses_after_kills(const std::vector<std::size_t>& cases, std::uint64_t seed,
                                    bool reads_bind);
  [[nodiscard]] KindOfRun kind_of(const PlanOptions& options, std::uint64_t seed) const;
  [[nodiscard]] bool lacks_images() const { return images_required_ > 0; }
  [[nodiscard]] bool is_plain() const { return menu_ == &plain_menu_; }
  void choose_menu(const PlanOptions& options, KindOfRun kind, Plan& plan);
  void draw_run(KindOfRun kind, FaultSet faults, Plan& plan);
  [[nodiscard]] bool begin_round(Plan& plan);
  [[nodiscard]] std::optional<Aim> next_tour() const;
  [[nodiscard]] bool begin_tour(Plan& plan);
  [[nodiscard]] bool draw_image_script(const Plan& plan, std::uint32_t length, ShapeDraws& draws);
  [[nodiscard]] bool draw_old_store(const Plan& plan, ShapeDraws& draws);
  [[nodiscard]] FaultSet kinds_of_round() const;
  [[nodiscard]] bool take_next_run(Plan& plan);
  [[nodiscard]] std::uint32_t draw_length(ShapeDraws& draws) const;
  [[nodiscard]] bool has_room_for_sweep() const;
  [[nodiscard]] bool begin_sweep(Plan& plan);
  [[nodiscard]] bool go_on_with_sweep(Plan& plan);

  DiskFaults& disk_;
  const bool has_deletes_;
  const Rounds rounds_;
  const Table table_;
  ApiMenu plain_menu_{};
  PlanOptions options_{};
  const ApiMenu* menu_ = nullptr;  // of this seed
  ImageScript script_{};
  Round round_{};
  std::size_t tours_begun_ = 0;
  /// Until then this seed has more rounds. The time since then was that of other seeds.
  std::chrono::steady_clock::time_point rounds_end_ = std::chrono::steady_clock::now();
  Time time_left_{};  // by a seed whose rounds ended with a failure
  const std::chrono::steady_clock::time_point campaign_began_ = rounds_end_;
  Time lived_for_{};      // in all long lives
  Time recorded_call_{};  // how long a call of a recorded run takes
  Stage stage_ = Stage::kDone;
  std::chrono::steady_clock::time_point began_{};  // of the run
  std::optional<std::size_t> skipped_from_{};
  /// For each entry of a long life up to its last write, whether the calls from there on can go.
  std::vector<bool> may_end_at_{};
  std::uint32_t scale_ = 0;  // of that life
  FaultSet kinds_{};         // of the images
  std::vector<ImageCase> cases_{};
  std::vector<CallScript> continuations_{};
  std::uint64_t images_required_ = 0;
  std::size_t suspect_ = 0;
  std::string suspect_refusal_{};  // as ImageReading has it, without digits
  /// Those of suspects that broke their runs. They would hide every other image of later runs.
  std::set<std::string> known_refusals_{};
  FaultTallies news_{};
  ErrorSweep sweep_{};
  Time swept_for_{};              // in all runs of sweeps
  std::uint32_t sweep_runs_ = 0;  // of this seed, after the survey
};

}  // namespace causalcheck
