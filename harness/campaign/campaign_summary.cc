#include "harness/campaign/campaign_summary.h"

#include <algorithm>

namespace causalcheck {
namespace {

constexpr std::uint64_t Counts::*kCounts[] = {
    &Counts::operations, &Counts::publishes,  &Counts::observes,   &Counts::foreign_observes,
    &Counts::clauses_p1, &Counts::clauses_p2, &Counts::clauses_p3, &Counts::reads_nothing,
    &Counts::repeats,    &Counts::duplicates, &Counts::skipped,    &Counts::overlaps,
    &Counts::info,       &Counts::fail,
};
static_assert(sizeof(Counts) == sizeof(kCounts) / sizeof(kCounts[0]) * sizeof(std::uint64_t),
              "every count is summed");

void add_counts(Counts& into, const Counts& from) {
  for (const auto count : kCounts) into.*count += from.*count;
}

}  // namespace

void CampaignSummary::ask_faults(const std::vector<std::string>& names) {
  const FaultSet asked = faults_of(names);
  for (std::uint32_t i = 0; i < asked.size(); ++i) {
    faults[static_cast<std::size_t>(asked.nth(i))].asked = true;
  }
}

std::vector<std::pair<std::string, FaultTally>> CampaignSummary::asked_faults() const {
  std::vector<std::pair<std::string, FaultTally>> asked(engine_faults.begin(), engine_faults.end());
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (faults[i].asked) asked.emplace_back(to_string(static_cast<FaultKind>(i)), faults[i]);
  }
  return asked;
}

std::string CampaignSummary::why_not(Guarantee id) const {
  const GuaranteeTally& tally = (*this)[id];
  if (tally.answer() != Answer::kNotApplicable) return {};
  if (is_opt_in(id) && !tally.claimed) return std::string(kNotAskedFor);
  if (runs == 0 || (runs == cut_off && tally.why_not.empty())) return "nothing was checked";
  return tally.why_not.empty() ? "not claimed by the backend" : tally.why_not;
}

void CampaignSummary::add(const RunResult& run) {
  const Report& report = run.report;
  ++runs;
  StrategyTally& strategy = strategies[static_cast<std::size_t>(run.strategy)];
  ++strategy.runs;
  if (report.verdict == Verdict::kHolds) ++held;
  if (report.verdict == Verdict::kBreaks) {
    ++broke;
    ++strategy.broke;
  }
  if (report.contaminated) ++contaminated;
  if (report.cut_off) ++cut_off;
  if (report.vacuous) ++vacuous;
  if ((report.contaminated || report.cut_off) && first_problem.empty()) first_problem = report.why;
  events += run.events;
  switches_inside += run.switches_inside;
  if (run.switches_inside > 0) ++runs_with_switches;
  steps += run.steps;
  virtual_time += run.virtual_time;
  add_counts(counts, report.counts);
  for (std::size_t i = 0; i < kCallTypeCount; ++i) calls[i].merge(run.calls[i]);
  for (std::size_t i = 0; i < values.size(); ++i) values[i].merge(run.values[i]);
  clients = std::max(clients, run.clients);
  interleaves = interleaves || run.interleaves;
  overlaps_inside += run.overlaps_inside;
  long_faults.merge(run.long_faults);
  coverage.merge(run.coverage);
  reach = run.reach;
  max_error_ppm = run.max_error_ppm;
  if (run.holds) {
    ++holds.runs;
    holds.metrics.merge(run.holds->metrics);
    holds.stalled += run.holds->stalled;
    if (run.holds->stalled > 0) ++holds.runs_stalled;
    if (holds.first_stall.empty()) holds.first_stall = run.holds->first_stall;
  }
  for (std::size_t i = 0; i < kFaultKindCount; ++i) faults[i].add(run.faults[i]);
  for (std::size_t i = 0; i < kTimedCallCount; ++i) latencies[i].merge(run.latencies[i]);
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    const Judgement& judgement = report.guarantees[i];
    GuaranteeTally& tally = guarantees[i];
    tally.claimed = tally.claimed || judgement.claimed;
    tally.named = tally.named || run.named.contains(static_cast<Guarantee>(i));
    if (judgement.known) ++tally.runs_known;
    if (judgement.undecided) ++tally.runs_undecided;
    if (judgement.answer == Answer::kNotApplicable) {
      if (tally.why_not.empty() || tally.why_not == kOnlyModel) tally.why_not = judgement.why;
      continue;
    }
    ++tally.runs_judged;
    if (judgement.judged > 0 || judgement.broken > 0) ++tally.runs_could_fail;
    if (judgement.answer == Answer::kBreaks) ++tally.runs_broken;
    tally.judged += judgement.judged;
    tally.broken += judgement.broken;
  }
}

