#include "harness/workload/plan/long_fault.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/seed_turns.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

using LongTarget = LongFault::Target;

// Half of the faults or more take the leader away.
std::vector<LongTarget> targets_for(FaultKind kind, const LongFaultOptions& options) {
  using enum LongFault::Target;
  std::vector<LongTarget> all =
      long_fault_targets(kind, options.cuts_links, options.stops_all, options.nodes);
  if (all.size() == 1) return all;
  if (kind == FaultKind::kPartition && options.cuts_links) {
    return {kLeader, kLeader, kLeader, kLeader, kOneWay, kOneWay, kMinority, kBridge};
  }
  if (kind == FaultKind::kPowerLoss && options.stops_all) return {kLeader, kFollower, kAll, kAll};
  if (kind == FaultKind::kCrash && options.stops_all) return {kLeader, kLeader, kFollower, kAll};
  return {kLeader, kLeader, kLeader, kFollower};
}

constexpr FaultSet kKills{FaultKind::kCrash, FaultKind::kPowerLoss};

/// Every kind comes in each run, unless that would take too long.
std::uint32_t sequence_length(const LongFaultOptions& options) {
  constexpr std::uint32_t kUsualRunMs = 30'000;
  const std::uint32_t wanted =
      std::max(3U, (faults_of(options.kinds) - kFaultsOfEveryRun).size() + 1);
  return std::clamp(kUsualRunMs / std::max(1U, options.failover_ms * 5 / 2), 2U, wanted);
}

/// The faults of one run on a cluster. Kinds and targets take turns from seed to seed.
class SequenceMaker {
 public:
  SequenceMaker(const LongFaultOptions& options, std::uint64_t block, std::uint64_t seed)
      : options_(options),
        kinds_(faults_of(options.kinds) - kFaultsOfEveryRun),
        block_(block),
        draws_(split_mix(seed ^ 0xFA110FE2ULL)) {}

  std::vector<LongFault> make() && {
    constexpr std::uint64_t kRunsOfARestartLoop = 16;
    const FaultSet asked = faults_of(options_.kinds);
    if (asked.contains(FaultKind::kShutdown) && one_seed_in(kRunsOfARestartLoop, block_, 138))
      add_restart_loop();
    // Whichever comes last has few calls after it.
    const bool turns_come_first = one_seed_in(2, block_, 304);
    for (std::uint64_t i = 0; i < (kinds_.empty() ? 3 : 1); ++i) {
      if (turns_come_first) add_turns();
      if (asked.contains(FaultKind::kShutdown))
        add(FaultKind::kShutdown, target_of(FaultKind::kShutdown, block_ + i));
      if (asked.contains(FaultKind::kSlowDisk)) add_slow_disk();
      if (!turns_come_first) add_turns();
    }
    return std::move(faults_);
  }

 private:
  void add_turns() {
    if (kinds_.empty()) return;
    const std::uint32_t length = sequence_length(options_);
    const FaultSet kills = options_.stops_all ? kinds_ & kKills : FaultSet();
    for (std::uint32_t i = 0; i < length; ++i) {
      if (i == 1 && !kills.empty()) {
        // A power loss takes all that a crash does, and a slow cluster gets only a few runs.
        add(kills.contains(FaultKind::kPowerLoss) ? FaultKind::kPowerLoss : FaultKind::kCrash,
            LongTarget::kAll);
        continue;
      }
      const std::uint64_t turn = block_ * (length - 1) + turns_++;
      const FaultKind kind = turn_of(kinds_, turn);
      add(kind, target_of(kind, i == 0 ? 0 : turn / kinds_.size()));
      add_companion(kind);
    }
    // The first kind then never comes later in a run, and would only ever hit the leader.
    if (!kills.empty() && kinds_.size() % (length - 1) == 0)
      add_other_target(block_ * (length - 1));
  }

