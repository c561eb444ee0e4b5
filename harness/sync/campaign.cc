#include "harness/sync/campaign.h"

#include <utility>

namespace causalcheck::documents {

Verdict Tally::verdict() const {
  if (runs_broken > 0) return Verdict::kBreaks;
  return judged > 0 ? Verdict::kHolds : Verdict::kUnknown;
}

Tallies tallied(const Report& report, Tallies earlier) {
  for (const auto& [id, times] : report.judged) {
    Tally& tally = earlier[id];
    tally.judged += times;
    if (times > 0) ++tally.runs_judged;
    if (report.finding_of(id) != nullptr) ++tally.runs_broken;
  }
  return earlier;
}

Campaign::Campaign(const Faults& asked) {
  for (const Fault fault : asked) fired[fault] = 0;
}

bool Campaign::add(const Run& run) {
  ++runs;
  events += run.history.events.size();
  if (run.report.verdict == Verdict::kBreaks) ++broke;
  if (run.report.doubled_by_moves) ++doubled_by_moves;
  for (const Event& event : run.history.events) {
    for (const Fault fault : faults_in(event)) ++fired[fault];
  }
  guarantees = tallied(run.report, std::move(guarantees));
  // A claim that fits none of the documents so far was not put to the test either.
  for (const Guarantee id : run.history.promises.claims) guarantees.try_emplace(id);
  bool is_new = error.empty() && !run.error.empty();
  if (is_new) error = "seed " + std::to_string(run.plan.seed) + ": " + run.error;
  for (const Finding& finding : run.report.findings) {
    is_new = is_new || guarantees[finding.guarantee].runs_broken == 1;
  }
  return is_new;
}

Verdict Campaign::verdict() const {
  if (broke > 0) return Verdict::kBreaks;
  return why_unknown().empty() ? Verdict::kHolds : Verdict::kUnknown;
}

std::string Campaign::why_unknown() const {
  if (broke > 0) return {};
  if (!cut_short.empty()) return cut_short + "; until then nothing broke";
  if (!error.empty()) return error;
  if (runs == 0) return "no run was made";
  for (const auto& [id, tally] : guarantees) {
    if (tally.judged == 0)
      return "no run exercised the guarantee " + name_of(id) + ". Increase --runs";
  }
  for (const auto& [fault, times] : fired) {
    if (times == 0) return name_of(fault) + " was requested but never injected. Increase --runs";
  }
  return {};
}

}  // namespace causalcheck::documents
