#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/faults/disk_faults.h"
#include "harness/faults/fault_tally.h"
#include "harness/run/call_outcomes.h"
#include "harness/shrink/causes/known_causes.h"
#include "harness/support/refusal.h"
#include "harness/workload/disk/error_sweep.h"
#include "harness/workload/disk/image_judge.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/survey/api_survey.h"
#include "harness/workload/table/kind_table.h"

namespace causalcheck {

/// Turns some seeds into scripts for a store in a folder (docs/reference/disks.md).
///
/// A long life makes the store old and full, and another kind has many I/O errors. A third
/// makes the runs of an ErrorSweep. A recorded run is short, and afterwards the store opens the
/// folders that faults could have left at each of its file calls. That only finds suspects: the
/// worst becomes an ordinary run, which the checkers judge. Without a suspect, a few torn folders
/// become runs that write after the recovery, and a few kills become runs in which a power loss
/// follows it.
class FolderPlanner {
 public:
  /// What limits the runs of a seed.
  enum class Budget : std::uint8_t {
    kCount,
    kTime,     // Pace::is_seed_over
    kOneSeed,  // it goes at least as far as any campaign with a time has gone with this seed
  };

  /// The campaign's planner keeps the time.
  struct Pace {
    std::function<Time()> work{};
    std::function<bool()> is_seed_over{};
    Time time = Time::max();  // of the campaign
    Time cap = Time::max();
  };

  /// What a table adds. The pointers outlive the planner.
  struct Table {
    OffersApi* api = nullptr;
    ApiPlanner* planner = nullptr;
    KnownCauses* causes = nullptr;  // null unless failures are told apart
  };

  /// `disk` and `sites` outlive this object.
  FolderPlanner(DiskFaults& disk, SiteLedger& sites, bool has_deletes, Budget budget, Pace pace,
                Table table)
      : disk_(disk),
        sites_(sites),
        has_deletes_(has_deletes),
        budget_(budget),
        pace_(std::move(pace)),
        table_(table) {}

  /// Whether a campaign has no time for the old store that `plan` would make.
  [[nodiscard]] bool is_too_large(const PlanOptions& options, const Plan& plan) const;
  /// Gives `plan`, which has its kind, a script. False if that kind is none of these.
  [[nodiscard]] bool complete(const PlanOptions& options, Plan& plan);
  /// Whether that plan is one whose images are read.
  [[nodiscard]] bool records() const { return stage_ == Stage::kRecords; }
  /// Whether that plan has one error of a sweep, whose other sites matter even if it breaks.
  [[nodiscard]] bool aims_error() const {
    return stage_ == Stage::kSweeps && !sweep_.is_surveying();
  }
  /// Before each run of that plan.
  void begin_run(const Plan& plan);
  /// As RunnerOptions::skips_call. A long life makes no more calls once it has had its time. Its
  /// last fault and its final reads remain.
  [[nodiscard]] bool skips_call(std::size_t place);
  /// After each run: takes the calls that were skipped out of `plan`. True if there were any.
  bool end_run(Plan& plan);
  /// After a run that did not break, or `aims_error`: whether `plan` has become another one to run.
  /// Errors: an image could not be written, or the user's model failed.
  [[nodiscard]] Attempt<bool> go_on(Plan& plan, const History& history,
                                    const std::function<bool()>& is_stopped);
  /// So many images are read even if they take longer than their share of the time.
  void require_images(std::uint64_t count) { images_required_ = count; }
  /// During `go_on`: whether some of those, or the images of the first young store or of a tour,
  /// are still to be read, or the seed has surveys left, or has come back for its sites.
  [[nodiscard]] bool owes_work() const {
    return resumes_sweep_ || (stage_ == Stage::kSweeps && sweep_.owes_surveys()) ||
           lacks_images() || (owes_young_store_ && !cases_.empty()) || tour_ || next_tour();
  }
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
    kSweeps
  };

  /// A recorded run that calls each method of a family, and opens only some of the images within
  /// the calls. The tours follow the first recorded run of a job.
  struct Tour {
    KindOfRun kind{};
    std::uint32_t turn = 0;
  };

  [[nodiscard]] Result<std::optional<std::size_t>> find_suspect(
      const Plan& plan, const History& history, const std::function<bool()>& is_stopped);
  /// `reads_bind`: a value that was read may not vanish, so most runs need no write to show a loss.
  void add_power_losses_after_kills(const std::vector<std::size_t>& cases, std::uint64_t seed,
                                    bool reads_bind);
  [[nodiscard]] bool lacks_images() const { return images_required_ > 0; }
  [[nodiscard]] bool is_plain() const { return menu_ == &plain_menu_; }
  void choose_menu(const PlanOptions& options, Plan& plan);
  void draw_script(FaultSet faults, Plan& plan);
  [[nodiscard]] bool begin_round(Plan& plan, bool may_be_old);
  [[nodiscard]] std::optional<Tour> next_tour() const;
  [[nodiscard]] bool begin_tour(Plan& plan);
  [[nodiscard]] bool draw_image_script(const Plan& plan, std::uint32_t length, ShapeDraws& draws);
  [[nodiscard]] bool draw_old_store(const Plan& plan, ShapeDraws& draws);
  [[nodiscard]] FaultSet kinds_of_round() const;
  [[nodiscard]] bool take_next_run(Plan& plan);
  [[nodiscard]] std::uint32_t draw_length(ShapeDraws& draws) const;
  [[nodiscard]] bool has_room_for_sweep() const;
  [[nodiscard]] bool begin_sweep(Plan& plan);
  [[nodiscard]] bool go_on_with_sweep(Plan& plan);
  void add_old_store_to_sweep(Time of_a_call);
  void begin_life(FaultSet faults, Plan& plan);

  DiskFaults& disk_;
  SiteLedger& sites_;
  const bool has_deletes_;
  const Budget budget_;
  const Pace pace_;
  const Table table_;
  ApiMenu plain_menu_{};
  PlanOptions options_{};
  const ApiMenu* menu_ = nullptr;  // of this seed
  ImageScript script_{};
  std::optional<Tour> tour_{};
  std::size_t tours_begun_ = 0;
  // A short campaign may have only one seed of images. If that has an old store, which has no
  // images of its first open, a young one follows. The first young store gets more power losses.
  bool owes_young_store_ = true;
  Time recorded_call_{};  // how long a call of a recorded run takes
  Stage stage_ = Stage::kDone;
  Time began_{};  // of the run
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
  ErrorSweep sweep_{sites_};
  Plan swept_{};  // without a script; the search for the cause of a failure changes its plan
  bool resumes_sweep_ = false;
  Time swept_for_{};              // in the runs of this seed
  std::uint32_t sweep_runs_ = 0;  // of this seed, after the surveys
};

}  // namespace causalcheck
