#include "harness/workload/table/network/network_entries.h"

#include <array>
#include <utility>

#include "harness/workload/table/dictionary.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

// The long waits of a run end when its shortest timer has fired about so often.
constexpr std::array<std::uint32_t, 4> kTimerFiringsOfARun{400, 400, 1000, 3000};
constexpr std::uint64_t kTimerFiringsMax = 10'000;  // unless a failover takes longer
constexpr std::uint32_t kRealTimeFailoversOfARun = 4;
// A store without timers may still look at its clock.
constexpr std::array<std::uint32_t, 4> kWaitsWithoutTimers{10, 100, 1000, 20'000};

}  // namespace

NetworkEntries::NetworkEntries(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed,
                               std::uint64_t seed)
    : draws_(draws),
      menu_(menu),
      pace_(menu.network),
      nodes_(menu.offer.network->nodes),
      seed_(seed) {
  for (std::uint32_t i = 0; i < armed.size(); ++i) {
    const FaultKind kind = armed.nth(i);
    if (!why_not_on_network(kind, menu.offer).empty()) continue;
    armed_.insert(kind);
    const bool is_major =
        kind == FaultKind::kPartition || kind == FaultKind::kCrash || kind == FaultKind::kDelay;
    kinds_.insert(kinds_.end(), (is_major ? 2 : 1) * draws_.one_of<3>({1, 1, 3}), kind);
  }
}

void NetworkEntries::choose_maintenance() {
  // The checks of isolation levels take only runs of transactions.
  const auto transacts = [](const ScriptEntry* call) {
    return call->invocation.verb == ApiVerb::kTransact;
  };
  if (std::ranges::all_of(calls_, transacts)) return;
  for (const Invocation& method : menu_.methods) {
    if (method.verb == ApiVerb::kMaintain && !draws_.one_in(6)) maintenance_.push_back(&method);
  }
  if (maintenance_.empty()) return;
  entries_per_maintenance_ = draws_.one_of<4>({1, 1, 2, 6}) *
                             static_cast<std::uint32_t>(1 + calls_.size() / kCallsOfAShortRunMax);
}

void NetworkEntries::add_maintenance() {
  ScriptEntry entry{.verb = Verb::kInvoke, .invocation = *draws_.pick(maintenance_)};
  entry.client = client_label(draws_.below(menu_.contract.sees_latest() ? 2 * nodes_ : nodes_));
  entry.timing = {.after_ms = client_timeout_ms_ > 0 ? 0 : draws_.below(gap_ + 1), .wait_ms = 0};
  gap_ -= entry.timing.after_ms;
  append(std::move(entry));
}

void NetworkEntries::add_calls(std::size_t count) {
  for (; count > 0 && !calls_.empty(); --count, calls_.pop_front())
    add_call(std::move(*calls_.front()));
}

void NetworkEntries::add_call(ScriptEntry call) {
  const Invocation& made = call.invocation;
  const bool needs_result =
      made.handle != 0 || made.on.is_number() || made.verb == ApiVerb::kInvariant;
  const bool overlaps = !needs_result && (call.start != 0 || draws_.below(8) < overlaps_of_eight_);
  call.start = call.end = 0;
  call.awaits = ScriptEntry::Await::kNo;
  call.timing.wait_ms = overlaps ? 0 : call_patience_ms();
  // The next calls come right behind a write that had to wait for a timeout, such as a lease.
  if (is_patient_ && !overlaps && faults_since_heal_ > 0 && call.writes() && draws_.one_in(2)) {
    call.timing.wait_ms = *call.timing.wait_ms + 2 * spend(pace_.failover_ms);
  }
  if (made.verb == ApiVerb::kDrain)
    call.timing.wait_ms = kCallPatienceMs + 2 * (pace_.call_ms + pace_.failover_ms);
  add(std::move(call));
  if (draws_.one_in(calls_per_long_wait_)) {
    gap_ = long_wait();
  } else if (!overlaps || draws_.one_in(2)) {
    gap_ = hurries_ ? draws_.one_of<4>({0, 0, 1, 2}) : draws_.one_of<4>({1, 1, 2, 5});
  }
}

void NetworkEntries::add(ScriptEntry entry) {
  // An aimed fault has to follow its write at once.
  if (entry.timing.trigger == NetworkTiming::Trigger::kNone) {
    if (!maintenance_.empty() && draws_.one_in(entries_per_maintenance_)) add_maintenance();
    if (rough_) gap_ = rough_->add_changes(gap_, script_);
  }
  entry.timing.after_ms = std::exchange(gap_, 0);
  append(std::move(entry));
}

void NetworkEntries::append(ScriptEntry entry) {
  if (client_timeout_ms_ > 0 && entry.is_call() && entry.timing.after_ms == 0) {
    entry.timing.trigger = NetworkTiming::Trigger::kOwnCall;
    entry.timing.after_ms = client_timeout_ms_;
  }
  script_.push_back(std::move(entry));
}

void NetworkEntries::add_lasting_fault() {
  const FaultKind kind =
      has(FaultKind::kPartition) && !draws_.one_in(3) ? FaultKind::kPartition : draws_.pick(kinds_);
  add_fault(kind, Links::kOfVictim, draws_.one_in(6));
}

void NetworkEntries::isolate_victim() {
  using enum FaultKind;
  const NodeMask victim = bit_of(victim_);
  std::vector<NetworkChange> ways{{kPartition, victim, all_but(victim), true},
                                  {kPartition, victim, all_but(victim), true},
                                  {kLoss, victim, all_but(victim), true},
                                  {.fault = kCrash, .to = victim, .stays_down = true}};
  std::erase_if(ways, [this](const NetworkChange& one) { return !has(*one.fault); });
  ways.empty() ? add_lasting_fault() : add_change(draws_.pick(ways), false);
}

