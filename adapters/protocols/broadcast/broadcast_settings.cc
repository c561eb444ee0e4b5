#include "adapters/protocols/broadcast/broadcast_settings.h"

#include <chrono>

#include "adapters/protocols/broadcast/broadcast_adapter.h"
#include "adapters/protocols/network/link_settings.h"
#include "harness/backend.h"

namespace causalcheck {
namespace {

std::uint32_t small(std::int64_t number) { return static_cast<std::uint32_t>(number); }

Level level_of(DeliveryOrder order) {
  switch (order) {
    case DeliveryOrder::kCausal:
      return Level::kCausal;
    case DeliveryOrder::kTotal:
      return Level::kTotal;
    case DeliveryOrder::kImmediate:
    case DeliveryOrder::kFifo:
      break;
  }
  return Level::kFifo;  // the lowest there is
}

// Whether deliveries come in the order whatever happens. A process that leaves for good lacks
// nothing that had to come before what it has, then: that is what it is owed.
bool keeps_order(const BroadcastSettings& settings) {
  const bool gives_up = settings.queue_max > 0 && settings.at_cap == AtCap::kDeliver;
  return settings.order != DeliveryOrder::kImmediate && !gives_up;
}

// Whether something can be lost for good.
bool loses(const BroadcastSettings& settings) {
  const bool links_lose = settings.links.loss_permille > 0 || settings.links.partition_permille > 0;
  if (links_lose && settings.retransmit == Retransmit::kOff) return true;
  return settings.queue_max > 0 && settings.at_cap == AtCap::kDrop;
}

}  // namespace

bool can_forget(DeliveryOrder order) {
  return order == DeliveryOrder::kCausal || order == DeliveryOrder::kFifo;
}

Declaration promises_of(const BroadcastSettings& settings) {
  Declaration promises;
  promises.slots = Slots::kNone;
  promises.reads = Reads::kFeed;
  promises.level = level_of(settings.order);
  promises.scope = Scope::kAll;
  promises.retries = Retries::kNone;
  promises.claims = {};
  if (settings.order != DeliveryOrder::kImmediate) {
    promises.claims.insert(Guarantee::kMonotonicWrites);
  }
  if (settings.order == DeliveryOrder::kCausal || settings.order == DeliveryOrder::kTotal) {
    promises.claims.insert(Guarantee::kWritesFollowReads);
  }
  promises.offers = all_judged(promises);
  if (!keeps_order(settings)) {
    for (const Guarantee id : {Guarantee::kFifo, Guarantee::kCausal, Guarantee::kTotal,
                               Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads}) {
      promises.offers.erase(id);
    }
  }
  if (!keeps_order(settings) || loses(settings)) {
    promises.offers.erase(Guarantee::kDelivery);
  }
  return promises;
}

Result<BroadcastSettings> read_broadcast_settings(const BackendUrl& url) {
  constexpr DeliveryOrder kOrders[] = {DeliveryOrder::kCausal, DeliveryOrder::kImmediate,
                                       DeliveryOrder::kFifo, DeliveryOrder::kTotal};
  SettingsReader reader(url, broadcast_adapter());
  reader.refuse_address();
  BroadcastSettings settings;
  settings.order = kOrders[reader.choice("order")];
  settings.clocks = reader.is("clocks", "matrix") ? ClockKind::kMatrix : ClockKind::kVector;
  settings.processes_max = small(reader.number("processes"));
  settings.links = read_link_settings(reader);
  settings.retransmit = reader.is("retransmit", "on") ? Retransmit::kOn : Retransmit::kOff;
  settings.queue_max = small(reader.number("cap"));
  constexpr AtCap kPolicies[] = {AtCap::kBlock, AtCap::kDrop, AtCap::kDeliver};
  settings.at_cap = kPolicies[reader.choice("at_cap")];
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  if (settings.clocks == ClockKind::kMatrix &&
      (!can_forget(settings.order) || settings.at_cap == AtCap::kDeliver)) {
    return Error(ErrorCode::kRejected,
                 "broadcast: clocks=matrix needs order=causal or order=fifo, and no "
                 "at_cap=deliver: a process has to deliver each sender's messages without gaps");
  }
  return settings;
}

}  // namespace causalcheck
