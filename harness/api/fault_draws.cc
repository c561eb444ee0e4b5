#include "harness/api/fault_draws.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "harness/api/arguments.h"
#include "harness/plan/long_fault.h"
#include "harness/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr FaultSet kCuts{FaultKind::kCrash, FaultKind::kPowerLoss};
constexpr FaultSet kOnlyOfWrites{FaultKind::kLateRequest, FaultKind::kDuplicate};
constexpr std::uint32_t kDrawsOfACut = 32;
constexpr std::size_t kKeysReadBackMax = 48;

}  // namespace

FaultDraws::FaultDraws(ShapeDraws& draws, const ApiMenu& menu, Plan& plan)
    : draws_(draws), menu_(menu), plan_(plan) {
  if (!has_long_fault(plan)) set_long_faults({}, plan);
  const FaultSet armed = faults_of(plan.faults);
  corrupts_ = armed.contains(FaultKind::kCorruption) && menu.offer["stretches"].is_text();
  // The first two are behaviours of a cascade's clients.
  FaultSet others{FaultKind::kOffline, FaultKind::kRestartClient, FaultKind::kCorruption};
  if (!menu.contract.is_in_folder) others = others | kOnlyLongFaults;
  if (has_long_faults()) others = others | kCuts | kinds_of_long_faults(plan);
  for (std::uint32_t i = 0; i < armed.size(); ++i) {
    if (!others.contains(armed.nth(i))) short_.insert(armed.nth(i));
  }
}

bool FaultDraws::restarts_process() const {
  return menu_.contract.is_in_folder && (corrupts_ || !(short_ & kFaultsOfFolder).empty());
}

void FaultDraws::spread_over(std::size_t calls) {
  calls_per_fault_ = static_cast<std::uint32_t>(1 + calls / draws_.one_of<3>({1, 2, 5}));
  // A fault of a request costs little, unlike a restart.
  if ((short_ & kFaultsOfFolder).empty()) {
    calls_per_fault_ = std::max(4U, calls_per_fault_ / (2 + short_.size() / 2));
  }
}

void FaultDraws::after_call() {
  if (short_.empty() || !draws_.one_in(calls_per_fault_)) return;
  const ScriptEntry& last = plan_.script.back();
  const ApiVerb verb = last.invocation.verb;
  const FaultKind kind = short_.nth(draws_.below(short_.size()));
  const bool reaches_store = row_of(verb).reach != ApiReach::kNothing || verb == ApiVerb::kMaintain;
  if (!reaches_store && !kFaultsOfFolder.contains(kind)) return;
  if (kOnlyOfWrites.contains(kind) && !last.writes()) return;
  add(kind, kFaultsOfFolder.contains(kind) && !last.writes() && verb != ApiVerb::kMaintain);
  if (kFaultsOfFolder.contains(kind)) read_back();
}

void FaultDraws::add_last_cut() {
  const FaultSet cuts = short_ & kCuts;
  if (cuts.empty()) return;
  add(cuts.nth(cuts.size() - 1), true);
  read_back();
}

bool FaultDraws::add_corruption() {
  if (corrupts_) add(FaultKind::kCorruption, true);
  return corrupts_;
}

void FaultDraws::add(FaultKind kind, bool is_alone) {
  if (is_alone) plan_.script.push_back({.kind = ScriptEntry::Kind::kFault});
  ScriptEntry& entry = plan_.script.back();
  entry.faults.push_back({kind, draws_.between(0, 255)});
  if (!kFaultsOfFolder.contains(kind) || !menu_.contract.is_in_folder) return;
  for (std::uint32_t i = 0; i < kDrawsOfACut; ++i) entry.draws.push_back(draws_.below(1U << 20U));
}

// A later write would hide what the recovery has lost. The latest writes are most at risk.
void FaultDraws::read_back() {
  const auto get = std::ranges::find(menu_.methods, ApiVerb::kGet, &Invocation::verb);
  if (get == menu_.methods.end()) return;
  std::set<std::pair<Datum, Datum>> keys;
  for (std::size_t i = plan_.script.size(); i-- > read_back_ && keys.size() < kKeysReadBackMax;) {
    const Invocation& call = plan_.script[i].invocation;
    if (!row_of(call.verb).writes || call.verb > ApiVerb::kTransact) continue;
    static_cast<void>(with_keys(
        call, [&](const Datum& key) { return keys.emplace(call.on, key).first->second; }));
  }
  for (const auto& [space, key] : keys) {
    plan_.script.push_back(
        {.verb = Verb::kInvoke, .invocation = {get->verb, get->way, Datum::of_list({key}), space}});
  }
  read_back_ = plan_.script.size();
}

void FaultDraws::finish() {
  if (has_long_faults()) pace();
  plan_.faults = names_of(faults_in(plan_.script) | kinds_of_long_faults(plan_));
}

// A quarter of each fault's calls race with its start, and the rest lasts until the recovery ends.
void FaultDraws::pace() {
  const std::vector<LongFault> faults = long_faults_of(plan_);
  const std::size_t calls = settle_in(plan_.script);
  const std::size_t first = calls / (2 * faults.size() + 1);
  const std::size_t share = 1 + (calls - first) / faults.size();
  for (std::size_t i = first; i < calls; ++i) {
    ScriptEntry& entry = plan_.script[i];
    entry.due_fault = static_cast<std::uint32_t>((i - first) / share);
    const LongFault& fault = faults[entry.due_fault];
    const std::size_t place = (i - first) % share;
    const std::size_t span = std::min(fault.length_ms + fault.recovery_ms, kLongFaultMaxMs);
    entry.due_ms =
        place < share / 4 ? 1 : static_cast<std::uint32_t>(2 + span * (place - share / 4) / share);
  }
}

}  // namespace causalcheck
