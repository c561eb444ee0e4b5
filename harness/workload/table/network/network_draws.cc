#include "harness/workload/table/network/network_draws.h"

#include <algorithm>
#include <array>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/seed_turns.h"
#include "harness/workload/table/dictionary.h"
#include "harness/workload/table/kind_table.h"
#include "harness/workload/table/network/lag_draws.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

// These do not depend on what was measured, since a store may count ticks or give up after a while.
constexpr std::array<std::uint32_t, 4> kOutagesMs{1500, 6000, 15'000, 30'000};
constexpr std::array<std::uint32_t, 4> kRealTimeOutagesMs{2500, 4000, 6000, 10'000};

// Retention times, grace periods and session timeouts are this long.
constexpr std::array<std::uint32_t, 4> kLongOutagesMs{200'000, 1'000'000, 4'000'000, 11'000'000};
// The messages of a long outage grow with the firings of the shortest timer.
constexpr std::uint64_t kTicksOfALongOutage = 3000;
constexpr std::uint32_t kLagMs = 600'000;

/// Without session guarantees, a write has to win only against what every node had time to get.
bool needs_lag(const ApiMenu& menu) {
  return !menu.contract.sees_latest() && !menu.contract.reads_own_writes;
}

/// Nodes that may lag have other runs of this kind too, in which their writes spread undisturbed.
bool restarts_after_writes(const ApiMenu& menu, const Plan& plan) {
  return kind_of(plan) == KindOfRun::kEffects && !plan.turn &&
         can_restart_after_writes(menu, {FaultKind::kCrash}) &&
         (menu.contract.sees_latest() || one_seed_in(3, plan.seed, 1100));
}

/// One fault that lasts. Each of its properties is drawn by itself, so that any two can meet.
struct Outage {
  enum class Writers : std::uint8_t { kAnywhere, kAtAnotherNode, kOnBothSides };
  std::size_t calls_before = 0;
  bool isolates = false;  // no message reaches the victim; otherwise it is any lasting fault
  Writers writers = Writers::kAnywhere;
  std::uint32_t length_ms = 0;  // after those writes
  /// Few calls follow, since a later write may repair the harm.
  std::size_t calls_after = 0;
  bool ends_at_victim = false;  // they all go there, once it has had time to catch up
};

class NetworkDraws : LagDraws {
 public:
  NetworkDraws(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, const Plan& plan)
      : LagDraws(draws, menu, armed, plan.seed), plan_(plan) {}

  CallScript make(CallScript calls, bool is_sequential) && {
    const std::size_t settle = settle_in(calls);
    script_.reserve(2 * calls.size());
    // Most runs begin once there is a leader. The others disturb its election.
    if (pace_.start_ms > 0 && !draws_.one_in(4))
      gap_ = pace_.start_ms + draws_.below(pace_.start_ms);
    for (ScriptEntry& call : std::span(calls).first(settle)) {
      if (call.invocation.verb != ApiVerb::kWait) calls_.push_back(&call);
    }
    if (is_sequential && !kinds_.empty() && kind_of(plan_) == KindOfRun::kOverwrites) {
      is_in_turn_ = true;
      gap_ = 2 * pace_.start_ms;
      add_outage(draw_absence());
    } else if (is_sequential) {
      add_in_sequence();
    } else if (has_idle_time()) {
      add_around_idle_time();
    } else {
      add_with_faults();
      draw_length_of_last_fault();
    }
    calls[settle].timing = {.after_ms = gap_, .wait_ms = pace_.failover_ms};
    for (std::size_t i = settle; i < calls.size(); ++i) {
      if (i == settle || pace_.reads_everywhere)
        calls[i].awaits = is_real_time() ? ScriptEntry::Await::kLink : ScriptEntry::Await::kLag;
      script_.push_back(std::move(calls[i]));
    }
    if (has_long_outage_)
      std::ranges::for_each(script_, [this](ScriptEntry& one) { limit_events(one.timing); });
    return std::move(script_);
  }

 private:
  /// The trial cannot see every timer: some run only under a fault, and some belong to the runtime
  /// of the language. So a long wait also ends when it has had the events that the known ones
  /// explain.
  void limit_events(NetworkTiming& timing) const {
    constexpr std::uint64_t kLeast = 5000;
    constexpr std::uint64_t kMost = 400'000;
    if (timing.trigger != NetworkTiming::Trigger::kNone ||
        timing.after_ms <= std::max(kOutagesMs.back(), pace_.patience_ms()))
      return;
    const std::uint64_t of_a_tick = std::uint64_t{4} * nodes_ * nodes_;
    timing.events_max = static_cast<std::uint32_t>(
        std::clamp(of_a_tick * ticks_in(timing.after_ms), kLeast, kMost));
  }

  /// How often the shortest timer fires in this time, which is what the time costs.
  [[nodiscard]] std::uint32_t ticks_in(std::uint32_t ms) const {
    return pace_.shortest_timer_ms == 0 ? 0 : ms / pace_.shortest_timer_ms;
  }

  [[nodiscard]] bool takes_rare_draws() const { return !is_real_time() && !plan_.turn; }

  void add_with_faults() {
    choose_maintenance();
    if (calls_.size() > kCallsOfAShortRunMax) return add_long_run();
    if (kinds_.empty()) return add_mixture();
    if (!menu_.contract.sees_latest() && takes_rare_draws() &&
        ShapeDraws(split_mix(seed_) + 34).one_in(4))
      return can_overtake() && !draws_.one_in(4) ? add_overtakings()
                                                 : add_outage(draw_outage(false));
    if (is_real_time() ? one_seed_in(2, seed_, 1200) : draws_.one_in(12 + ticks_in(20)))
      return add_outage(draw_outage(true));
    // A queue has to be drained in the end.
    if (has(FaultKind::kPause) && takes_rare_draws() && pace_.call_ms > 0 && !calls_.empty() &&
        calls_.back()->invocation.verb != ApiVerb::kDrain && draws_.one_in(6))
      return add_held_call();
    if (has_rough_links(menu_, plan_)) {
      rough_.emplace(draws_, menu_, armed_);
      // It takes dozens of failovers, so it is rarer where those are costly.
      if (!draws_.one_in(4) && draws_.one_in(1 + ticks_in(pace_.failover_ms) / 100))
        return add_churn();
    }
    const std::uint32_t lot = draws_.below(8);
    if (lot < (fails_over() ? 4U : 1U)) {
      add_failovers();
    } else if (lot < (fails_over() ? 6U : 4U)) {
      add_episodes();
    } else {
      add_mixture();
    }
  }

  /// In any style of run, the last fault may go on for long after the calls that have met it, so
  /// that what they did on each side outlasts a store's grace periods. Few later writes repair
  /// that.
  void draw_length_of_last_fault() {
    // Nodes that agree on each write have less to repair, and their waits cost more.
    const std::uint32_t runs =
        menu_.contract.sees_latest() ? 32 + ticks_in(100) : 4 + ticks_in(100);
    if (!takes_rare_draws() || !ShapeDraws(split_mix(seed_) + 45).one_in(runs)) return;
    const auto is_fault = [](const ScriptEntry& entry) { return entry.change.fault.has_value(); };
    const auto after_fault = std::find_if(script_.rbegin(), script_.rend(), is_fault).base();
    if (after_fault == script_.begin()) return;
    const auto heal = std::find_if(after_fault, script_.end(), [](const ScriptEntry& entry) {
      return entry.kind == ScriptEntry::Kind::kNetwork && entry.timing.count == 0;
    });
    std::uint32_t& wait_ms = heal == script_.end() ? gap_ : heal->timing.after_ms;
    wait_ms = std::max(wait_ms, draw_long_length());
  }

  /// One node gets the calls that were drawn for one client.
  void add_in_sequence() {
    const bool has_one_client = std::ranges::all_of(calls_, [](const ScriptEntry* call) {
      return call->client == "A" && call->invocation.verb != ApiVerb::kOperation;
    });
    const std::string client = client_label(draws_.one_in(2) ? 0 : draws_.below(nodes_));
    const bool restarts = has(FaultKind::kCrash) && restarts_after_writes(menu_, plan_);
    gap_ = 2 * pace_.start_ms;
    for (ScriptEntry* const call : calls_) {
      if (has_one_client) call->client = client;
      call->timing.wait_ms = pace_.patience_ms();
      add(std::move(*call));
      gap_ = 1;
      if (!restarts || !script_.back().writes()) continue;
      gap_ = 0;
      add_change({FaultKind::kCrash}, false);
      gap_ = 1 + 2 * std::max(pace_.start_ms, pace_.failover_ms);
    }
  }

  /// Costly ones are rarer.
  [[nodiscard]] bool has_idle_time() const {
    const std::uint32_t period = std::clamp(ticks_in(pace_.longest_timer_ms) / 200, 48U, 256U);
    return takes_rare_draws() && one_seed_in(period, seed_, 1300);
  }

  [[nodiscard]] std::uint32_t long_outage_ms() {
    has_long_outage_ = true;
    const std::uint32_t ms = draws_.one_of(kLongOutagesMs);
    const std::uint64_t affordable = kTicksOfALongOutage * pace_.shortest_timer_ms;
    return affordable == 0 ? ms
                           : static_cast<std::uint32_t>(std::min<std::uint64_t>(ms, affordable));
  }

  /// Seconds, or seldom hours, or a time that the contract lists.
  [[nodiscard]] std::uint32_t draw_long_length() {
    if (is_real_time()) return draws_.one_of(kRealTimeOutagesMs);
    if (menu_.contract.has_own_durations() && draws_.one_in(2)) {
      has_long_outage_ = true;
      return own_duration_ms(menu_.contract, draws_);
    }
    const std::uint32_t ms = draws_.one_of(kOutagesMs);
    return draws_.one_in(6) ? std::max(ms, long_outage_ms()) : ms;
  }

  [[nodiscard]] Outage draw_outage(bool is_long) {
    using enum Outage::Writers;
    Outage outage;
    outage.calls_before = draws_.below(1 + calls_.size() / (draws_.one_in(2) ? 2 : 4));
    outage.isolates = !draws_.one_in(is_long ? 2 : 8);
    outage.writers = draws_.one_in(is_long ? 2 : 8) ? kAnywhere
                     : draws_.one_in(4)             ? kAtAnotherNode
                                                    : kOnBothSides;
    outage.length_ms = is_long ? draw_long_length() : time_to_catch_up();
    if (draws_.one_in(2)) outage.calls_after = std::min<std::size_t>(calls_.size() / 3, 8);
    outage.ends_at_victim = !draws_.one_in(is_long ? 2 : 8);
    return outage;
  }

  /// The first half of the calls reaches all nodes, and the victim misses the second half.
  [[nodiscard]] Outage draw_absence() {
    const std::uint64_t of_timers =
        2 * std::min<std::uint64_t>(pace_.longest_timer_ms,
                                    4 * kTicksOfALongOutage * pace_.shortest_timer_ms);
    return {.calls_before = calls_.size() / 2,
            .isolates = true,
            .writers = Outage::Writers::kAtAnotherNode,
            .length_ms = static_cast<std::uint32_t>(
                std::clamp<std::uint64_t>(of_timers, long_outage_ms(), kNetworkWaitMsMax))};
  }

  void add_calls_at(std::optional<std::uint32_t> node, std::size_t count) {
    for (; count > 0 && !calls_.empty(); --count) {
      if (node && can_move(*calls_.front())) calls_.front()->client = client_label(*node);
      if (!is_in_turn_) {
        add_calls(1);
        continue;
      }
      calls_.front()->timing.wait_ms = pace_.patience_ms();
      add(std::move(*calls_.front()));
      calls_.pop_front();
      gap_ = 1;
    }
  }

  void add_outage(const Outage& outage) {
    std::optional<std::uint32_t> other;
    if (outage.writers != Outage::Writers::kAnywhere) other = other_than(victim_);
    add_calls_at(is_in_turn_ ? other : std::nullopt, outage.calls_before);
    if (is_in_turn_) gap_ = 1 + 2 * pace_.failover_ms;
    if (is_in_turn_ && needs_lag(menu_)) add_change({.target = NetworkChange::Target::kLag}, false);
    outage.isolates ? isolate_victim() : add_lasting_fault();
    if (is_in_turn_) gap_ = 1 + 2 * pace_.failover_ms;
    if (outage.writers == Outage::Writers::kOnBothSides)
      add_calls_at(victim_, draws_.between(1, 4));
    add_calls_at(other, calls_.size() - std::min(calls_.size(), outage.calls_after));
    gap_ = outage.length_ms;
    // A lease may have ended meanwhile.
    if (!outage.ends_at_victim) add_calls(calls_.size() / 2);
    add_change({}, false);
    if (outage.ends_at_victim) gap_ = time_to_catch_up();
    add_calls_at(outage.ends_at_victim ? std::optional(victim_) : std::nullopt, calls_.size());
  }

  /// A small program: after a short setup, a node stops at one of the sends of its call. Other
  /// clients make whole calls meanwhile, and a few follow when it goes on.
  void add_held_call() {
    const auto add_whole = [this](std::size_t count, bool avoids_victim) {
      for (; count > 0 && !calls_.empty(); --count) {
        if (avoids_victim) calls_.front()->client = client_label(other_than(victim_));
        add_calls(1);
        script_.back().timing.wait_ms = pace_.patience_ms();
      }
    };
    std::erase_if(calls_, [](const ScriptEntry* call) {
      return call->invocation.handle != 0 || call->invocation.on.is_number();
    });
    add_whole(draws_.below(4), false);
    if (calls_.empty()) return;
    victim_ = home_of(*calls_.front());
    add_calls(1);
    script_.back().timing.wait_ms = 0;
    gap_ = call_patience_ms();
    add({.kind = ScriptEntry::Kind::kNetwork,
         .change = {.fault = FaultKind::kPause, .to = bit_of(victim_)},
         .timing = {.trigger = NetworkTiming::Trigger::kSend,
                    .node = victim_,
                    .count = draws_.between(1, 2 * nodes_)}});
    await_failover();
    add_whole(draws_.between(1, 3), true);
    add_change({}, false);
    add_whole(draws_.below(3), false);
  }

  /// Every timer fires before the later calls, also one that counts the ticks of another. Those
  /// are the last few, or most of the run with its faults.
  void add_around_idle_time() {
    constexpr std::uint32_t kMinuteMs = 61'000;
    const bool follows_setup = draws_.one_in(2);
    const auto last = calls_.end() - ((follows_setup ? 3 : 1) * std::ssize(calls_) + 3) / 4;
    const std::deque<ScriptEntry*> later(last, calls_.end());
    calls_.erase(last, calls_.end());
    follows_setup ? add_calls(calls_.size()) : add_with_faults();
    rough_.reset();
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
    if (!follows_setup) return add_calls(calls_.size());
    add_with_faults();
    draw_length_of_last_fault();
  }

  /// Most calls succeed, and a node misses so many writes that it may need a snapshot.
  void add_long_run() {
    std::string client = "A";
    for (ScriptEntry* const call : calls_) {
      if (draws_.one_in(8)) client = client_label(draws_.below(nodes_));
      if (can_move(*call)) call->client = client;
    }
    overlaps_of_eight_ = std::min(overlaps_of_eight_, 1U);
    calls_per_long_wait_ = kCallsOfAShortRunMax;
    for (const std::size_t most = calls_.size() / 2; !calls_.empty();) {
      add_calls(1 + draws_.below(most));
      if (kinds_.empty()) continue;
      victim();
      add_lasting_fault();
      gap_ = 2 * pace_.failover_ms;
      // Each call that is stuck may repeat its messages, so a backlog grows with the square of
      // this.
      const bool holds = holds_messages(*script_.back().change.fault, menu_.contract);
      add_calls(draws_.below(
          holds ? std::min<std::size_t>(most, 2 * std::size_t{kCallsOfAShortRunMax}) : most));
      add_change({}, false);
    }
  }

  /// On rough links, calls come at a steady rate, and nodes keep crashing and dropping out briefly.
  void add_churn() {
    const std::uint32_t calls_per_fault = draws_.one_of<3>({3, 6, 15});
    const std::uint32_t think_ms = (spread_ms() + pace_.call_ms) * draws_.one_of<3>({1, 2, 5}) / 2;
    overlaps_of_eight_ = draws_.one_of<3>({4, 7, 8});
    // A restart repairs much, so some runs have none.
    if (has(FaultKind::kPartition) && draws_.one_in(3)) std::erase(kinds_, FaultKind::kCrash);
    client_timeout_ms_ = 200 + 4 * spread_ms() + pace_.failover_ms;
    while (!calls_.empty()) {
      if (can_interrupt(*calls_.front()) && draws_.one_in(calls_per_fault / 3)) {
        add_cut_write();
      } else {
        add_calls(1);
        gap_ = draws_.below(think_ms);
      }
      if (faults_since_heal_ > 0 && draws_.one_in(4)) {
        add_change({}, false);
        faults_since_heal_ = 0;
      }
      if (!draws_.one_in(calls_per_fault)) continue;
      victim_ = draws_.below(nodes_);
      if (!has(FaultKind::kCrash) || draws_.one_in(2)) {
        add_lasting_fault();
      } else if (fails_over() && draws_.one_in(2)) {
        add_contested_election();
      } else {
        add_restart(draws_.one_in(2));
      }
      await_failover();
    }
  }

  /// Some nodes miss one round of a write. A restart may then keep it from being finished, or
  /// follow its response at once.
  void add_cut_write() {
    victim_ = home_of(*calls_.front());
    const bool is_answered = draws_.one_in(2);
    const FaultKind kind = has(FaultKind::kLoss) ? FaultKind::kLoss : FaultKind::kDelay;
    NetworkChange cut{kind, bit_of(victim_), all_but(bit_of(victim_))};
    if (is_answered) {
      cut.to = bit_of(other_than(victim_));
      cut.from = all_but(cut.to);
    }
    cut.count = is_answered ? 6 : draws_.between(1, 2);
    if (kind == FaultKind::kDelay) cut.ms = static_cast<std::int32_t>(client_timeout_ms_);
    add_calls(1);
    script_.back().timing.wait_ms = is_answered ? client_timeout_ms_ : 0;
    ScriptEntry entry{.kind = ScriptEntry::Kind::kNetwork, .change = cut};
    const bool is_later = !is_answered && !draws_.one_in(4);
    if (is_later)
      entry.timing = {call_patience_ms(), NetworkTiming::Trigger::kSend, victim_, nodes_ - 1};
    if (has(kind)) script_.insert(script_.end() - (is_later ? 0 : 1), std::move(entry));
    gap_ = 0;
    if (!has(FaultKind::kCrash) || draws_.one_in(3)) return;
    if (draws_.one_in(3)) victim_ = draws_.below(nodes_);
    add_restart(!is_answered);
    await_failover();
  }

  void add_restart(bool is_aimed) {
    const NodeMask victims = bit_of(victim_) | (draws_.one_in(2) ? some_nodes() : 0);
    add_change({FaultKind::kCrash, kAllNodes, victims}, is_aimed);
  }

  /// All nodes restart on slow links, and one does so again right after its first message.
  void add_contested_election() {
    add_change({FaultKind::kCrash}, false);
    if (has(FaultKind::kDelay))
      add_change({.fault = FaultKind::kDelay,
                  .ms = static_cast<std::int32_t>(draws_.between(1, pace_.failover_ms / 3))},
                 false);
    if (has(FaultKind::kPartition) && nodes_ > 2 && draws_.one_in(2)) add_bridge();
    gap_ = 2 * pace_.failover_ms;
    add({.kind = ScriptEntry::Kind::kNetwork,
         .change = {FaultKind::kCrash, kAllNodes, bit_of(victim_)},
         .timing = {.trigger = NetworkTiming::Trigger::kSend, .node = victim_, .count = 1}});
    ++faults_since_heal_;
  }

  /// Splits the other nodes into halves, so that the victim belongs to two majorities.
  void add_bridge() {
    NodeMask half = 0;
    for (std::uint32_t i = 1; i <= nodes_ / 2; ++i) half |= bit_of((victim_ + i) % nodes_);
    add_change({FaultKind::kPartition, half, all_but(half | bit_of(victim_)), true}, false);
  }

  void await_failover() { gap_ = draws_.one_in(4) ? 0 : draws_.below(2 * pace_.failover_ms + 1); }

  [[nodiscard]] bool fails_over() const {
    return pace_.failover_ms > kCallPatienceMs + 2 * pace_.call_ms;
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
      victim_ = other_than(victim_);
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

  const Plan& plan_;
  bool has_long_outage_ = false;
  bool is_in_turn_ = false;  // each call waits for the one before
};

}  // namespace

// Such runs pay most where a call waits for messages.
bool has_rough_links(const ApiMenu& menu, const Plan& plan) {
  return menu.offer.network && !menu.offer.network->is_real_time && !plan.turn &&
         ShapeDraws(split_mix(plan.seed) + 32).below(8) < (menu.network.call_ms > 0 ? 5U : 2U);
}

bool can_restart_after_writes(const ApiMenu& menu, FaultSet faults) {
  return menu.offer.network && !menu.offer.network->is_real_time && menu.contract.restarts &&
         faults.contains(FaultKind::kCrash);
}

std::uint32_t ticks_of_an_absence(const ApiMenu& menu) {
  const std::uint32_t tick = menu.network.shortest_timer_ms;
  if (tick == 0) return 0;
  return static_cast<std::uint32_t>(kTicksOfALongOutage) + (needs_lag(menu) ? kLagMs / tick : 0);
}

FaultSet take_network_faults(const PlanOptions& options, const ApiMenu& menu, Plan& plan) {
  constexpr std::uint32_t kRunsPerCalmRun = 16;
  const FaultSet armed = faults_of(std::exchange(plan.faults, {}));
  if (plan.turn) return armed;
  // A campaign in real time has too few runs to leave faults out of any.
  if (menu.offer.network->is_real_time) return faults_of(options.faults);
  if (restarts_after_writes(menu, plan) || kind_of(plan) == KindOfRun::kOverwrites)
    return faults_of(options.faults);
  // Errors and wrong results that need no fault are the easiest to understand.
  if (ShapeDraws(split_mix(plan.seed) + 12).one_in(kRunsPerCalmRun)) return {};
  return has_rough_links(menu, plan) ? faults_of(options.faults) : armed;
}

void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, bool is_sequential,
                  Plan& plan) {
  plan.script = NetworkDraws(draws, menu, armed, plan).make(std::move(plan.script), is_sequential);
  plan.converges = true;
}

}  // namespace causalcheck