  /// Takes a new cluster past its tenth log file or epoch, which happens only once in its life.
  void add_restart_loop() {
    constexpr std::uint32_t kRestarts = 12;
    constexpr std::uint32_t kLoopMs = 24'000;
    for (std::uint32_t i = 0; i < kRestarts && i * options_.failover_ms < kLoopMs; ++i) {
      LongFault& fault = add(FaultKind::kShutdown, target_of(FaultKind::kShutdown, 0));
      fault.length_ms = 0;
      fault.recovery_ms /= 2;
      fault.needs_new_cluster = true;
    }
  }

  /// The kill falls between a reply and the write that it has promised.
  void add_slow_disk() {
    const FaultSet kills = options_.stops_all ? kinds_ & kKills : FaultSet();
    const LongTarget killed = target_of(FaultKind::kCrash, draws_.one_in(2) ? 1 : draws_.below(3));
    const std::uint32_t pick =
        add(FaultKind::kSlowDisk, draws_.one_in(2) ? LongTarget::kAll : killed).pick;
    if (kills.empty() || !can_be_overlapped(faults_.back())) return;
    faults_.back().recovery_ms = 0;
    LongFault& kill = add(kills.nth(draws_.below(kills.size())), killed);
    kill.pick = pick;
    kill.overlaps = true;
  }

  [[nodiscard]] std::vector<LongTarget> targets_of(FaultKind kind) const {
    return long_fault_targets(kind, options_.cuts_links, options_.stops_all, options_.nodes);
  }
  [[nodiscard]] LongTarget target_of(FaultKind kind, std::uint64_t turn) const {
    const std::vector<LongTarget> targets = targets_of(kind);
    return targets[turn % targets.size()];
  }

  void add_other_target(std::uint64_t turn) {
    const FaultKind kind = turn_of(kinds_, turn);
    const std::vector<LongTarget> targets = targets_of(kind);
    if (targets.size() > 1) add(kind, targets[1 + turn / kinds_.size() % (targets.size() - 1)]);
  }

  static FaultKind turn_of(FaultSet kinds, std::uint64_t turn) {
    return kinds.nth(static_cast<std::uint32_t>(turn % kinds.size()));
  }

  LongFault& add(FaultKind kind, LongTarget target) {
    constexpr FaultSet kOfOneStep{FaultKind::kUpgrade, FaultKind::kDiskLoss, FaultKind::kMembership,
                                  FaultKind::kShutdown};
    const bool elects = (target == LongTarget::kLeader || target == LongTarget::kOneWay) &&
                        kind != FaultKind::kSlowDisk;
    const bool is_brief =
        kOfOneStep.contains(kind) || (kKills.contains(kind) && target >= LongTarget::kAll);
    const std::uint32_t quarters = is_brief ? 1 : draws_.between(elects ? 6 : 2, elects ? 8 : 4);
    return faults_.emplace_back(
        LongFault{.kind = std::string(to_string(kind)),
                  .target = target,
                  .pick = draws_.below(kLongFaultPicks),
                  .length_ms = options_.failover_ms * quarters / 4,
                  .recovery_ms = options_.failover_ms,
                  .in_sequence = true,
                  .is_graceful = kind == FaultKind::kUpgrade && !one_seed_in(3, block_, 508)});
  }

  /// A kill during a partition, or a second kill during the recovery from the first.
  void add_companion(FaultKind kind) {
    const FaultSet kills = kinds_ & kKills;
    if (kills.empty() || !draws_.one_in(2)) return;
    const FaultKind kill = kills.nth(draws_.below(kills.size()));
    if (can_be_overlapped(faults_.back())) {
      const LongTarget target = draws_.one_in(2) ? LongTarget::kLeader : LongTarget::kFollower;
      LongFault& inner = add(kill, target);
      inner.length_ms = options_.failover_ms / 2;
      inner.overlaps = true;
    } else if (kKills.contains(kind)) {
      faults_.back().recovery_ms = draws_.below(options_.failover_ms / 8 + 1);
      add(kill, LongTarget::kSame);
    }
  }

