#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/faults/fault_tally.h"
#include "harness/run/call_outcomes.h"
#include "harness/workload/disk/site_ledger.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Aims crashes, power losses and I/O errors at each site of the file calls of a cluster's nodes.
///
/// The first run of a seed is a survey, which takes the nodes through each phase and lists the
/// sites. Each later run has a sequence of long faults, one for each site whose turn it is. This
/// class chooses only the faults, and the generator of tables draws the calls around them.
class NodeSweep {
 public:
  /// `ledger` outlives this object. A campaign that `is_counted` has too few runs for all sites.
  NodeSweep(SiteLedger& ledger, bool is_counted) : ledger_(ledger), is_counted_(is_counted) {}

  /// Begins the runs of the seed of `plan`, which has no script yet.
  void begin(const Plan& plan, const LongFaultOptions& options, const ApiMenu& menu);
  /// The plan of the next run, without its script.
  [[nodiscard]] Plan next();
  /// After that run, which has made so many `calls`.
  void note_run(const SitesOfNodes& sites, std::size_t calls, Coverage& coverage);

  /// Whether the seed has had its survey and its share of runs before, and came back for the rest.
  [[nodiscard]] bool is_resumed() const { return is_resumed_; }
  [[nodiscard]] bool has_sites() const { return !survey_.empty(); }
  [[nodiscard]] bool owes_runs() const { return ledger_.owed_in(survey_) > 0; }
  /// Other runs seldom reach the file calls that a server makes before it opens its port.
  [[nodiscard]] bool owes_kills_in_recovery() const {
    return ledger_.owed_in(kills_in_recovery_) > 0;
  }
  /// Of this seed, with its survey.
  [[nodiscard]] std::uint32_t runs() const { return runs_; }

 private:
  [[nodiscard]] std::vector<LongFault> faults_of_survey() const;
  [[nodiscard]] std::vector<LongFault> faults_at_sites();
  [[nodiscard]] LongFault fault_at(FaultKind kind, FileAim aim, std::uint32_t tries) const;
  void take_survey(const SitesOfNodes& sites, std::size_t calls);

  SiteLedger& ledger_;
  const bool is_counted_;
  Plan blank_{};  // of the seed, without faults or a script
  LongFaultOptions options_{};
  std::vector<std::string> phases_{};  // other than kServingPhase
  bool is_resumed_ = false;
  std::uint32_t runs_ = 0;
  SiteLedger::Survey survey_{};
  SiteLedger::Survey kills_in_recovery_{};  // the part of it that a count gets first
  /// For each site of kServingPhase, the calls of clients that it takes to reach it once.
  std::map<std::string, std::size_t> calls_to_reach_{};
};

}  // namespace causalcheck
