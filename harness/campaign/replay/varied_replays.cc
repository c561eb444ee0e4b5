#include "harness/campaign/replay/varied_replays.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/shrink/replay/classes.h"
#include "harness/shrink/scripts/variations.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// Each run in a folder starts processes, and a run in virtual time takes milliseconds.
constexpr std::uint32_t kVariationsInFolder = 24;
constexpr std::uint32_t kVariationsInVirtualTime = 200;
// A slow store gets only so many once the time is used.
constexpr std::uint32_t kVariationsLeast = 8;
// So many seeds miss a failure of one schedule in six once in forty times.
constexpr std::uint32_t kVariationsOfSeededThreads = 20;
constexpr std::chrono::seconds kVariationsTime{10};

/// The wait before `settle` then follows the faults. The final reads end once the nodes agree,
/// which may be before a message that is now sent later has done its harm.
void heal_before_settling(CallScript& script) {
  const auto settle = script.begin() + static_cast<std::ptrdiff_t>(settle_in(script));
  if (settle == script.end()) return;
  script.insert(settle, ScriptEntry{.kind = ScriptEntry::Kind::kNetwork,
                                    .timing = {.after_ms = settle->timing.after_ms,
                                               .events_max = settle->timing.events_max}});
}

/// The later ones say more of a saved failure.
enum class Variation : std::uint8_t { kPasses, kKnownFailure, kOtherFailure, kSavedFailure };

Variation outcome_of_variation(Report report, const std::set<std::string>& classes,
                               std::vector<KnownFailure> known) {
  if (report.verdict != Verdict::kBreaks) return Variation::kPasses;
  accept_known(known, report);
  if (report.verdict != Verdict::kBreaks) return Variation::kKnownFailure;
  return classes.empty() || shows_any(classes, report) ? Variation::kSavedFailure
                                                       : Variation::kOtherFailure;
}

}  // namespace

VariedReplays replay_variations(const Plan& plan, const std::set<std::string>& classes,
                                const std::vector<KnownFailure>& known, Backend& backend,
                                const std::function<RunResult(const Plan&)>& run,
                                const std::function<void(const Plan&, const RunResult&)>& take) {
  const FaultPowers powers = powers_of(backend);
  const auto network = offer_of(powers.api).network;
  VariedReplays replays;
  const bool is_seeded = powers.remote != nullptr;
  if (!is_seeded && (plan.script.empty() ||
                     (!network && powers.folder == nullptr && powers.simulation == nullptr)))
    return replays;
  // The first round of other seeds is the plan itself.
  const std::uint32_t rounds = is_seeded                  ? kVariationsOfSeededThreads + 1
                               : powers.folder != nullptr ? kVariationsInFolder
                                                          : kVariationsInVirtualTime;
  const std::uint32_t least = is_seeded                          ? rounds
                              : network && network->is_real_time ? 1
                                                                 : kVariationsLeast;
  const bool has_schedule =
      powers.simulation != nullptr &&
      (!plan.faults.empty() || std::ranges::any_of(plan.script, &ScriptEntry::start));
  const auto until = std::chrono::steady_clock::now() + kVariationsTime;
  std::set<std::string> tried{plan_hash(plan)};
  Variation best = Variation::kPasses;
  for (std::uint32_t round = 0; round < rounds && best != Variation::kSavedFailure; ++round) {
    if (tried.size() > least && std::chrono::steady_clock::now() > until) break;
    Plan varied = network ? varied_on_network(plan, network->nodes, round) : plan;
    if (network && round % 4 == 3) heal_before_settling(varied.script);
    if (powers.folder != nullptr) varied.script = varied_in_folder(plan.script, round);
    if (has_schedule) varied.choices.reset();
    if (has_schedule || is_seeded) varied.seed ^= round;
    if (!validate(varied) || !tried.insert(plan_hash(varied)).second) continue;
    const RunResult result = run(varied);
    if (result.failure) break;
    const Variation outcome = outcome_of_variation(result.report, classes, known);
    if (outcome > best) {
      best = outcome;
      replays.is_other_failure =
          outcome != Variation::kSavedFailure &&
          (outcome == Variation::kOtherFailure || !shows_any(classes, result.report));
      take(replays.failing.emplace(std::move(varied)), result);
    }
    if (result.has_hung) break;
    if (outcome == Variation::kPasses && !result.report.cut_off) ++replays.passed;
  }
  return replays;
}

bool is_placed_exactly(const Plan& plan, Backend& backend) {
  const FaultPowers powers = powers_of(backend);
  if (plan.tries > 0) return false;
  if (const auto network = offer_of(powers.api).network) return !network->is_real_time;
  return powers.folder != nullptr && std::ranges::none_of(plan.script, &ScriptEntry::start) &&
         varied_in_folder(plan.script, 0) != plan.script;
}

}  // namespace causalcheck