  const LongFaultOptions& options_;
  const FaultSet kinds_;
  const std::uint64_t block_;
  ShapeDraws draws_;
  std::uint32_t turns_ = 0;
  std::vector<LongFault> faults_{};
};

/// Most keys of a sequence are written once, so that they have to outlive the faults after that.
void keep_old_keys(const PlanOptions& options, Plan& plan) {
  constexpr std::uint32_t kKeys = 32;
  if (options.workload) return;
  Workload& workload = plan.workload;
  // Clients that leave or join late would be missing for whole faults.
  workload.leave_permille = workload.join_late = 0;
  workload.burst_max = std::min(workload.burst_max, 8U);
  workload.size_max = std::min(workload.size_max, 1U << 14U);
  if (!options.variety || !options.variety->keys) return;
  plan.topics = kKeys;
  workload.hot_topics = 1 + static_cast<std::uint32_t>(split_mix(plan.seed) % 3);
  workload.cold_permille = std::clamp(9000 * kKeys / options.events, 20U, 600U);
}

void draw_one_long_fault(const LongFaultOptions& options, std::uint64_t block, Plan& plan) {
  std::uint64_t state = split_mix(plan.seed ^ 0xFA110FE2ULL);
  const auto below = [&state](std::size_t n) {
    return static_cast<std::uint32_t>((split_mix(state += kSplitMixGamma) >> 32U) % n);
  };
  LongFault& fault = plan.long_fault.emplace();
  fault.kind = options.kinds[block % options.kinds.size()];
  const std::vector<LongTarget> targets =
      targets_for(parse_fault_kind(fault.kind).value_or(FaultKind::kPause), options);
  fault.target = targets[below(targets.size())];
  fault.pick = below(kLongFaultPicks);
  fault.after_events = plan.events / 16 + below(plan.events / 8 + 1);
  fault.length_ms = options.failover_ms * (6 + below(3)) / 4;
  fault.recovery_ms = options.failover_ms;
}

bool names_site_or_none(const FileAim& aim) {
  if (aim.phase.empty() || aim.call.empty()) return aim.phase == aim.call;
  return aim.phase == kServingPhase || aim.phase == kRecoveryPhase || aim.phase == kShutdownPhase ||
         invocation_of(aim.phase).value_or(Invocation{}).verb == ApiVerb::kMaintain;
}

}  // namespace

std::vector<LongFault::Target> long_fault_targets(FaultKind kind, bool cuts_links, bool stops_all,
                                                  std::size_t nodes) {
  using enum LongFault::Target;
  if (kind == FaultKind::kUpgrade || nodes == 1) return {kAll};
  if (kind == FaultKind::kPartition && cuts_links) return {kLeader, kOneWay, kMinority, kBridge};
  if ((kKills.contains(kind) || kind == FaultKind::kShutdown) && stops_all)
    return {kLeader, kAll, kFollower};
  return {kLeader, kFollower};
}

std::string long_fault_name(std::string_view kind, LongFault::Target target) {
  return fmt::format("{} of {}", kind, kLongFaultTargets[static_cast<std::size_t>(target)]);
}

std::uint32_t events_of_sequence(const LongFaultOptions& options) {
  constexpr std::uint32_t kEventsOfAFault = 1500;
  return sequence_length(options) * std::clamp(2 * options.failover_ms, 100U, kEventsOfAFault);
}

std::vector<LongFault> long_faults_of(const Plan& plan) {
  if (!plan.long_fault) return {};
  std::vector<LongFault> faults{*plan.long_fault};
  faults.insert(faults.end(), plan.later_faults.begin(), plan.later_faults.end());
  return faults;
}

void set_long_faults(std::vector<LongFault> faults, Plan& plan) {
  plan.long_fault.reset();
  if (!faults.empty()) {
    plan.long_fault = faults.front();
    faults.erase(faults.begin());
  }
  plan.later_faults = std::move(faults);
}

