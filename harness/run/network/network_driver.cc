#include "harness/run/network/network_driver.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "checker/model/call_errors.h"
#include "checker/model/model.h"
#include "harness/run/network/change_text.h"
#include "harness/run/run_points.h"
#include "harness/run/store_closing.h"
#include "harness/store/point_channel.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/maelstrom_draws.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

using StepOf = NetworkStep::Kind;

// Healing does not hurry a sync that has begun, so it has to end well within the ending's patience.
constexpr std::int64_t kSyncMsMax = 5000;

bool acts_on_nodes(FaultKind kind) {
  return kind == FaultKind::kCrash || kind == FaultKind::kPause || kind == FaultKind::kSkew;
}

/// The delays that the messages of one link take in turn. Their number is a prime, so that rounds
/// of messages do not keep getting the same.
Datum varied_delays(const NetworkStep& link) {
  std::vector<Datum> delays(31);
  ShapeDraws draws((static_cast<std::uint64_t>(link.ms) * kNodesMax + link.node) * kNodesMax +
                   link.peer);
  for (Datum& ms : delays)
    ms = Datum::of_number(draws.between(0, static_cast<std::uint32_t>(link.ms)));
  return Datum::of_list(std::move(delays));
}

}  // namespace

ClientId client_of(const ScriptEntry& entry) { return client_index(entry.client).value_or(0); }

std::int64_t patience_of(const ScriptEntry& entry) {
  constexpr std::uint32_t kDefaultCallWaitMs = 1000;
  return entry.timing.wait_ms.value_or(kDefaultCallWaitMs);
}

NetworkDriver::NetworkDriver(OffersApi& api, History history, bool is_stepwise, bool is_traced,
                             std::function<void()> on_progress)
    : api_(api),
      history_(std::move(history)),
      is_stepwise_(is_stepwise),
      on_progress_(std::move(on_progress)) {
  if (contract_.is_raft) {
    raft_.emplace(nodes_, !contract_.ways_with_node.is_null() || !contract_.removing_ways.is_null(),
                  is_traced);
    add({.kind = StepOf::kWatch, .list = &RaftRules::fields()});
  }
  if (contract_.links != ContractTerms::Links::kTcp) return;
  for (std::uint32_t a = 0; a < nodes_; ++a) {
    for (std::uint32_t b = a + 1; b < nodes_; ++b) add({StepOf::kConnect, a, b});
  }
}

void NetworkDriver::add(const NetworkStep& step) {
  steps_.push_back(step);
  // A busy machine stretches a wait in real time, and the watchdog has to see progress meanwhile.
  constexpr std::int64_t kPartMs = 100;
  const bool can_split =
      offer_.network->is_real_time && step.kind == StepOf::kRun &&
      (step.until == NetworkStep::Until::kTime || step.until == NetworkStep::Until::kCall);
  for (std::int64_t left = step.ms - kPartMs; can_split && left > 0; left -= kPartMs) {
    steps_.back().ms = kPartMs;
    if (!flush()) return;
    steps_.emplace_back(step).ms = left;
  }
  if (is_stepwise_) flush();
}

void NetworkDriver::wait_for(const NetworkTiming& timing, const NetworkChange* change) {
  using enum NetworkStep::Until;
  if (timing.events_max != 0) return idle_within(timing.after_ms, timing.events_max);
  NetworkStep step{.node = timing.node % nodes_, .ms = timing.after_ms, .count = timing.count};
  if (timing.trigger != NetworkTiming::Trigger::kNone) {
    // A crash inside a handler loses the message that the handler was given.
    const bool kills = change != nullptr && change->fault == FaultKind::kCrash &&
                       change->target == NetworkChange::Target::kNetwork && contract_.restarts &&
                       has(change->to, step.node) && !delivers_all(contract_);
    step.until = timing.trigger == NetworkTiming::Trigger::kReceipt ? kReceipt
                 : kills                                            ? kCrash
                                                                    : kSend;
  }
  waits_for_crash_ = step.until == kCrash;
  add(step);
}

