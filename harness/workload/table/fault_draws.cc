#include "harness/workload/table/fault_draws.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/client_restarts.h"

namespace causalcheck {
namespace {

constexpr FaultSet kOnlyOfWrites{FaultKind::kLateRequest, FaultKind::kDuplicate};
constexpr std::uint32_t kDrawsOfACut = 32;
constexpr std::size_t kKeysReadBackMax = 48;

/// Makes each transaction wait until the links are up again. Otherwise its commit might never
/// arrive, and later calls would run inside it.
void await_links_before_transactions(CallScript& script) {
  constexpr std::uint32_t kLinkFaultUsMax = 3000;  // of a flip or a partition of a client
  const auto is_of_link = [](const auto& fault) {
    return fault.kind == FaultKind::kFlip || fault.kind == FaultKind::kPartition;
  };
  bool may_be_down = false;
  for (ScriptEntry& entry : script) {
    if (entry.invocation.verb == ApiVerb::kBegin && std::exchange(may_be_down, false))
      entry.delays.pause_us = kLinkFaultUsMax;
    may_be_down = may_be_down || std::ranges::any_of(entry.faults, is_of_link);
  }
}

}  // namespace

FaultDraws::FaultDraws(ShapeDraws& draws, const ApiMenu& menu, Plan& plan)
    : draws_(draws), menu_(menu), plan_(plan) {
  if (!has_long_fault(plan)) set_long_faults({}, plan);
  const FaultSet armed = faults_of(plan.faults);
  corrupts_ = armed.contains(FaultKind::kCorruption) && menu.offer.takes_stretches;
  FaultSet others{FaultKind::kCorruption};
  if (!menu.contract.is_in_folder) others = others | kOnlyLongFaults;
  if (has_long_faults()) others = others | kCuts | kinds_of_long_faults(plan);
  for (std::uint32_t i = 0; i < armed.size(); ++i) {
    if (!others.contains(armed.nth(i))) short_.insert(armed.nth(i));
  }
}

bool FaultDraws::restarts_process() const {
  return menu_.contract.is_in_folder && (corrupts_ || !(short_ & kFaultsOfFolder).empty());
}

bool FaultDraws::may_reopen_at_end() const {
  return menu_.contract.is_in_folder && faults_in(plan_.script).contains(FaultKind::kIoError);
}

void FaultDraws::spread_over(std::size_t calls) {
  calls_per_fault_ = static_cast<std::uint32_t>(1 + calls / draws_.one_of<3>({1, 2, 5}));
  // A fault of a request costs little, unlike a restart.
  if ((short_ & kFaultsOfFolder).empty()) {
    calls_per_fault_ = std::max(4U, calls_per_fault_ / (2 + short_.size() / 2));
  }
  // Many calls find their node down anyway.
  if (has_long_faults()) calls_per_fault_ = std::min(calls_per_fault_, 16U);
}

std::size_t FaultDraws::inject_each_kind(std::size_t times) {
  injects_each_kind_ = true;
  for (std::uint32_t i = 0; i < short_.size(); ++i) {
    // A restart always hits. Another fault may meet a link that is down, or no file call.
    const bool restarts =
        (kCuts | FaultSet{FaultKind::kUpgrade, FaultKind::kRestartClient}).contains(short_.nth(i));
    owed_.insert(owed_.end(), restarts ? 1 : times, short_.nth(i));
  }
  return owed_.size();
}

void FaultDraws::add_owed() {
  const ScriptEntry& last = plan_.script.back();
  // A call on a handle may be skipped.
  const bool is_sure_write = last.writes() && !last.invocation.on.is_number();
  if (owed_.empty() || !is_sure_write || draws_.one_in(4)) return;
  const auto place = owed_.begin() + draws_.below(owed_.size());
  const FaultKind kind = *place;
  owed_.erase(place);
  has_late_request_ = has_late_request_ || kOnlyOfWrites.contains(kind);
  // A cut follows its write, so that there is a durable write to lose.
  if (kFaultsOfFolder.contains(kind) && menu_.contract.needs_sync) add_sync();
  add(kind, kCuts.contains(kind) || kind == FaultKind::kSlowDisk);
  if (kFaultsOfFolder.contains(kind)) read_back();
}

void FaultDraws::after_call() {
  if (injects_each_kind_) return add_owed();
  if (short_.empty()) return;
  const ScriptEntry& last = plan_.script.back();
  if (last.writes() && std::exchange(cuts_after_write_, false)) {
    if (menu_.contract.needs_sync) add_sync();
    if (add_cut()) read_back();
    return;
  }
  const ApiVerb verb = last.invocation.verb;
  const bool is_upkeep = verb == ApiVerb::kMaintain || verb == ApiVerb::kSync;
  const bool fails = has_frequent_io_errors_ && (last.writes() || is_upkeep) && draws_.one_in(3);
  if ((!fails && !draws_.one_in(calls_per_fault_)) || !last.faults.empty()) return;
  const FaultKind kind = fails ? FaultKind::kIoError : short_.nth(draws_.below(short_.size()));
  if (kind == FaultKind::kSlowDisk) {
    cuts_after_write_ = !(short_ & kCuts).empty() && !draws_.one_in(3);
    return add(kind, true);
  }
  const bool reaches_store = row_of(verb).reach != ApiReach::kNothing || is_upkeep;
  if (!reaches_store && !kFaultsOfFolder.contains(kind)) return;
  if (kOnlyOfWrites.contains(kind) && !last.writes()) return;
  // A commit that never arrives would leave its transaction open.
  const bool is_of_disk = kFaultsOfFolder.contains(kind) && menu_.contract.is_in_folder;
  if (verb == ApiVerb::kCommit && !is_of_disk && kind != FaultKind::kDropAnswer) return;
  has_late_request_ = has_late_request_ || kOnlyOfWrites.contains(kind);
  bool is_alone = kFaultsOfFolder.contains(kind) && !last.writes() && !is_upkeep;
  // Only a call that is not yet synced can be torn.
  const bool may_tear = last.writes() && menu_.contract.is_atomic(verb) &&
                        (row_of(verb).reach == ApiReach::kKeys || row_of(verb).is_on_log());
  if (kFaultsOfFolder.contains(kind) && menu_.contract.needs_sync && !may_tear &&
      draws_.one_in(2)) {
    add_sync();
    is_alone = kCuts.contains(kind) && draws_.one_in(2);
  }
  // What a cut request has left is soon overwritten.
  const bool cuts_upload =
      has_long_faults() && (kind == FaultKind::kTruncate || kind == FaultKind::kReset);
  const bool shows_outcome = last.writes() && (cuts_upload || add_reads_);
  add(kind, is_alone);
  if (!kFaultsOfFolder.contains(kind) && !shows_outcome) return;
  const std::size_t unread = read_back_;
  read_back();
  // The next write would sync what the kill has left in the page cache.
  if (kind == FaultKind::kCrash && is_of_disk && !is_alone &&
      short_.contains(FaultKind::kPowerLoss) && draws_.one_in(2)) {
    add(FaultKind::kPowerLoss, true);
    read_back_ = unread;
    read_back();
  }
}

void FaultDraws::after_transaction(std::size_t first) {
  const FaultSet kinds = short_ & kFaultsOfFolder;
  const std::size_t calls = plan_.script.size() - first;
  if (kinds.empty() || !menu_.contract.is_in_folder || draws_.below(calls_per_fault_) >= calls) {
    return;
  }
  const std::size_t place = first + (draws_.one_in(2) ? calls - 1 : draws_.below(calls));
  add_to(plan_.script[place], kinds.nth(draws_.below(kinds.size())));
  read_back();
}

void FaultDraws::add_sync() {
  std::vector<Invocation> ways = menu_.methods;
  std::erase_if(ways, [](const Invocation& method) { return method.verb != ApiVerb::kSync; });
  if (ways.empty() || plan_.script.empty()) return;
  ScriptEntry sync{.verb = Verb::kInvoke, .invocation = draws_.pick(ways)};
  sync.client = plan_.script.back().client;
  plan_.script.push_back(std::move(sync));
}

bool FaultDraws::add_cut() {
  const FaultSet cuts = short_ & kCuts;
  if (!cuts.empty()) add(cuts.nth(draws_.below(cuts.size())), true);
  return !cuts.empty();
}

void FaultDraws::add_last_cut() {
  const FaultSet cuts = short_ & kCuts;
  if (cuts.empty() || injects_each_kind_) return;
  if (menu_.contract.needs_sync && draws_.one_in(2)) add_sync();
  add(cuts.nth(cuts.size() - 1), true);
  read_back();
}

bool FaultDraws::add_corruption() {
  if (corrupts_ && menu_.contract.needs_sync) add_sync();
  if (corrupts_) add(FaultKind::kCorruption, true);
  return corrupts_;
}

void FaultDraws::add(FaultKind kind, bool is_alone) {
  if (kind == FaultKind::kRestartClient) {
    plan_.script.push_back(
        {.kind = ScriptEntry::Kind::kFault, .client = plan_.script.back().client});
  } else if (is_alone) {
    plan_.script.push_back({.kind = ScriptEntry::Kind::kFault});
  }
  add_to(plan_.script.back(), kind);
}

void FaultDraws::add_to(ScriptEntry& entry, FaultKind kind) {
  entry.faults.push_back({kind, draws_.between(0, 255)});
  if (!kFaultsOfFolder.contains(kind) || !menu_.contract.is_in_folder) return;
  for (std::uint32_t i = 0; i < kDrawsOfACut; ++i) entry.draws.push_back(draws_.below(1U << 20U));
}

// A later write would hide what the recovery has lost. The latest writes are most at risk.
void FaultDraws::read_back() {
  add_invariants(menu_, plan_.script);
  if (add_reads_) return add_reads_();
  const auto get = std::ranges::find(menu_.methods, ApiVerb::kGet, &Invocation::verb);
  if (get == menu_.methods.end()) return;
  std::set<std::pair<Datum, Datum>> keys;
  for (std::size_t i = plan_.script.size(); i-- > read_back_ && keys.size() < kKeysReadBackMax;) {
    const Invocation& call = plan_.script[i].invocation;
    if (row_of(call.verb).group == ApiGroup::kRangeDelete) read_back_ = 0;  // it may meet any key
    if (!row_of(call.verb).writes || !row_of(call.verb).names_keys()) continue;
    if (std::ranges::count(menu_.pools.rejected_puts, call.arguments) > 0) continue;
    const Datum space = call.on.is_text() ? call.on : Datum();
    visit_keys(call, [&](const Datum& key) { keys.emplace(space, key); });
  }
  for (const auto& [space, key] : keys) {
    plan_.script.push_back(
        {.verb = Verb::kInvoke, .invocation = {get->verb, get->way, Datum::of_list({key}), space}});
  }
  // Such a run has few keys, and a failed write may damage any of them.
  if (!has_frequent_io_errors_) read_back_ = plan_.script.size();
}

void FaultDraws::finish() {
  if (short_.contains(FaultKind::kRestartClient)) restart_clients(menu_.contract, plan_);
  if (has_long_faults()) pace();
  await_links_before_transactions(plan_.script);
  plan_.faults = names_of(faults_in(plan_.script) | kinds_of_long_faults(plan_));
  // Random storage calls meet the armed faults. In the script they would all meet a call's first.
  if (!menu_.offer.library.has_storage_calls || plan_.turn) return;
  for (ScriptEntry& entry : plan_.script)
    std::erase_if(entry.faults, [](const ScriptFault& one) {
      return !stands_alone(one.kind) && one.kind != FaultKind::kOffline;
    });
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
    const std::size_t span =
        std::min(fault.length_ms + fault.recovery_ms, kLongFaultMaxMs - kDueAtEffect);
    const std::size_t racing = share / 4;
    entry.due_ms =
        place < racing
            ? kDueAtTrigger
            : static_cast<std::uint32_t>(kDueAtEffect + span * (place - racing) / (share - racing));
  }
}

}  // namespace causalcheck