void CampaignSummary::merge(const CampaignSummary& other) {
  if (runs == 0) {
    reach = other.reach;
    max_error_ppm = other.max_error_ppm;
  }
  runs += other.runs;
  held += other.held;
  broke += other.broke;
  vacuous += other.vacuous;
  contaminated += other.contaminated;
  cut_off += other.cut_off;
  if (first_problem.empty()) first_problem = other.first_problem;
  events += other.events;
  switches_inside += other.switches_inside;
  runs_with_switches += other.runs_with_switches;
  steps += other.steps;
  virtual_time += other.virtual_time;
  compared += other.compared;
  add_counts(counts, other.counts);
  for (std::size_t i = 0; i < kCallTypeCount; ++i) calls[i].merge(other.calls[i]);
  for (std::size_t i = 0; i < values.size(); ++i) values[i].merge(other.values[i]);
  clients = std::max(clients, other.clients);
  interleaves = interleaves || other.interleaves;
  overlaps_inside += other.overlaps_inside;
  long_faults.merge(other.long_faults);
  coverage.merge(other.coverage);
  for (std::size_t i = 0; i < kFaultKindCount; ++i) faults[i].merge(other.faults[i]);
  for (std::size_t i = 0; i < kTimedCallCount; ++i) latencies[i].merge(other.latencies[i]);
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    const GuaranteeTally& from = other.guarantees[i];
    GuaranteeTally& into = guarantees[i];
    into.runs_judged += from.runs_judged;
    into.runs_could_fail += from.runs_could_fail;
    into.runs_broken += from.runs_broken;
    into.judged += from.judged;
    into.broken += from.broken;
    into.claimed = into.claimed || from.claimed;
    into.named = into.named || from.named;
    into.runs_known += from.runs_known;
    into.runs_undecided += from.runs_undecided;
    if (into.why_not.empty() || into.why_not == kOnlyModel) into.why_not = from.why_not;
  }
  for (const auto& [name, tally] : other.engine_faults) engine_faults[name].merge(tally);
  for (const auto& [aim, count] : other.aimed_runs) aimed_runs[aim] += count;
  for (const auto& [name, tally] : other.kinds) {
    KindTally& into = kinds[name];
    into.runs += tally.runs;
    into.calls += tally.calls;
    into.shortened += tally.shortened;
  }
  for (const auto& [what, count] : other.drawn_less) drawn_less[what] += count;
  ran_out_of_time = ran_out_of_time || other.ran_out_of_time;
  doubled_by_moves += other.doubled_by_moves;
  holds.runs += other.holds.runs;
  holds.metrics.merge(other.holds.metrics);
  holds.stalled += other.holds.stalled;
  holds.runs_stalled += other.holds.runs_stalled;
  if (holds.first_stall.empty()) holds.first_stall = other.holds.first_stall;
  for (std::size_t i = 0; i < kStrategyCount; ++i) {
    strategies[i].runs += other.strategies[i].runs;
    strategies[i].broke += other.strategies[i].broke;
  }
}

}  // namespace causalcheck