void NetworkDriver::idle(std::int64_t ms) {
  const std::int64_t most =
      report_.shortest_timer == 0
          ? 30'000
          : 2000 * std::min<std::int64_t>(report_.shortest_timer, kNetworkWaitMsMax);
  const std::int64_t now = report_.now.ms;
  for (ms = std::min<std::int64_t>(ms, kNetworkWaitMsMax); ms > most; ms -= most) {
    wait_for({.after_ms = static_cast<std::uint32_t>(most)});
    if (!flush()) return;
  }
  report_.now.ms = now;  // so that the number of requests changes no later wait
  wait_for({.after_ms = static_cast<std::uint32_t>(ms)});
}

// Each part is twice as long as the one before, for as long as that makes few events.
void NetworkDriver::idle_within(std::int64_t ms, Position events) {
  constexpr Position kEventsOfAPart = 2000;
  if (!flush()) return;
  const Position last = report_.now.tick + events;
  for (std::int64_t part = 100; ms > 0 && report_.now.tick < last;) {
    const Position before = report_.now.tick;
    idle(std::min(part, ms));
    if (!flush()) return;
    ms -= part;
    if (report_.now.tick - before < kEventsOfAPart) part *= 2;
  }
}

// The trials and the ending repeat their writes, but such a set gets each element once.
const Invocation& NetworkDriver::with_new_element(const Invocation& call) {
  if (const auto workload = writes_unique_value(call) ? maelstrom_workload(offer_) : std::nullopt;
      workload && !elements_.insert(call.arguments).second) {
    return renumbered_.emplace_back(
        probing_request(*workload, static_cast<std::uint32_t>(kScriptEntriesMax + calls_)));
  }
  if (!offer_.network->is_grow_only || call.verb != ApiVerb::kPut ||
      elements_.insert(call.arguments.at(0)).second)
    return call;
  const Datum element = Datum::of_number(static_cast<double>(kScriptEntriesMax + calls_));
  return renumbered_.emplace_back(
      Invocation{call.verb, call.way, Datum::of_list({element, element})});
}

// A saved script may be older than the argument of a way, or than the number of nodes.
const Invocation& NetworkDriver::with_node(const Invocation& call) {
  const double node = std::fmod(call.arguments.at(0).number(), nodes_);
  Invocation& made = renumbered_.emplace_back(call);
  made.arguments = Datum::of_list({Datum::of_number(node)});
  return made;
}

const Invocation* NetworkDriver::with_results(const Invocation& call) {
  if (!call.uses_results()) return &call;
  std::optional<Invocation> sent = flush() ? results_.resolved(call) : std::nullopt;
  if (!sent) return nullptr;
  const Invocation* const kept = &renumbered_.emplace_back(*std::move(sent));
  recorded_as_.emplace(kept, call);
  return kept;
}

void NetworkDriver::set_sync_time(std::uint32_t node, std::int64_t ms) {
  add({.kind = StepOf::kDisk, .node = node, .ms = std::clamp<std::int64_t>(ms, 1, kSyncMsMax)});
  slow_disks_ = ms > 1 ? slow_disks_ | 1U << node : slow_disks_ & ~(1U << node);
}

void NetworkDriver::arm(const std::vector<ArmedPoint>& points) {
  if (points.empty()) return;
  std::vector<Datum> orders;
  for (const ArmedPoint& point : points) {
    orders.push_back(order_to_arm(point, armed_names_.size()));
    armed_names_.push_back(point.name);
  }
  is_armed_ = true;
  add({.kind = StepOf::kPoints, .list = &lists_.emplace_back(Datum::of_list(std::move(orders)))});
}

void NetworkDriver::change(const NetworkChange& change) {
  using enum NetworkChange::Target;
  if (change == NetworkChange{} && std::exchange(is_armed_, false))
    add({.kind = StepOf::kPoints, .list = &lists_.emplace_back(Datum::of_list({kDisarmOrder}))});
  if (change.target == kInvariants) return add({StepOf::kCheck});
  if (change.target == kDisks && !contract_.kept_needs_sync) return;
  if (change.fault && !why_not_on_network(*change.fault, offer_).empty()) return;
  const bool is_of_nodes =
      change.target == kDisks || (change.fault && acts_on_nodes(*change.fault));
  changes_.push_back({.what = change,
                      .has_hit = is_of_nodes || !change.fault || change.fault == FaultKind::kReset,
                      .is_at_send = std::exchange(waits_for_crash_, false)});
  first_steps_.emplace_back(steps_.size(), changes_.size() - 1);
  const NodeMask was_down = down_;
  if (!is_of_nodes) change_links(change);
  for (std::uint32_t node = 0; node < nodes_ && (is_of_nodes || !change.fault); ++node) {
    if (has(change.to, node)) change_node(change, node);
  }
  for (std::uint32_t node = 0; node < nodes_ && change.fault == FaultKind::kCrash; ++node) {
    if (has(change.to, node) && !has(was_down, node) && !change.stays_down) start(node);
  }
  // It has changed nothing.
  if (!first_steps_.empty() && first_steps_.back().first == steps_.size()) first_steps_.pop_back();
}

