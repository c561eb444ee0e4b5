#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/faults/file_sites.h"
#include "harness/workload/disk/image_script.h"
#include "harness/workload/disk/site_ledger.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Aims an I/O error at each site of a store's file calls before it repeats any.
///
/// A survey is a run that lists the sites: of a young store, of its recoveries from half-finished
/// writes, or of an old store. Each later run repeats a survey up to one error, restarts the store
/// on a healthy disk, and reads it.
class ErrorSweep {
 public:
  /// `ledger` outlives this object.
  explicit ErrorSweep(SiteLedger& ledger) : ledger_(ledger) {}

  /// Begins with the survey of a young store. With `loses_power`, some runs end with that.
  void begin(ImageScript script, std::uint64_t seed, bool loses_power);
  /// One more survey, whose calls make the store old.
  void add_old_store(ImageScript script);
  /// The next survey, or else the script for the site whose turn it is. None if there are no sites.
  [[nodiscard]] std::optional<CallScript> next();
  /// After each run of a script from here.
  void note_run(const std::vector<SeenFileCall>& seen);

  /// Whether the last script was a survey.
  [[nodiscard]] bool is_surveying() const { return !aimed_; }
  [[nodiscard]] bool is_in_first_survey() const { return !aimed_ && surveys_begun_ == 1; }
  [[nodiscard]] bool owes_surveys() const { return surveys_begun_ < surveys_.size(); }
  [[nodiscard]] bool owes_runs() const { return ledger_.owed_in(calls_at_sites_) > 0; }
  /// The errors at each site since the last call, and a 0 for the sites that surveys have listed.
  [[nodiscard]] std::map<std::string, std::uint64_t> take_news();

 private:
  struct Survey {
    ImageScript script{};
    CallScript entries{};       // calls and restarts, without the final reads
    std::size_t first_new = 0;  // another survey has listed the entries before this one
    std::optional<ScriptEntry> sync{};

    void add_restart(FilePhase phase);
    void add_later_write();
    /// For each file call, the entry that it belongs to. None in the final reads.
    [[nodiscard]] std::vector<std::optional<std::size_t>> entries_of(
        const std::vector<SeenFileCall>& seen) const;
    [[nodiscard]] std::string site_of(const SeenFileCall& call, std::size_t entry) const;
  };
  struct Occurrence {
    std::size_t survey = 0;
    std::size_t entry = 0;
    ErrorAim aim{};
  };
  struct Aimed {
    SiteLedger::Site site{};
    Occurrence at{};
  };

  Survey& add_survey(ImageScript script);
  void add_recovery_from(const Occurrence& write);
  void list_sites(const std::vector<SeenFileCall>& seen);
  [[nodiscard]] CallScript with_error(const Occurrence& at, const SiteLedger::Turn& turn,
                                      ShapeDraws& draws) const;

  SiteLedger& ledger_;
  std::uint64_t seed_ = 0;
  std::uint64_t runs_ = 0;  // of all seeds
  bool loses_power_ = false;
  std::vector<Survey> surveys_{};  // of this seed
  std::size_t surveys_begun_ = 0;
  std::optional<Aimed> aimed_{};
  std::map<SiteLedger::Site, std::vector<Occurrence>> sites_{};  // of those surveys
  SiteLedger::Survey calls_at_sites_{};
  std::map<std::string, std::uint64_t> news_{};
};

}  // namespace causalcheck
