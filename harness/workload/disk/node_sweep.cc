#include "harness/workload/disk/node_sweep.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "harness/faults/file_sites.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/fault_draws.h"

namespace causalcheck {
namespace node_sweep {
namespace {

// The bulk writes that may bring a node to one site, and those of a whole run.
constexpr std::size_t kWritesMin = 16;
constexpr std::size_t kWritesMax = 1200;
constexpr std::size_t kWritesOfARunMax = 6000;

/// Each fault may need an election, and a run should end within a quarter of a minute.
std::size_t faults_of_a_run(const LongFaultOptions& options) {
  return std::clamp(15'000U / std::max(options.failover_ms, 1U), 6U, 24U);
}

FileAim aim_at_end_of(std::string phase) {
  return {.phase = std::move(phase), .call = std::string(kEndOfPhase)};
}

}  // namespace
}  // namespace node_sweep

void NodeSweep::begin(const Plan& plan, const LongFaultOptions& options, const ApiMenu& menu) {
  is_resumed_ = ledger_.seeds_that_owe().contains(plan.seed);
  if (is_resumed_ && runs_ > 0 && blank_.seed == plan.seed) return;
  blank_ = plan;
  blank_.turn.reset();
  options_ = options;
  runs_ = 0;
  survey_.clear();
  kills_in_recovery_.clear();
  phases_.clear();
  for (const Invocation& method : menu.methods) {
    if (method.verb == ApiVerb::kMaintain) phases_.push_back(method.method());
  }
  phases_.emplace_back(kRecoveryPhase);
  if (faults_of(options.kinds).contains(FaultKind::kShutdown)) phases_.emplace_back(kShutdownPhase);
}

Plan NodeSweep::next() {
  Plan plan = blank_;
  set_long_faults(runs_ == 0 ? faults_of_survey() : faults_at_sites(), plan);
  plan.faults = names_of(kinds_of_long_faults(plan));
  ++runs_;
  return plan;
}

// A sweep gives a kind of fault no target that it lacks in other runs.
LongFault NodeSweep::fault_at(FaultKind kind, FileAim aim, std::uint32_t tries) const {
  const std::vector<LongFault::Target> targets =
      long_fault_targets(kind, options_.cuts_links, options_.stops_all, options_.nodes);
  const bool hits_all = std::ranges::count(targets, LongFault::Target::kAll) > 0;
  return {.kind = std::string(to_string(kind)),
          .target = hits_all ? LongFault::Target::kAll : targets[tries % targets.size()],
          .in_sequence = true,
          .aim = std::move(aim)};
}

std::vector<LongFault> NodeSweep::faults_of_survey() const {
  using enum FaultKind;
  using node_sweep::aim_at_end_of;
  const FaultSet asked = faults_of(options_.kinds);
  const FaultKind kind = asked.contains(kPowerLoss) ? kPowerLoss
                         : asked.contains(kCrash)   ? kCrash
                                                    : kIoError;
  std::vector faults{fault_at(kind, aim_at_end_of(std::string(kServingPhase)), 0)};
  faults.front().after_events = node_sweep::kWritesMax;
  for (const std::string& phase : phases_) {
    if (faults.size() + 1 < kLongFaultsMax)
      faults.push_back(fault_at(kind, aim_at_end_of(phase), 0));
  }
  // The reads of the nodes are watched only in a run with an aimed I/O error.
  if (kind != kIoError && asked.contains(kIoError))
    faults.push_back(fault_at(kIoError, aim_at_end_of(std::string(kRecoveryPhase)), 0));
  return faults;
}

std::vector<LongFault> NodeSweep::faults_at_sites() {
  using node_sweep::kWritesMin, node_sweep::kWritesMax;
  ShapeDraws draws(split_mix(blank_.seed) + runs_);
  std::size_t count = node_sweep::faults_of_a_run(options_);
  const SiteLedger::Survey& sites = owes_kills_in_recovery() ? kills_in_recovery_ : survey_;
  if (const std::size_t owed = ledger_.owed_in(sites); owed > 0) count = std::min(count, owed);
  std::size_t writes_left = node_sweep::kWritesOfARunMax;
  std::vector<LongFault> faults;
  for (const SiteLedger::Turn& turn : ledger_.take_turns(sites, count, draws)) {
    auto [phase, call] = parts_of_site(turn.site.name);
    const bool is_serving = phase == kServingPhase;
    const std::uint32_t skipped =
        is_serving && turn.tries > 1 ? draws.below(4) : static_cast<std::uint32_t>(turn.call);
    LongFault& fault = faults.emplace_back(fault_at(
        turn.site.fault, {.calls = skipped, .phase = std::move(phase), .call = std::move(call)},
        turn.tries));
    if (!turn.is_plain) fault.pick = draws.between(1, kLongFaultPicks - 1);
    if (!is_serving) continue;
    const std::size_t wanted = 3 * calls_to_reach_.at(turn.site.name);
    // Without bulk writes, the fault meets the other verbs of the table.
    if (wanted <= kWritesMin && turn.tries > 1 && draws.one_in(2)) continue;
    const std::size_t writes = std::clamp(std::min(wanted, writes_left), kWritesMin, kWritesMax);
    writes_left -= std::min(writes, writes_left);
    fault.after_events = static_cast<std::uint32_t>(writes);
  }
  return faults;
}

void NodeSweep::take_survey(const SitesOfNodes& sites, std::size_t calls) {
  const FaultSet asked = faults_of(options_.kinds);
  for (const auto& [kind, counts] : sites) {
    const std::optional<FaultKind> fault = parse_fault_kind(kind);
    if (!fault || !asked.contains(*fault)) continue;
    for (const auto& [name, count] : counts) {
      if (count.calls == 0) continue;
      // While the nodes serve, any call of a site is as good as another.
      const bool is_serving = parts_of_site(name).first == kServingPhase;
      survey_[{*fault, name}] = is_serving ? 1 : count.calls;
      if (is_counted_ && kCuts.contains(*fault) && parts_of_site(name).first == kRecoveryPhase)
        kills_in_recovery_[{*fault, name}] = count.calls;
      if (is_serving) calls_to_reach_[name] = 1 + calls / count.calls;
    }
  }
  // What the last calls of a phase leave unsynced is gone only if the power fails right after it.
  if (!survey_.empty() && asked.contains(FaultKind::kPowerLoss)) {
    for (const std::string& phase : phases_)
      survey_[{FaultKind::kPowerLoss, site_name(phase, kEndOfPhase)}] = 2;
  }
  ledger_.add_survey(blank_.seed, survey_);
}

void NodeSweep::note_run(const SitesOfNodes& sites, std::size_t calls, Coverage& coverage) {
  if (runs_ == 1) take_survey(sites, calls);
  for (const auto& [site, of_site] : survey_) {
    const std::string kind(to_string(site.fault));
    std::uint64_t& hits = coverage.faults_at_site[kind][site.name];
    const auto counts = sites.find(kind);
    if (counts == sites.end() || !counts->second.contains(site.name)) continue;
    hits = counts->second.at(site.name).hits;
    if (hits > 0) ledger_.note_hit(site);
  }
}

}  // namespace causalcheck