void NetworkEntries::add_fault(FaultKind kind, Links links, bool is_aimed) {
  using enum FaultKind;
  const std::uint32_t node = victim_;
  NetworkChange change{kind, kAllNodes, bit_of(node)};
  if (kind == kCrash) {
    if (draws_.one_in(6)) change.to = draws_.one_in(2) ? kAllNodes : some_nodes();
    change.stays_down = draws_.one_in(links == Links::kOfVictim ? 2 : 4);
  } else if (kind == kSkew) {
    const auto most = static_cast<std::uint32_t>(menu_.contract.skew_ms / 2);
    const auto offset =
        static_cast<std::int32_t>(draws_.one_in(2) ? most : draws_.between(1, most));
    change.ms = draws_.one_in(2) ? offset : -offset;
  } else if (kind != kPause) {
    choose_links(node, links, change);
  }
  if (kind == kDelay || kind == kReorder || kind == kDuplicate) {
    change.ms = draws_.one_in(2)
                    ? kUntilHealedMs
                    : static_cast<std::int32_t>(draws_.one_in(2) ? draws_.between(1, 8)
                                                                 : 1 + wait_of_timers());
  }
  if (kind == kLoss || kind == kReorder || kind == kDuplicate) {
    change.count = draws_.one_of<6>({1, 1, 1, 2, 4, kind == kDuplicate ? 0U : 12U});
  }
  const bool lasts = kind != kSkew && kind != kReset && (kind != kCrash || change.stays_down);
  faults_since_heal_ += lasts ? 1 : 0;
  add_change(change, is_aimed && kind != kSkew);
}

void NetworkEntries::choose_links(std::uint32_t node, Links links, NetworkChange& change) {
  const NodeMask one = bit_of(node);
  const NodeMask other = bit_of(other_than(node));
  const bool is_partition = change.fault == FaultKind::kPartition;
  if (links == Links::kFromVictim) {
    change.from = one;
    change.to = draws_.one_in(5) ? all_but(one) : other;
    change.both_ways = draws_.one_in(6);
    // Where calls wait for responses, those matter as much.
    if (pace_.call_ms > 0 && draws_.one_in(2)) std::swap(change.from, change.to);
    return;
  }
  change.from = nodes_ > 3 && draws_.one_in(3) ? some_nodes() : one;
  change.to =
      draws_.one_in(is_partition ? 4 : 2) && change.from == one ? other : all_but(change.from);
  change.both_ways = is_partition ? !draws_.one_in(4) : draws_.one_in(6);
  if (draws_.one_in(2)) std::swap(change.from, change.to);
}

void NetworkEntries::add_change(const NetworkChange& change, bool is_aimed) {
  ScriptEntry entry{.kind = ScriptEntry::Kind::kNetwork, .change = change};
  if (is_aimed) {
    using enum NetworkTiming::Trigger;
    entry.timing = {
        .trigger = draws_.one_in(2) ? kSend : kReceipt,
        .node = victim_,
        .count = draws_.one_in(4) ? draws_.between(1, 4 * nodes_) : draws_.one_of<4>({1, 1, 2, 3})};
    if (follows_write() && gap_ < kCallPatienceMs) script_.back().timing.wait_ms = 0;
    gap_ = std::max(gap_, kCallPatienceMs + (draws_.one_in(2) ? long_wait() : pace_.call_ms));
  }
  add(std::move(entry));
  if (rough_) rough_->note(change);
}

std::uint32_t NetworkEntries::victim() {
  if (!draws_.one_in(3)) victim_ = draws_.below(nodes_);
  return victim_;
}

std::uint32_t NetworkEntries::wait_of_timers() {
  if (menu_.contract.has_own_durations() && draws_.one_in(4))
    return own_duration_ms(menu_.contract, draws_);
  if (pace_.shortest_timer_ms == 0 && pace_.failover_ms < kCallPatienceMs)
    return draws_.one_of(kWaitsWithoutTimers);
  const std::uint32_t tick = pace_.shortest_timer_ms;
  const std::uint32_t usual = std::max(pace_.failover_ms, tick);
  const std::uint32_t lot = draws_.below(32);
  const std::uint32_t base = lot == 0   ? 10 * std::max(usual, pace_.longest_timer_ms)
                             : lot < 4  ? std::max(usual, pace_.longest_timer_ms)
                             : lot < 12 ? std::max(tick, usual / 4)
                                        : usual;
  return base / 2 + draws_.below(base + base / 2);
}

std::uint32_t NetworkEntries::spend(std::uint32_t ms) {
  const auto wait = static_cast<std::uint32_t>(std::min<std::uint64_t>(ms, time_left_));
  time_left_ -= wait;
  return std::min(wait, kNetworkWaitMsMax);
}

std::uint64_t NetworkEntries::time_of_a_run() {
  if (is_real_time()) return kRealTimeFailoversOfARun * std::uint64_t{pace_.failover_ms} + 200;
  if (pace_.shortest_timer_ms == 0) return UINT32_MAX;
  const std::uint64_t tick = pace_.shortest_timer_ms;
  const std::uint64_t failover = pace_.failover_ms;
  return std::max(draws_.one_of(kTimerFiringsOfARun) * tick,
                  std::clamp(kTimerFiringsMax * tick, 2 * failover, 24 * failover));
}

}  // namespace causalcheck
