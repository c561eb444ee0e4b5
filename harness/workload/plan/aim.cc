#include "harness/workload/plan/aim.h"

#include <algorithm>
#include <array>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kFirstAimedSeed = 9'000'000'000'000'000;
constexpr std::uint64_t kBasesOfAnAim = 1'000'000'000;
constexpr std::uint64_t kAttemptsOfAnAim = 100;
constexpr std::array kGoalNames{"map",        "counters",     "namespaces", "queue",   "watches",
                                "operations", "faults",       "one-fault",  "options", "races",
                                "chains",     "transactions", "cascade"};
static_assert(kGoalNames.size() == static_cast<std::size_t>(Aim::Goal::kCascade) + 1);
// Those goals are followed by the faults. The later goals count down from the last number whose
// seeds are all below 2^53.
constexpr std::uint64_t kLastNumber = 70;
constexpr std::array kLaterGoalNames{"small-programs", "no-faults", "range-delete"};
static_assert(kGoalNames.size() + kLaterGoalNames.size() ==
              static_cast<std::size_t>(Aim::Goal::kRangeDelete) + 1);

std::uint64_t number_of(const Aim& aim) {
  if (aim.goal == Aim::Goal::kOneFault)
    return kGoalNames.size() + static_cast<std::uint64_t>(aim.fault);
  const auto goal = static_cast<std::uint64_t>(aim.goal);
  return goal < kGoalNames.size() ? goal : kLastNumber - (goal - kGoalNames.size());
}

}  // namespace

std::string Aim::name() const {
  if (goal == Goal::kOneFault) return std::string(to_string(fault));
  const auto place = static_cast<std::size_t>(goal);
  return place < kGoalNames.size() ? kGoalNames[place] : kLaterGoalNames[place - kGoalNames.size()];
}

std::uint64_t aimed_seed(const Aim& aim, std::uint64_t base) {
  const std::uint64_t block = number_of(aim) * kAttemptsOfAnAim + aim.attempt % kAttemptsOfAnAim;
  return kFirstAimedSeed + block * kBasesOfAnAim + base % kBasesOfAnAim;
}

std::uint64_t numbered_seed(Aim::Goal goal, std::uint64_t number, std::uint64_t base) {
  const auto attempt = static_cast<std::uint32_t>(number % kAttemptsOfAnAim);
  return aimed_seed({goal, {}, attempt},
                    split_mix(base) % kBasesOfAnAim + number / kAttemptsOfAnAim);
}

std::optional<Aim> aim_of(std::uint64_t seed) {
  if (seed < kFirstAimedSeed) return std::nullopt;
  const std::uint64_t block = (seed - kFirstAimedSeed) / kBasesOfAnAim;
  const std::uint64_t number = block / kAttemptsOfAnAim;
  const auto attempt = static_cast<std::uint32_t>(block % kAttemptsOfAnAim);
  if (number < kGoalNames.size()) return Aim{static_cast<Aim::Goal>(number), {}, attempt};
  if (number <= kLastNumber && kLastNumber - number < kLaterGoalNames.size())
    return Aim{static_cast<Aim::Goal>(kGoalNames.size() + kLastNumber - number), {}, attempt};
  if (number >= kGoalNames.size() + kFaultKindCount) return std::nullopt;
  return Aim{Aim::Goal::kOneFault, static_cast<FaultKind>(number - kGoalNames.size()), attempt};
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
    const bool needs_own_run = (kOptInFaults | kFaultsOfClients).contains(kind);
    if (!needs_own_run && !is_left_to_long_faults(options, kind)) kinds.insert(kind);
  }
  return kinds;
}

void aim_plan(const PlanOptions& options, const Aim& aim, Plan& plan) {
  constexpr std::uint32_t kAimedEventsMax = 200;
  constexpr std::uint32_t kClientFaultPermille = 200;
  FaultSet armed;
  if (aim.goal == Aim::Goal::kFaults) armed = faults_of_one_run(options);
  if (aim.goal == Aim::Goal::kSmallProgram) armed = faults_of(options.faults);
  if (aim.goal == Aim::Goal::kOneFault) {
    armed = faults_of(options.faults) &
            (aim.is_at_client_faults() ? kFaultsOfClients : FaultSet{aim.fault});
  }
  plan.faults = names_of(armed);
  plan.events = std::min(options.events, kAimedEventsMax);
  plan.converges = plan.converges || options.long_faults.checks_replicas;
  if (options.workload) return;
  if (armed.contains(FaultKind::kOffline)) plan.workload.offline_permille = kClientFaultPermille;
  if (armed.contains(FaultKind::kRestartClient)) {
    plan.workload.restart_permille = kClientFaultPermille;
  }
}

}  // namespace causalcheck
