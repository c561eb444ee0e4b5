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
/// A survey is a run without errors that lists the sites. Each later run repeats the survey with
/// one error, restarts the store on a healthy disk, and reads it.
class ErrorSweep {
 public:
  /// `ledger` outlives this object.
  explicit ErrorSweep(SiteLedger& ledger) : ledger_(ledger) {}

  /// Returns the script of a survey. With `loses_power`, some of the later runs end with that.
  [[nodiscard]] CallScript begin(ImageScript script, std::uint64_t seed, bool loses_power);
  /// After each run of a script from here.
  void note_run(const std::vector<SeenFileCall>& seen);
  /// The script for the site of this survey whose turn it is. None if it has no sites.
  [[nodiscard]] std::optional<CallScript> next();

  [[nodiscard]] bool owes_runs() const { return ledger_.owed_in(calls_at_sites_) > 0; }
  /// The errors at each site since the last call, and a 0 for the sites that surveys have listed.
  [[nodiscard]] std::map<std::string, std::uint64_t> take_news();

 private:
  struct Occurrence {
    std::size_t entry = 0;  // of `survey_`
    ErrorAim aim{};
  };

  [[nodiscard]] std::optional<std::size_t> entry_of(const SeenFileCall& call) const;
  [[nodiscard]] std::string site_of(const SeenFileCall& call, std::size_t entry) const;
  void add_restart(FilePhase phase);
  [[nodiscard]] CallScript with_error(const Occurrence& at, const SiteLedger::Turn& turn,
                                      ShapeDraws& draws) const;

  SiteLedger& ledger_;
  ImageScript script_{};
  std::uint64_t seed_ = 0;
  std::uint64_t runs_ = 0;  // of all surveys
  bool loses_power_ = false;
  CallScript survey_{};  // without the final reads
  std::map<FilePhase, std::size_t> restarts_{};
  std::vector<std::size_t> calls_{};  // the entries that are calls
  std::optional<Occurrence> aimed_{};
  std::map<std::string, std::vector<Occurrence>> sites_{};  // of this survey
  SiteLedger::Survey calls_at_sites_{};
  std::map<std::string, std::uint64_t> news_{};
};

}  // namespace causalcheck
