#include "harness/workload/table/network/delivery_reads.h"

#include <algorithm>
#include <deque>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace delivery_reads {
namespace {

constexpr std::uint32_t kRunsPerRunWithReads = 3;
constexpr std::uint32_t kCatchUpsOfARun = 3;
// Heartbeats and repeats are deliveries too, so a catch-up needs several times as many as it has
// writes.
constexpr std::uint32_t kDeliveriesOfACatchUp = 24;
constexpr std::size_t kKeysAfterADelivery = 3;

bool writes_one_key(const ScriptEntry& entry) {
  const Invocation& call = entry.invocation;
  return entry.writes() && row_of(call.verb).reach == ApiReach::kKey && !call.on.is_number();
}

/// A cause and its effect need a key each. An operation may name its client, which must then stay.
bool can_show_order(const CallScript& script) {
  std::set<Datum> keys;
  for (const ScriptEntry& entry : script) {
    if (entry.invocation.verb == ApiVerb::kOperation) return false;
    if (writes_one_key(entry)) keys.insert(entry.invocation.arguments.at(0));
  }
  return keys.size() > 1;
}

class CatchUps {
 public:
  /// The clients from `first_new` on are new, and that one is at node 0. `spreading` is a fault
  /// that can delay each message by itself.
  CatchUps(const ApiMenu& menu, ShapeDraws& draws, ClientId first_new, FaultKind spreading)
      : menu_(menu), draws_(draws), first_new_(first_new), spreading_(spreading) {}

  CallScript add_to(CallScript given) && {
    const std::size_t settle = settle_in(given);
    spread_deliveries();
    for (ScriptEntry& entry : std::span(given).first(settle)) add(std::move(entry));
    for (ScriptEntry& entry : std::span(given).subspan(settle)) script_.push_back(std::move(entry));
    return std::move(script_);
  }

 private:
  void add(ScriptEntry entry) {
    // An aimed fault has to follow its write at once.
    if (writes_ >= writes_per_catch_up_ && !entry.timing.counts_messages()) add_catch_up();
    if (entry.is_call()) move_away(entry);
    if (writes_one_key(entry) && catch_ups_ < kCatchUpsOfARun) link_to_last_write(entry);
    const bool heals = entry.kind == ScriptEntry::Kind::kNetwork && entry.change == NetworkChange{};
    script_.push_back(std::move(entry));
    if (heals && catch_ups_ < kCatchUpsOfARun) spread_deliveries();
  }

  // Several writes are then on their way at once, and no two arrive in one millisecond.
  void spread_deliveries() {
    const std::uint32_t ms = draws_.between(2 * tick_ms_, 10 * tick_ms_);
    script_.push_back({.kind = ScriptEntry::Kind::kNetwork,
                       .change = {.fault = spreading_,
                                  .to = NodeMask{1} << node_,
                                  .ms = static_cast<std::int32_t>(ms),
                                  .varies = true}});
  }

  // The writes that the node has to catch up with come from the others.
  void move_away(ScriptEntry& call) const {
    const auto moved = [this](const std::string& client) {
      const ClientId id = client_index(client).value_or(0);
      return id % nodes_ == node_ ? client_label(first_new_ + nodes_ + id + 1) : client;
    };
    call.client = moved(call.client);
    Invocation& made = call.invocation;
    if (made.verb == ApiVerb::kReconnect)
      made.arguments = Datum::of_list({moved(made.arguments.at(0).text())});
  }

  // The writer first reads the key that was written last, which makes that write a cause of its
  // own.
  void link_to_last_write(ScriptEntry& write) {
    if (!reads_.empty() && write.timing.trigger == NetworkTiming::Trigger::kNone) {
      const std::uint32_t arrival_ms = 2 + 2 * menu_.network.call_ms;
      add_read(write.client, reads_.front(),
               std::exchange(write.timing, {.wait_ms = write.timing.wait_ms}));
      script_.back().timing.after_ms = std::max(script_.back().timing.after_ms, arrival_ms);
    }
    Invocation read = first_way_of(menu_, ApiVerb::kGet);
    read.on = write.invocation.on;
    read.arguments = Datum::of_list({write.invocation.arguments.at(0)});
    std::erase(reads_, read);
    reads_.push_front(std::move(read));
    if (reads_.size() > kKeysAfterADelivery) reads_.pop_back();
    ++writes_;
  }

  // The reader is a new client, since a node may keep one with a session token waiting.
  void add_catch_up() {
    ++catch_ups_;
    writes_ = 0;
    for (std::uint32_t i = 0; i < kDeliveriesOfACatchUp; ++i) {
      NetworkTiming timing{.after_ms = 2 * tick_ms_,
                           .trigger = NetworkTiming::Trigger::kReceipt,
                           .node = node_,
                           .count = 1};
      for (const Invocation& read : reads_)
        add_read(client_label(first_new_ + node_), read, std::exchange(timing, {}));
    }
  }

  void add_read(std::string client, const Invocation& read, NetworkTiming timing) {
    timing.wait_ms = kCallPatienceMs + 2 * menu_.network.call_ms;
    script_.push_back(
        {.verb = Verb::kInvoke, .client = std::move(client), .invocation = read, .timing = timing});
  }

  const ApiMenu& menu_;
  ShapeDraws& draws_;
  const ClientId first_new_;
  const FaultKind spreading_;
  const std::uint32_t nodes_ = menu_.offer.network->nodes;
  const std::uint32_t tick_ms_ = std::clamp(menu_.network.shortest_timer_ms, 20U, 1000U);
  const std::uint32_t node_ = draws_.below(nodes_);  // that falls behind
  const std::uint32_t writes_per_catch_up_ = draws_.between(4, 8);
  /// Of the keys that were written last. The latest comes first, as an effect has to be read first.
  std::deque<Invocation> reads_{};
  std::uint32_t writes_ = 0;  // since the last catch-up
  std::uint32_t catch_ups_ = 0;
  CallScript script_{};
};

}  // namespace
}  // namespace delivery_reads

void draw_delivery_reads(const ApiMenu& menu, FaultSet allowed, Plan& plan) {
  const NetworkOffer& network = *menu.offer.network;
  allowed = allowed & default_network_faults(menu.offer);
  const FaultKind spreading =
      allowed.contains(FaultKind::kReorder) ? FaultKind::kReorder : FaultKind::kDelay;
  const ClientId first_new = (plan.clients + network.nodes - 1) / network.nodes * network.nodes;
  const ClientId clients = 2 * first_new + network.nodes + 1;
  const bool applies = !network.is_real_time && !menu.contract.sees_latest() &&
                       menu.contract.reads_own_writes && menu_has(menu, ApiVerb::kGet) &&
                       menu.offer.library.takes_points && allowed.contains(spreading) &&
                       clients <= kPlanClientsMax && !faults_in(plan.script).empty();
  ShapeDraws draws(split_mix(plan.seed) + 44);
  if (!applies || !draws.one_in(delivery_reads::kRunsPerRunWithReads) ||
      !delivery_reads::can_show_order(plan.script)) {
    return;
  }
  plan.clients = clients;
  plan.script =
      delivery_reads::CatchUps(menu, draws, first_new, spreading).add_to(std::move(plan.script));
}

}  // namespace causalcheck