void NetworkDriver::change_links(const NetworkChange& change) {
  using enum NetworkStep::Mode;
  NetworkStep step{.kind = StepOf::kLink,
                   .ms = change.ms,
                   .count = change.count,
                   .fault = static_cast<std::uint32_t>(changes_.size())};
  step.mode = change.fault == FaultKind::kDelay       ? kDelay
              : change.fault == FaultKind::kReorder   ? kReorder
              : change.fault == FaultKind::kDuplicate ? kCopy
                                                      : kDrop;
  if (change.fault == FaultKind::kPartition && holds_messages(*change.fault, contract_)) {
    step.mode = kDelay;
    step.ms = kUntilHealedMs;
  }
  const bool resets = change.fault == FaultKind::kReset;
  for (step.node = 0; step.node < nodes_; ++step.node) {
    for (step.peer = 0; step.peer < nodes_; ++step.peer) {
      const bool is_chosen = (has(change.from, step.node) && has(change.to, step.peer)) ||
                             ((change.both_ways || resets) && has(change.from, step.peer) &&
                              has(change.to, step.node));
      if (!is_chosen || step.node == step.peer) continue;
      auto is_faulty = is_faulty_[step.node * nodes_ + step.peer];
      if (resets) {
        if (step.node < step.peer) add({StepOf::kConnect, step.node, step.peer});
      } else if (change.fault) {
        is_faulty = true;
        if (change.varies) step.list = &lists_.emplace_back(varied_delays(step));
        add(step);
      } else if (is_faulty) {
        is_faulty = false;
        add({StepOf::kHeal, step.node, step.peer});
      }
    }
  }
}

void NetworkDriver::change_node(const NetworkChange& change, std::uint32_t node) {
  const auto bit = static_cast<NodeMask>(1U << node);
  if (change.target == NetworkChange::Target::kDisks) return set_sync_time(node, change.ms);
  if (!change.fault && has(slow_disks_, node)) set_sync_time(node, 1);
  if (change.fault == FaultKind::kSkew) {
    const auto most = static_cast<std::int64_t>(contract_.skew_ms / 2);
    add({.kind = StepOf::kSkew,
         .node = node,
         .ms = std::clamp<std::int64_t>(change.ms, -most, most)});
  } else if (has(down_, node)) {
    if (!change.fault) start(node);
  } else if (change.fault == FaultKind::kCrash) {
    down_ |= bit;
    keeping_unsynced_ = change.keeps_unsynced ? keeping_unsynced_ | bit : keeping_unsynced_ & ~bit;
    paused_ &= static_cast<NodeMask>(~bit);
    add({.kind = StepOf::kCrash, .node = node, .keeps_messages = delivers_all(contract_)});
  } else if (change.fault.has_value() != has(paused_, node)) {
    paused_ ^= bit;
    add({change.fault ? StepOf::kPause : StepOf::kResume, node});
  }
}

void NetworkDriver::start(std::uint32_t node) {
  down_ &= static_cast<NodeMask>(~(1U << node));
  add({.kind = StepOf::kStart,
       .node = node,
       .is_synced = contract_.kept_needs_sync && !has(keeping_unsynced_, node)});
  for (std::uint32_t peer = 0; peer < nodes_ && contract_.links == ContractTerms::Links::kTcp;
       ++peer) {
    if (peer != node && !has(down_, peer)) add({StepOf::kConnect, node, peer});
  }
}

