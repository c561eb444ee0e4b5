#include "harness/workload/table/network/network_draws.h"

#include <algorithm>
#include <array>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "harness/workload/plan/aim.h"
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

// These do not depend on what was measured, since a store may count ticks or give up after a while.
constexpr std::array<std::uint32_t, 4> kOutagesMs{1500, 6000, 15'000, 30'000};
constexpr std::array<std::uint32_t, 4> kRealTimeOutagesMs{2500, 4000, 6000, 10'000};
constexpr std::uint32_t kCallsOfAShortRunMax = 200;

/// Which links a fault takes: mostly one from its victim, mostly all of its victim, or any.
enum class Links : std::uint8_t { kFromVictim, kOfVictim, kAny };

class NetworkDraws {
 public:
  NetworkDraws(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, std::uint64_t seed)
      : draws_(draws),
        menu_(menu),
        pace_(menu.network),
        nodes_(menu.offer.network->nodes),
        seed_(seed) {
    for (std::uint32_t i = 0; i < armed.size(); ++i) {
      const FaultKind kind = armed.nth(i);
      if (!why_not_on_network(kind, menu.offer).empty()) continue;
      const bool is_major =
          kind == FaultKind::kPartition || kind == FaultKind::kCrash || kind == FaultKind::kDelay;
      kinds_.insert(kinds_.end(), (is_major ? 2 : 1) * draws_.one_of<3>({1, 1, 3}), kind);
    }
  }

  CallScript make(CallScript calls, bool is_sequential) && {
    const std::size_t settle = settle_in(calls);
    script_.reserve(2 * calls.size());
    // Most runs begin once there is a leader. The others disturb its election.
    if (pace_.start_ms > 0 && !draws_.one_in(4))
      gap_ = pace_.start_ms + draws_.below(pace_.start_ms);
    for (ScriptEntry& call : std::span(calls).first(settle)) {
      if (call.invocation.verb != ApiVerb::kWait) calls_.push_back(&call);
    }
    if (is_sequential) {
      add_in_sequence();
    } else if (has_idle_time()) {
      add_around_idle_time();
    } else if (outlasts_lag()) {
      add_calls(calls_.size() - std::min<std::size_t>(calls_.size() / 2, 10));
      add_change({.target = NetworkChange::Target::kLag}, false);
      add_outage(0);
    } else {
      add_with_faults();
    }
    calls[settle].timing = {.after_ms = gap_, .wait_ms = pace_.failover_ms};
    for (std::size_t i = settle; i < calls.size(); ++i) {
      if (i == settle || pace_.reads_everywhere)
        calls[i].awaits = is_real_time() ? ScriptEntry::Await::kLink : ScriptEntry::Await::kLag;
      script_.push_back(std::move(calls[i]));
    }
    return std::move(script_);
  }

 private:
  [[nodiscard]] bool is_real_time() const { return menu_.offer.network->is_real_time; }
  [[nodiscard]] bool has(FaultKind kind) const { return std::ranges::count(kinds_, kind) > 0; }
  /// How often the shortest timer fires in this time, which is what the time costs.
  [[nodiscard]] std::uint32_t ticks_in(std::uint32_t ms) const {
    return pace_.shortest_timer_ms == 0 ? 0 : ms / pace_.shortest_timer_ms;
  }

  void add_with_faults() {
    choose_maintenance();
    if (calls_.size() > kCallsOfAShortRunMax) return add_long_run();
    if (kinds_.empty()) return add_mixture();
    if (is_real_time() ? seed_ % 2 == 1 : draws_.one_in(12 + ticks_in(20)))
      return add_outage(calls_.size() / 2);
    const bool fails_over = pace_.failover_ms > kCallPatienceMs + 2 * pace_.call_ms;
    if (!is_real_time() && draws_.one_in(fails_over ? 4 : 8)) make_rough();
    const std::uint32_t lot = draws_.below(8);
    if (lot < (fails_over ? 4U : 1U)) {
      add_failovers();
    } else if (lot < (fails_over ? 6U : 4U)) {
      add_episodes();
    } else {
      add_mixture();
    }
  }

  /// One node gets the calls that were drawn for one client.
  void add_in_sequence() {
    const bool has_one_client = std::ranges::all_of(calls_, [](const ScriptEntry* call) {
      return call->client == "A" && call->invocation.verb != ApiVerb::kOperation;
    });
    const std::string client = client_label(draws_.one_in(2) ? 0 : draws_.below(nodes_));
    gap_ = 2 * pace_.start_ms;
    for (ScriptEntry* const call : calls_) {
      if (has_one_client) call->client = client;
      call->timing.wait_ms = pace_.patience_ms();
      add(std::move(*call));
      gap_ = 1;
    }
  }

  /// Seeds take turns, so that a short campaign has such a run. Costly ones are rarer.
  [[nodiscard]] bool has_idle_time() const {
    const std::uint32_t period = std::clamp(ticks_in(pace_.longest_timer_ms) / 200, 48U, 256U);
    return !is_real_time() && !aim_of(seed_) && seed_ % period == 23;
  }

  /// Without session guarantees, a write has to win only against what every node had time to get.
  [[nodiscard]] bool outlasts_lag() {
    constexpr std::uint32_t kLagMs = 600'000;
    if (menu_.contract.sees_latest() || menu_.contract.reads_own_writes || is_real_time() ||
        kinds_.empty() || aim_of(seed_))
      return false;
    return draws_.one_in(16 + ticks_in(kLagMs) / 200 + ticks_in(pace_.longest_timer_ms) / 20);
  }

  /// Every timer fires before the last calls, also one that counts the ticks of another.
  void add_around_idle_time() {
    constexpr std::uint32_t kMinuteMs = 61'000;
    const auto last = calls_.end() - (std::ssize(calls_) + 3) / 4;
    const std::deque<ScriptEntry*> later(last, calls_.end());
    calls_.erase(last, calls_.end());
    add_with_faults();
    rough_kinds_.clear();
    add_change({}, false);
    const double ms =
        std::clamp<double>(6100.0 * pace_.shortest_timer_ms,
                           pace_.shortest_timer_ms == 0 ? kMinuteMs : 0, 10 * kMinuteMs);
    add({.verb = Verb::kInvoke,
         .invocation = {ApiVerb::kWait,
                        {},
                        Datum::of_list({Datum::of_number(ms), Datum::of_boolean(false)})},
         .awaits = ScriptEntry::Await::kLag});
    calls_ = later;
    add_calls(calls_.size());
  }

  void add_lasting_fault() {
    const FaultKind kind = has(FaultKind::kPartition) && !draws_.one_in(3) ? FaultKind::kPartition
                                                                           : draws_.pick(kinds_);
    add_fault(kind, Links::kOfVictim, draws_.one_in(6));
  }

  /// One fault lasts for seconds. Few calls follow it, since a later write may repair its harm.
  void add_outage(std::size_t calls_before) {
    add_calls(calls_before);
    add_lasting_fault();
    add_calls(calls_.size() * draws_.between(2, 4) / 4);
    gap_ = draws_.one_of(is_real_time() ? kRealTimeOutagesMs : kOutagesMs);
    add_calls(calls_.size() / 2);
    add_change({}, false);
    add_calls(calls_.size());
  }

  /// Most calls succeed, and a node misses so many writes that it may need a snapshot.
  void add_long_run() {
    std::string client = "A";
    for (ScriptEntry* const call : calls_) {
      const Invocation& made = call->invocation;
      if (draws_.one_in(8)) client = client_label(draws_.below(nodes_));
      if (made.handle == 0 && !made.on.is_number() && made.verb != ApiVerb::kReconnect)
        call->client = client;
    }
    overlaps_of_eight_ = std::min(overlaps_of_eight_, 1U);
    calls_per_long_wait_ = kCallsOfAShortRunMax;
    for (const std::size_t most = calls_.size() / 2; !calls_.empty();) {
      add_calls(1 + draws_.below(most));
      if (kinds_.empty()) continue;
      victim();
      add_lasting_fault();
      gap_ = 2 * pace_.failover_ms;
      add_calls(draws_.below(most));
      add_change({}, false);
    }
  }

  /// From now on all links are slow, and each keeps changing by itself. Every change is an entry
  /// of the script, so that the shrinker can keep the few that matter.
  void make_rough() {
    for (const FaultKind kind : {FaultKind::kDelay, FaultKind::kReorder, FaultKind::kLoss}) {
      if (has(kind)) rough_kinds_.insert(rough_kinds_.end(), draws_.between(1, 2), kind);
    }
    spread_ms_ = std::max(4U, pace_.failover_ms / draws_.one_of<4>({2, 4, 10, 30}));
  }

  /// Spreads such changes over the wait before the next entry. Links with a fault keep it.
  void add_rough_changes() {
    constexpr std::size_t kEntriesMax = 400;
    const std::uint32_t pause_max = 2 + std::max(2 * spread_ms_, gap_ / 2) / nodes_;
    do {
      const std::uint32_t from = draws_.below(nodes_);
      const std::uint32_t to = (from + 1 + draws_.below(nodes_ - 1)) % nodes_;
      if (script_.size() > kEntriesMax) return;
      ScriptEntry entry{.kind = ScriptEntry::Kind::kNetwork,
                        .change = {draws_.pick(rough_kinds_), bit_of(from), bit_of(to)}};
      if (entry.change.fault == FaultKind::kLoss) {
        entry.change.count = draws_.between(1, 3);
      } else {
        entry.change.ms = static_cast<std::int32_t>(draws_.between(1, spread_ms_));
      }
      if (has_fault(from, to)) {
        if (draws_.one_in(4)) return;
        continue;
      }
      entry.timing.after_ms = std::min(gap_, draws_.below(pause_max));
      gap_ -= entry.timing.after_ms;
      script_.push_back(std::move(entry));
    } while (gap_ > 0);
  }

  [[nodiscard]] bool has_fault(std::uint32_t from, std::uint32_t to) const {
    return std::ranges::any_of(link_faults_, [&](const NetworkChange& one) {
      const auto covers = [&one](std::uint32_t a, std::uint32_t b) {
        return (one.from & bit_of(a)) != 0 && (one.to & bit_of(b)) != 0;
      };
      return covers(from, to) || (one.both_ways && covers(to, from));
    });
  }

  /// In most runs, some ways of `maintain` come as faults do: often, and at any node.
  void choose_maintenance() {
    // The checks of isolation levels take only runs of transactions.
    const auto transacts = [](const ScriptEntry* call) {
      return call->invocation.verb == ApiVerb::kTransact;
    };
    if (std::ranges::all_of(calls_, transacts)) return;
    for (const Invocation& method : menu_.methods) {
      if (method.verb == ApiVerb::kMaintain && !draws_.one_in(3)) maintenance_.push_back(&method);
    }
    if (maintenance_.empty()) return;
    entries_per_maintenance_ = draws_.one_of<4>({1, 2, 4, 8}) *
                               static_cast<std::uint32_t>(1 + calls_.size() / kCallsOfAShortRunMax);
  }

  void add_maintenance() {
    ScriptEntry entry{.verb = Verb::kInvoke, .invocation = *draws_.pick(maintenance_)};
    entry.client = client_label(draws_.below(nodes_));
    entry.timing = {.after_ms = draws_.below(gap_ + 1), .wait_ms = 0};
    gap_ -= entry.timing.after_ms;
    script_.push_back(std::move(entry));
  }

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
    const bool restarts = has(FaultKind::kCrash) && draws_.one_in(2);
    for (std::uint32_t left = draws_.one_of<3>({4, 8, 12}); left > 0 && time_left_ > 0; --left) {
      if (faults_since_heal_ > 0) add_change({}, false);
      victim_ = (victim_ + 1 + draws_.below(nodes_ - 1)) % nodes_;
      add_lasting_fault();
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
    call.timing.wait_ms = overlaps ? 0 : kCallPatienceMs + (2 + spread_ms_ / 2) * pace_.call_ms;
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
    // An aimed fault has to follow its write at once.
    if (entry.timing.trigger == NetworkTiming::Trigger::kNone) {
      if (!maintenance_.empty() && draws_.one_in(entries_per_maintenance_)) add_maintenance();
      if (!rough_kinds_.empty()) add_rough_changes();
    }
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
    if (change == NetworkChange{}) link_faults_.clear();
    if (change.fault && change.from != kAllNodes) link_faults_.push_back(change);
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
    if (is_real_time()) return kRealTimeFailoversOfARun * std::uint64_t{pace_.failover_ms} + 200;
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
  const std::uint64_t seed_;
  const std::uint32_t calls_per_change_ = draws_.one_of<4>({2, 3, 5, 10});
  const std::uint32_t faults_per_heal_ = draws_.one_of<3>({1, 2, 5});
  std::uint32_t calls_per_long_wait_ = draws_.one_of<4>({4, 12, 40, 40});
  std::uint32_t overlaps_of_eight_ = pace_.call_ms > 0 ? draws_.one_of<4>({0, 1, 4, 7})
                                                       : draws_.one_of<4>({0, 0, 1, 4});
  const bool is_patient_ = draws_.one_in(4);
  bool hurries_ = draws_.one_in(2);
  std::uint32_t victim_ = draws_.below(nodes_);
  std::uint64_t time_left_ = time_of_a_run();
  std::vector<FaultKind> kinds_{};  // each as often as its weight
  std::vector<FaultKind> rough_kinds_{};
  std::uint32_t spread_ms_ = 0;               // of the delays of a rough network
  std::vector<NetworkChange> link_faults_{};  // since the last full heal
  std::vector<const Invocation*> maintenance_{};
  std::uint32_t entries_per_maintenance_ = 1;
  std::uint32_t faults_since_heal_ = 0;
  std::uint32_t gap_ = 0;             // before the next entry
  std::deque<ScriptEntry*> calls_{};  // that are still to be added
  CallScript script_{};
};

}  // namespace

FaultSet take_network_faults(const PlanOptions& options, const ApiMenu& menu, Plan& plan) {
  constexpr std::uint32_t kRunsPerCalmRun = 16;
  const FaultSet armed = faults_of(std::exchange(plan.faults, {}));
  if (aim_of(plan.seed)) return armed;
  // A campaign in real time has too few runs to leave faults out of any.
  if (menu.offer.network->is_real_time) return faults_of(options.faults);
  // Errors and wrong results that need no fault are the easiest to understand.
  return ShapeDraws(split_mix(plan.seed) + 12).one_in(kRunsPerCalmRun) ? FaultSet() : armed;
}

void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, bool is_sequential,
                  Plan& plan) {
  plan.script =
      NetworkDraws(draws, menu, armed, plan.seed).make(std::move(plan.script), is_sequential);
  plan.faults = names_of(faults_in(plan.script));
  plan.converges = true;
}

}  // namespace causalcheck
