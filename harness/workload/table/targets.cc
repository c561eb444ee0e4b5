#include "harness/workload/table/targets.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <string_view>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace target_seeds {
namespace {

using enum KindOfRun;

// A seed is kFirstSeed, then two digits for the target, two for the turn, and nine from the base.
constexpr std::uint64_t kFirstSeed = 9'000'000'000'000'000;
constexpr std::uint64_t kBases = 1'000'000'000;
constexpr std::uint32_t kTurns = 100;
constexpr std::uint64_t kNumberOfFirstFault = 13;
/// These are behaviours of the harness's own clients, and do not reach a request.
constexpr FaultSet kFaultsOfClients{FaultKind::kOffline, FaultKind::kRestartClient};

struct Row {
  KindOfRun kind{};
  std::string_view name{};   // checkpoints contain it
  std::uint64_t number = 0;  // up to 70, so that all seeds are below 2^53
};
constexpr auto kRows = std::to_array<Row>({
    {kTour, "map", 0},
    {kCounterTour, "counters", 1},
    {kNamespaceTour, "namespaces", 2},
    {kQueueTour, "queue", 3},
    {kWatchTour, "watches", 4},
    {kOperationTour, "operations", 5},
    {kEachFault, "faults", 6},
    {kMap, "points", 7},  // one more ordinary run, of any kind
    {kOptionTour, "options", 8},
    {kRace, "races", 9},
    {kChains, "chains", 10},
    {kTransactions, "transactions", 11},
    {kCascade, "cascade", 12},
    {kSweep, "sweep", 69},
    {kSmallProgram, "small-programs", 70},
});
static_assert(kNumberOfFirstFault + kFaultKindCount <= kRows[kRows.size() - 2].number);

const Row& row_of_target(const Target& target) {
  const auto* const row = std::ranges::find(kRows, target.kind, &Row::kind);
  assert(row != kRows.end());
  return *row;
}

FaultSet faults_of_target(const PlanOptions& options, const Target& target) {
  if (target.kind == kSmallProgram) return faults_of(options.faults);
  if (target.kind != kEachFault) return {};
  if (!target.fault) return faults_of_one_run(options);
  return faults_of(options.faults) &
         (kFaultsOfClients.contains(*target.fault) ? kFaultsOfClients : FaultSet{*target.fault});
}

Plan draw_targeted(PlanOptions options, std::uint64_t seed, const Target& target,
                   std::uint64_t turn) {
  constexpr std::uint32_t kEventsMax = 200;
  constexpr std::uint32_t kClientFaultPermille = 200;
  const FaultSet armed = faults_of_target(options, target);
  options.long_faults.one_in = 0;
  Plan plan = draw_plan(options, seed);
  plan.kind = to_string(target.kind);
  plan.turn = static_cast<std::uint32_t>(turn);
  plan.faults = names_of(armed);
  plan.events = std::min(options.events, kEventsMax);
  if (options.workload) return plan;
  if (armed.contains(FaultKind::kOffline)) plan.workload.offline_permille = kClientFaultPermille;
  if (armed.contains(FaultKind::kRestartClient))
    plan.workload.restart_permille = kClientFaultPermille;
  return plan;
}

}  // namespace
}  // namespace target_seeds

std::string Target::name() const {
  return std::string(fault ? to_string(*fault) : target_seeds::row_of_target(*this).name);
}

std::uint64_t targeted_seed(const Target& target, std::uint64_t number, std::uint64_t base) {
  using target_seeds::kBases, target_seeds::kFirstSeed, target_seeds::kNumberOfFirstFault,
      target_seeds::kTurns;
  const std::uint64_t of_target =
      target.fault ? kNumberOfFirstFault + static_cast<std::uint64_t>(*target.fault)
                   : target_seeds::row_of_target(target).number;
  // Campaigns with adjacent seeds would otherwise share most of their small programs.
  if (target.kind == KindOfRun::kSmallProgram) base = split_mix(base) % kBases;
  return kFirstSeed + (of_target * kTurns + number % kTurns) * kBases +
         (base + number / kTurns) % kBases;
}

std::optional<Target> target_of(std::uint64_t seed) {
  if (seed < target_seeds::kFirstSeed) return std::nullopt;
  const std::uint64_t number =
      (seed - target_seeds::kFirstSeed) / target_seeds::kBases / target_seeds::kTurns;
  const auto* const row =
      std::ranges::find(target_seeds::kRows, number, &target_seeds::Row::number);
  if (row != target_seeds::kRows.end()) return Target{row->kind};
  if (number < target_seeds::kNumberOfFirstFault ||
      number >= target_seeds::kNumberOfFirstFault + kFaultKindCount)
    return std::nullopt;
  return Target{KindOfRun::kEachFault,
                static_cast<FaultKind>(number - target_seeds::kNumberOfFirstFault)};
}

Plan draw_run(const PlanOptions& options, std::uint64_t seed) {
  if (const std::optional<Target> target = target_of(seed);
      target && target->kind != KindOfRun::kMap) {
    return target_seeds::draw_targeted(
        options, seed, *target,
        (seed - target_seeds::kFirstSeed) / target_seeds::kBases % target_seeds::kTurns);
  }
  const std::optional<KindOfRun> asked =
      options.kind.empty() ? std::nullopt : parse_kind_of_run(options.kind);
  if (!asked || !is_only_targeted(*asked)) return draw_plan(options, seed);
  // The first turns of small programs are alike, and most runs should be others.
  const std::uint32_t turns = asked == KindOfRun::kSmallProgram ? target_seeds::kTurns : 8;
  return target_seeds::draw_targeted(options, seed, {*asked},
                                     ShapeDraws(split_mix(seed) + 46).below(turns));
}

bool is_left_to_long_faults(const PlanOptions& options, FaultKind kind) {
  return faults_of(options.long_faults.kinds).contains(kind) &&
         (options.long_faults.one_in == 1 || kOnlyLongFaults.contains(kind));
}

FaultSet faults_of_one_run(const PlanOptions& options) {
  const FaultSet asked = faults_of(options.faults);
  FaultSet kinds;
  for (std::uint32_t i = 0; i < asked.size(); ++i) {
    const FaultKind kind = asked.nth(i);
    const bool needs_own_run = (kOptInFaults | target_seeds::kFaultsOfClients).contains(kind);
    if (!needs_own_run && !is_left_to_long_faults(options, kind)) kinds.insert(kind);
  }
  return kinds;
}

}  // namespace causalcheck