void NetworkDriver::call(const Invocation& call, ClientId client, std::int64_t patience_ms,
                         bool tries_once) {
  await(client, kCallPatienceMs);
  const Invocation* const sent = with_results(call);
  if (sent == nullptr) return;
  const bool reconnects = call.verb == ApiVerb::kReconnect;
  const ClientId at_home =
      reconnects ? client_index(call.arguments.at(0).text()).value_or(0) : client;
  // A handle stays with the node that has made it.
  const bool moves_on = contract_.is_linearizable && !tries_once && !reconnects &&
                        !call.keeps_handle() && !call.on.is_number();
  if (last_call_.size() <= client) last_call_.resize(client + 1);
  last_call_[client] = calls_++;
  add({.kind = StepOf::kCall,
       .node = at_home % nodes_,
       .count = moves_on ? nodes_ : 1,
       .client = client,
       .call = contract_.takes_node(call) ? &with_node(call) : &with_new_element(*sent)});
  await(client, patience_ms);
}

void NetworkDriver::await(ClientId client, std::int64_t patience_ms) {
  if (client >= last_call_.size() || !last_call_[client] || patience_ms == 0) return;
  add({.node = *last_call_[client], .ms = patience_ms, .until = NetworkStep::Until::kCall});
  if (patience_ms >= kCallPatienceMs) last_call_[client].reset();
}

void NetworkDriver::mark(ApiVerb verb, std::int64_t patience_ms) {
  // Clients that the script has waited for in vain get another chance, now that all is healed.
  if (!flush()) return;
  for (const auto& [client, number] : std::map(open_)) {
    add({.node = number, .ms = patience_ms, .until = NetworkStep::Until::kCall});
  }
  // Steps that change nothing, and take the ticks between which the line stands.
  for (int i = 0; i < 2; ++i) add({StepOf::kHeal, 0, 0});
  if (!flush()) return;
  const NetworkMoment now = report_.now;
  while (!open_.empty()) give_up(open_.begin()->first, {now.tick - 1, now.ms});
  const auto ms = static_cast<double>(now.ms);
  history_.api_calls.push_back(
      {{verb}, {ApiReply::Status::kOk, {}, ms, ms}, 0, position_at(now) - 1, position_at(now)});
  last_call_.clear();
}

bool NetworkDriver::flush() {
  if (!has_failed_ && !steps_.empty()) {
    NetworkReport report;
    if (const Result<void> done = api_.run_network(steps_, report); done.has_error()) {
      record_error(done.error(), std::move(report));
    } else {
      if (report.has_syncs && !contract_.kept_needs_sync) {
        throw AdapterMisuse(
            "a node calls sync, but all of kept would survive its crash; add kept_needs_sync: true "
            "to the contract");
      }
      report_ = std::move(report);
      if (raft_) check_raft();
      take_steps();
      take_messages();
      record_changes();
      take_points();
      take_failure();
    }
    on_progress_();
  }
  steps_.clear();
  lists_.clear();
  first_steps_.clear();
  return !has_failed_;
}

// The nodes have gone on to the end of the request, but the run ends at the broken rule.
void NetworkDriver::check_raft() {
  has_states_ = has_states_ || !report_.watched.empty();
  if (!has_states_ && !report_.ended.empty() && report_.ended.front().reply.is_ok()) {
    throw AdapterMisuse(
        "the contract has raft: true, but no node has a state; see "
        "docs/reference/networks.md#raft");
  }
  const auto broken = raft_->check(steps_, report_);
  if (!broken) return;
  const NetworkMoment end = broken->first.at;
  const auto is_later = [&end](const auto& one) {
    return std::pair(one.at.tick, one.at.ms) > std::pair(end.tick, end.ms);
  };
  std::erase_if(report_.at, [&end](const NetworkMoment& at) { return at.tick > end.tick; });
  std::erase_if(report_.passed, [&end](const auto& one) { return one.tick > end.tick; });
  std::erase_if(report_.ended, is_later);
  std::erase_if(report_.sends, is_later);
  std::erase_if(report_.receipts, is_later);
  std::erase_if(report_.notes, is_later);
  std::erase_if(report_.fired, is_later);
  report_.now = end;
  report_.storm.reset();
  report_.broken = {broken->first.node, broken->second};
}

History NetworkDriver::finish() {
  give_up_calls();
  std::ranges::stable_sort(history_.network_events, {}, &NetworkEvent::at);
  record_fact("timers",
              Datum::of_list({Datum::of_number(static_cast<double>(report_.shortest_timer)),
                              Datum::of_number(static_cast<double>(report_.longest_timer))}));
  return std::move(history_);
}

}  // namespace causalcheck
