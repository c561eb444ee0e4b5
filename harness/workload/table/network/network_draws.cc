#include "harness/workload/table/network/network_draws.h"

#include <algorithm>
#include <array>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

// The long waits of a run end when its shortest timer has fired about so often.
constexpr std::array<std::uint32_t, 4> kTimerFiringsOfARun{400, 400, 1000, 3000};
constexpr std::uint64_t kTimerFiringsMax = 10'000;  // unless a failover takes longer
constexpr std::uint32_t kRealTimeFailoversOfARun = 4;
// A store without timers may still look at its clock.
constexpr std::array<std::uint32_t, 4> kWaitsWithoutTimers{10, 100, 1000, 20'000};

/// Which links a fault takes: mostly one from its victim, mostly all of its victim, or any.
enum class Links : std::uint8_t { kFromVictim, kOfVictim, kAny };

class NetworkDraws {
 public:
  NetworkDraws(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed)
      : draws_(draws), menu_(menu), pace_(menu.network), nodes_(menu.offer.network->nodes) {
    for (std::uint32_t i = 0; i < armed.size(); ++i) {
      const FaultKind kind = armed.nth(i);
      if (!why_not_on_network(kind, menu.offer).empty()) continue;
      const bool is_major =
          kind == FaultKind::kPartition || kind == FaultKind::kCrash || kind == FaultKind::kDelay;
      kinds_.insert(kinds_.end(), (is_major ? 2 : 1) * draws_.one_of<3>({1, 1, 3}), kind);
    }
  }

  CallScript make(CallScript calls) && {
    const std::size_t settle = settle_in(calls);
    script_.reserve(2 * calls.size());
    // Most runs begin once there is a leader. The others disturb its election.
    if (pace_.start_ms > 0 && !draws_.one_in(4))
      gap_ = pace_.start_ms + draws_.below(pace_.start_ms);
    for (ScriptEntry& call : std::span(calls).first(settle)) {
      if (call.invocation.verb != ApiVerb::kWait) calls_.push_back(&call);
    }
    const bool fails_over = pace_.failover_ms > kCallPatienceMs + 2 * pace_.call_ms;
    const std::uint32_t lot = kinds_.empty() ? 8 : draws_.below(8);
    if (lot < (fails_over ? 4U : 1U)) {
      add_failovers();
    } else if (lot < (fails_over ? 6U : 4U)) {
      add_episodes();
    } else {
      add_mixture();
    }
    for (std::size_t i = settle; i < calls.size(); ++i) script_.push_back(std::move(calls[i]));
    script_[script_.size() - (calls.size() - settle)].timing = {.after_ms = gap_,
                                                                .wait_ms = pace_.failover_ms};
    return std::move(script_);
  }

 private:
  /// Faults pile up, and end in any order.
  void add_mixture() {
    while (!calls_.empty()) {
      if (!kinds_.empty() && draws_.one_in(calls_per_change_)) add_changes();
      add_calls(1);
    }
  }

  /// One or two faults at a time, which begin at a write and mostly meet its messages. The rest of
  /// the network works, so an effect can reach a node before its cause.
  void add_episodes() {
    const std::uint32_t length = draws_.one_of<3>({6, 12, 24});
    hurries_ = draws_.one_in(4);
    while (!calls_.empty()) {
      add_fault_at_next_write(Links::kFromVictim);
      if (draws_.one_in(2)) add_calls(draws_.between(1, length / 2));
      // A quorum hides any single fault.
      if (draws_.one_in(pace_.call_ms > 0 ? 2 : 4)) add_fault_at_next_write(Links::kAny);
      add_calls(draws_.between(length / 4, length));
      add_change({}, false);
      gap_ = draws_.one_in(4) ? long_wait() : draws_.below(4);
      add_calls(draws_.below(length / 2));
    }
  }

  void add_fault_at_next_write(Links links) {
    while (!calls_.empty() && !calls_.front()->writes()) add_calls(1);
    if (calls_.empty()) return;
    const FaultKind kind = draws_.pick(kinds_);
    const bool hits_any = links == Links::kAny || draws_.one_in(4);
    victim_ = hits_any ? draws_.below(nodes_) : home_of(*calls_.front());
    const bool cuts_write = kind == FaultKind::kCrash ? !draws_.one_in(3) : draws_.one_in(4);
    if (cuts_write) add_calls(1);
    add_fault(kind, links, cuts_write);
  }

  /// A fault moves from node to node, and lasts for an election each time. Calls are few, since
  /// each that succeeds repairs what the changes of leader have left behind.
  void add_failovers() {
    const std::uint32_t calls_max = draws_.one_of<3>({1, 2, 4});
    const bool restarts = std::ranges::count(kinds_, FaultKind::kCrash) > 0 && draws_.one_in(2);
    const bool cuts = std::ranges::count(kinds_, FaultKind::kPartition) > 0;
    for (std::uint32_t left = draws_.one_of<3>({4, 8, 12}); left > 0 && time_left_ > 0; --left) {
      if (faults_since_heal_ > 0) add_change({}, false);
      victim_ = (victim_ + 1 + draws_.below(nodes_ - 1)) % nodes_;
      const FaultKind kind =
          cuts && !draws_.one_in(3) ? FaultKind::kPartition : draws_.pick(kinds_);
      add_fault(kind, Links::kOfVictim, draws_.one_in(6));
      add_calls(draws_.between(0, calls_max));
      if (restarts && draws_.one_in(2)) {
        victim_ = draws_.below(nodes_);
        add_change({FaultKind::kCrash, kAllNodes, bit_of(victim_)}, true);
      }
      gap_ = draws_.one_in(6) ? long_wait()
                              : spend(pace_.failover_ms + draws_.below(pace_.failover_ms + 1));
      if (draws_.one_in(2)) add_calls(draws_.between(1, calls_max));
    }
    add_calls(draws_.below(2 * calls_max));
    std::erase_if(calls_,
                  [](const ScriptEntry* call) { return call->invocation.verb != ApiVerb::kDrain; });
    add_calls(calls_.size());
  }

  void add_calls(std::size_t count) {
    for (; count > 0 && !calls_.empty(); --count, calls_.pop_front())
      add_call(std::move(*calls_.front()));
  }

  void add_call(ScriptEntry call) {
    const Invocation& made = call.invocation;
    const bool needs_result =
        made.handle != 0 || made.on.is_number() || made.verb == ApiVerb::kInvariant;
    const bool overlaps =
        !needs_result && (call.start != 0 || draws_.below(8) < overlaps_of_eight_);
    call.start = call.end = 0;
    call.awaits = ScriptEntry::Await::kNo;
    call.timing.wait_ms = overlaps ? 0 : kCallPatienceMs + 2 * pace_.call_ms;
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

  void add(ScriptEntry entry) {
    entry.timing.after_ms = std::exchange(gap_, 0);
    script_.push_back(std::move(entry));
  }

  void add_changes() {
    do {
      if (faults_since_heal_ > 0 &&
          draws_.below(faults_since_heal_ + faults_per_heal_) < faults_since_heal_) {
        add_heal();
      } else {
        const FaultKind kind = draws_.pick(kinds_);
        const bool is_aimed = draws_.one_in(kind == FaultKind::kCrash ? 2 : 4);
        victim();
        if (is_aimed && follows_write() && draws_.one_in(2)) victim_ = home_of(script_.back());
        add_fault(kind, Links::kAny, is_aimed);
        const bool may_depose = kind == FaultKind::kPartition || kind == FaultKind::kPause ||
                                kind == FaultKind::kCrash || kind == FaultKind::kDelay;
        if (may_depose && draws_.one_in(2)) gap_ = long_wait();
      }
    } while (draws_.one_in(3));
  }

  void add_heal() {
    NetworkChange heal;
    if (draws_.one_in(3)) {
      // Messages that were held arrive before those of other links.
      heal.to = bit_of(victim());
      if (draws_.one_in(2)) heal.from = bit_of(draws_.below(nodes_));
    } else {
      faults_since_heal_ = 0;
    }
    add_change(heal, draws_.one_in(6));
    gap_ = draws_.one_in(3) ? long_wait() : draws_.below(4);
  }

  void add_fault(FaultKind kind, Links links, bool is_aimed) {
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

  void choose_links(std::uint32_t node, Links links, NetworkChange& change) {
    const NodeMask one = bit_of(node);
    const NodeMask other = bit_of((node + 1 + draws_.below(nodes_ - 1)) % nodes_);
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

  /// An aimed change comes right after one of the victim's next sends or receipts.
  void add_change(const NetworkChange& change, bool is_aimed) {
    ScriptEntry entry{.kind = ScriptEntry::Kind::kNetwork, .change = change};
    if (is_aimed) {
      using enum NetworkTiming::Trigger;
      entry.timing = {.trigger = draws_.one_in(2) ? kSend : kReceipt,
                      .node = victim_,
                      .count = draws_.one_in(4) ? draws_.between(1, 4 * nodes_)
                                                : draws_.one_of<4>({1, 1, 2, 3})};
      if (follows_write() && gap_ < kCallPatienceMs) script_.back().timing.wait_ms = 0;
      gap_ = std::max(gap_, kCallPatienceMs + (draws_.one_in(2) ? long_wait() : pace_.call_ms));
    }
    add(std::move(entry));
  }

  [[nodiscard]] bool follows_write() const {
    return !script_.empty() && script_.back().writes() && script_.back().invocation.handle == 0;
  }
  [[nodiscard]] std::uint32_t home_of(const ScriptEntry& call) const {
    return client_index(call.client).value_or(0) % nodes_;
  }

  std::uint32_t victim() {
    if (!draws_.one_in(3)) victim_ = draws_.below(nodes_);
    return victim_;
  }

  [[nodiscard]] static NodeMask bit_of(std::uint32_t node) {
    return static_cast<NodeMask>(1U << node);
  }
  [[nodiscard]] NodeMask all_but(NodeMask nodes) const {
    return static_cast<NodeMask>(((1U << nodes_) - 1) & ~nodes);
  }
  /// Neither none nor all.
  NodeMask some_nodes() { return static_cast<NodeMask>(draws_.between(1, (1U << nodes_) - 2)); }

  std::uint32_t wait_of_timers() {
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

  std::uint32_t long_wait() { return spend(wait_of_timers()); }

  std::uint32_t spend(std::uint32_t ms) {
    const auto wait = static_cast<std::uint32_t>(std::min<std::uint64_t>(ms, time_left_));
    time_left_ -= wait;
    return std::min(wait, kNetworkWaitMsMax);
  }

  [[nodiscard]] std::uint64_t time_of_a_run() {
    if (menu_.offer.network->is_real_time)
      return kRealTimeFailoversOfARun * std::uint64_t{pace_.failover_ms} + 200;
    if (pace_.shortest_timer_ms == 0) return UINT32_MAX;
    const std::uint64_t tick = pace_.shortest_timer_ms;
    const std::uint64_t failover = pace_.failover_ms;
    return std::max(draws_.one_of(kTimerFiringsOfARun) * tick,
                    std::clamp(kTimerFiringsMax * tick, 2 * failover, 24 * failover));
  }

  ShapeDraws& draws_;
  const ApiMenu& menu_;
  const NetworkPace& pace_;
  const std::uint32_t nodes_;
  const std::uint32_t calls_per_change_ = draws_.one_of<4>({2, 3, 5, 10});
  const std::uint32_t faults_per_heal_ = draws_.one_of<3>({1, 2, 5});
  const std::uint32_t calls_per_long_wait_ = draws_.one_of<4>({4, 12, 40, 40});
  const std::uint32_t overlaps_of_eight_ = pace_.call_ms > 0 ? draws_.one_of<4>({0, 1, 4, 7})
                                                             : draws_.one_of<4>({0, 0, 1, 4});
  const bool is_patient_ = draws_.one_in(4);
  bool hurries_ = draws_.one_in(2);
  std::uint32_t victim_ = draws_.below(nodes_);
  std::uint64_t time_left_ = time_of_a_run();
  std::vector<FaultKind> kinds_{};  // each as often as its weight
  std::uint32_t faults_since_heal_ = 0;
  std::uint32_t gap_ = 0;             // before the next entry
  std::deque<ScriptEntry*> calls_{};  // that are still to be added
  CallScript script_{};
};

}  // namespace

void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, Plan& plan) {
  plan.script = NetworkDraws(draws, menu, armed).make(std::move(plan.script));
  plan.faults = names_of(faults_in(plan.script));
  plan.converges = true;
}

}  // namespace causalcheck