FaultSet kinds_of_long_faults(const Plan& plan) {
  FaultSet kinds;
  for (const LongFault& fault : long_faults_of(plan)) kinds = kinds | faults_of({fault.kind});
  return kinds;
}

void draw_long_faults(const PlanOptions& options, Plan& plan) {
  const LongFaultOptions& asked = options.long_faults;
  plan.converges = plan.converges || asked.checks_replicas;
  if (asked.one_in == 0 || asked.kinds.empty()) return;
  // Each block of seeds has one run with long faults and the kinds take turns, so that a short
  // campaign meets them all. The place in the block varies, so that shards get equal shares.
  const std::uint64_t block = plan.seed / asked.one_in;
  if (!one_seed_in(asked.one_in, plan.seed, 1)) return;
  if (asked.in_sequence) {
    std::vector<LongFault> faults = SequenceMaker(asked, block, plan.seed).make();
    faults.front().after_events = plan.events / (4 * static_cast<std::uint32_t>(faults.size()));
    set_long_faults(std::move(faults), plan);
    keep_old_keys(options, plan);
  } else {
    draw_one_long_fault(asked, block, plan);
  }
  for (const std::string& kind : names_of(kinds_of_long_faults(plan))) {
    if (std::ranges::count(plan.faults, kind) == 0) plan.faults.push_back(kind);
  }
}

bool has_long_fault(const Plan& plan) {
  return plan.long_fault && std::ranges::count(plan.faults, plan.long_fault->kind) > 0;
}

bool has_fault_sequence(const Plan& plan) {
  return plan.long_fault && plan.long_fault->in_sequence;
}

bool can_be_overlapped(const LongFault& fault) {
  return fault.kind == to_string(FaultKind::kPartition) ||
         fault.kind == to_string(FaultKind::kSlowDisk);
}

bool can_be_aimed(const LongFault& fault) {
  return !fault.overlaps && !(faults_of({fault.kind}) & kKills).empty();
}

Attempt<void> validate(const LongFault& fault) {
  constexpr FaultSet kOfNodes =
      kKills | kOnlyLongFaults | FaultSet{FaultKind::kPartition, FaultKind::kPause};
  const auto kind = parse_fault_kind(fault.kind);
  if (!kind || !kOfNodes.contains(*kind)) {
    return Refusal::because("long_fault.kind must be one of " + to_string(kOfNodes));
  }
  const bool is_of_links =
      fault.target == LongTarget::kOneWay || fault.target == LongTarget::kBridge;
  const bool empties = *kind == FaultKind::kDiskLoss || *kind == FaultKind::kMembership;
  const bool takes_one_side = empties || *kind == FaultKind::kPartition;
  if ((takes_one_side && fault.target >= LongTarget::kAll) ||
      (is_of_links && *kind != FaultKind::kPartition) ||
      (empties && fault.target == LongTarget::kMinority)) {
    return Refusal::because(fmt::format("long_fault.target cannot be {} for a {}",
                                        kLongFaultTargets[static_cast<std::size_t>(fault.target)],
                                        fault.kind));
  }
  if (fault.overlaps && !kKills.contains(*kind)) {
    return Refusal::because("only a crash or a power-loss overlaps the long fault before it");
  }
  if (fault.aim && !can_be_aimed(fault) && !(has_site(fault) && *kind == FaultKind::kIoError)) {
    return Refusal::because(
        "only a crash or a power-loss that overlaps no other fault has an aim, or an io-error "
        "whose aim has a phase");
  }
  if (fault.aim && !names_site_or_none(*fault.aim)) {
    return Refusal::because(
        "an aim has both a phase and a call, or neither; the phase is serving, recovery, shutdown "
        "or a way of maintain");
  }
  if (std::max(fault.length_ms, fault.recovery_ms) > kLongFaultMaxMs) {
    return Refusal::because(
        fmt::format("the times of long_fault must be {} ms at most", kLongFaultMaxMs));
  }
  return {};
}

}  // namespace causalcheck
