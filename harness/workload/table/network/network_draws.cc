#include "harness/workload/table/network/network_draws.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

// The long waits of a run end when its shortest timer has fired about so often.
constexpr std::uint64_t kTimerFiringsOfARun = 4000;
constexpr std::uint32_t kRealTimeFailoversOfARun = 4;
// A store without timers may still look at its clock.
constexpr std::array<std::uint32_t, 4> kWaitsWithoutTimers{10, 100, 1000, 20'000};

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
    if (pace_.start_ms > 0 && !draws_.one_in(6))
      gap_ = pace_.start_ms + draws_.below(pace_.start_ms);
    for (std::size_t i = 0; i < settle; ++i) {
      if (calls[i].invocation.verb == ApiVerb::kWait) continue;
      if (!kinds_.empty() && draws_.one_in(calls_per_change_)) add_changes();
      add_call(std::move(calls[i]));
    }
    for (std::size_t i = settle; i < calls.size(); ++i) script_.push_back(std::move(calls[i]));
    script_[script_.size() - (calls.size() - settle)].timing = {.after_ms = gap_,
                                                                .wait_ms = pace_.failover_ms};
    return std::move(script_);
  }

 private:
  void add_call(ScriptEntry call) {
    const Invocation& made = call.invocation;
    const bool needs_result =
        made.handle != 0 || made.on.is_number() || made.verb == ApiVerb::kInvariant;
    const bool overlaps =
        !needs_result && (call.start != 0 || draws_.below(8) < overlaps_of_eight_);
    call.start = call.end = 0;
    call.awaits = ScriptEntry::Await::kNo;
    call.timing.wait_ms = overlaps ? 0 : kCallPatienceMs + 2 * pace_.call_ms;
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
        add_fault(draws_.pick(kinds_));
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

  void add_fault(FaultKind kind) {
    using enum FaultKind;
    const std::uint32_t node = victim();
    NetworkChange change{kind, kAllNodes, bit_of(node)};
    if (kind == kCrash) {
      if (draws_.one_in(6)) change.to = draws_.one_in(2) ? kAllNodes : some_nodes();
      change.stays_down = draws_.one_in(4);
    } else if (kind == kSkew) {
      const auto most = static_cast<std::uint32_t>(menu_.contract.skew_ms / 2);
      const auto offset =
          static_cast<std::int32_t>(draws_.one_in(2) ? most : draws_.between(1, most));
      change.ms = draws_.one_in(2) ? offset : -offset;
    } else if (kind != kPause) {
      choose_links(node, change);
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
    add_change(change, kind != kSkew && draws_.one_in(kind == kCrash ? 2 : 4));
    const bool may_depose =
        kind == kPartition || kind == kPause || kind == kCrash || kind == kDelay;
    if (may_depose && draws_.one_in(2)) gap_ = long_wait();
  }

  void choose_links(std::uint32_t node, NetworkChange& change) {
    const NodeMask one = bit_of(node);
    const NodeMask other = bit_of((node + 1 + draws_.below(nodes_ - 1)) % nodes_);
    const bool is_partition = change.fault == FaultKind::kPartition;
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
                      .count = draws_.one_of<4>({1, 1, 2, 3})};
      const bool follows_call =
          !script_.empty() && script_.back().writes() && script_.back().invocation.handle == 0;
      if (follows_call && gap_ < kCallPatienceMs) script_.back().timing.wait_ms = 0;
      gap_ = std::max(gap_, kCallPatienceMs + (draws_.one_in(2) ? long_wait() : pace_.call_ms));
    }
    add(std::move(entry));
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

  std::uint32_t long_wait() {
    const auto wait =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(wait_of_timers(), time_left_));
    time_left_ -= wait;
    return std::min(wait, kNetworkWaitMsMax);
  }

  [[nodiscard]] std::uint64_t time_of_a_run() const {
    if (menu_.offer.network->is_real_time)
      return kRealTimeFailoversOfARun * std::uint64_t{pace_.failover_ms} + 200;
    if (pace_.shortest_timer_ms == 0) return UINT32_MAX;
    return std::max(kTimerFiringsOfARun * pace_.shortest_timer_ms,
                    16 * std::uint64_t{pace_.failover_ms});
  }

  ShapeDraws& draws_;
  const ApiMenu& menu_;
  const NetworkPace& pace_;
  const std::uint32_t nodes_;
  const std::uint32_t calls_per_change_ = draws_.one_of<4>({2, 3, 5, 10});
  const std::uint32_t faults_per_heal_ = draws_.one_of<3>({1, 2, 5});
  const std::uint32_t calls_per_long_wait_ = draws_.one_of<4>({4, 12, 40, 40});
  const std::uint32_t overlaps_of_eight_ = draws_.one_of<4>({0, 0, 1, 4});
  const bool hurries_ = draws_.one_in(2);
  std::uint32_t victim_ = draws_.below(nodes_);
  std::uint64_t time_left_ = time_of_a_run();
  std::vector<FaultKind> kinds_{};  // each as often as its weight
  std::uint32_t faults_since_heal_ = 0;
  std::uint32_t gap_ = 0;  // before the next entry
  CallScript script_{};
};

}  // namespace

void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, Plan& plan) {
  plan.script = NetworkDraws(draws, menu, armed).make(std::move(plan.script));
  plan.faults = names_of(faults_in(plan.script));
  plan.converges = true;
}

}  // namespace causalcheck
