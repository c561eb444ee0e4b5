#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"

namespace causalcheck {

class Worker;

/// Whether the stores that `worker` opens show each other's data. A file of the user's may then not
/// survive being open twice.
[[nodiscard]] bool has_shared_store(const Worker& worker);

/// What one thread of a campaign has run and found.
struct CampaignJob {
  CampaignSummary summary{};
  std::map<std::string, FoundViolation> found{};  // by fingerprint
  std::optional<FoundViolation> error{};
  AllExamples examples{};
  std::vector<KnownFailure> known{};
  std::vector<std::string> problems{};
  BackendDeclaration declared{};
  std::uint32_t overdue = 0;  // runs in a row that did not end in their time
  bool has_leaked = false;
  std::map<std::string, Time> time_by_kind{};
  std::uint64_t seed = 0;                    // that it has selected
  std::optional<std::uint64_t> last_seed{};  // of its last run
  // For the progress; written by the job alone.
  alignas(64) std::atomic<std::uint64_t> runs{0};
  std::atomic<std::uint64_t> events{0};
  std::atomic<std::uint64_t> broke{0};
  std::atomic<std::uint64_t> faults{0};

  /// Files what the run of `seed` broke. Returns its entry in `found` if that is new, or else null.
  [[nodiscard]] FoundViolation* add_violation(const CampaignOptions& options, Worker& worker,
                                              const Report& report);

  /// Adds its runs and findings, but not its `error`. `result` has the campaign's known failures.
  void add_to(CampaignResult& result) const;

  /// As if it had made all the runs of `earlier`.
  void go_on_from(const CampaignResult& earlier) {
    summary = earlier.summary;
    summary.ran_out_of_time = false;
    time_by_kind = earlier.time_by_kind;
    examples = earlier.examples;
    problems = earlier.problems;
    if (!earlier.errors.empty()) error = earlier.errors.front();
    for (const FoundViolation& one : earlier.found) found[one.fingerprint] = one;
    for (KnownFailure& one : known) {
      for (const KnownFailure& was : earlier.known) {
        if (was.fingerprint == one.fingerprint) one.merge(was);
      }
    }
    runs = earlier.summary.runs;
    events = earlier.summary.events;
    broke = earlier.summary.broke;
    for (const FaultTally& fault : earlier.summary.faults) faults += fault.fired;
  }
};

/// Of each fingerprint `all` keeps the lowest seed, but one that was shrunk goes before one that
/// was not. With `counts`, the runs of `found` are added to those of its fingerprint.
void add_finding(const FoundViolation& found, bool counts, std::vector<FoundViolation>& all);

}  // namespace causalcheck
