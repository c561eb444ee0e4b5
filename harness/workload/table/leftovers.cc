#include "harness/workload/table/leftovers.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {

bool reaches_other_runs(const TableOffer& offer) {
  const StoreAccess prefixed{.offer = offer};
  return offer.contract.capacity ||
         std::ranges::any_of(methods_in(offer), [&prefixed](const Invocation& method) {
           return prefixed.obstacle_to(method) != nullptr;
         });
}

bool may_show_writes_late(const TableOffer& offer) {
  const Datum& level = offer.json["contract"]["consistency"];
  return level != "linearizable" &&
         (offer.connects || !level.is_null() || offer.contract.lag_ms > 0);
}

void Leftovers::note_call(const Invocation& sent, const TableOffer& offer,
                          const std::string& prefix) {
  const ApiVerbRow& row = row_of(sent.verb);
  if (sent.verb == ApiVerb::kBegin) transaction_ = Datum::of_number(sent.handle);
  if (ends_transaction(sent.verb)) transaction_ = {};
  if (sent.verb == ApiVerb::kDequeue && offer.has_acks)
    messages_.insert(Datum::of_number(sent.handle));
  has_hidden_state_ =
      has_hidden_state_ || (sent.verb == ApiVerb::kWait && offer.moves_clock) ||
      (sent.verb == ApiVerb::kOperation && !offer.operations[sent.way].lists("key"));
  if (!row.writes) return;
  has_queue_ = has_queue_ || row.reach == ApiReach::kQueue;
  const Datum space = sent.on.is_text() ? sent.on : Datum();
  spaces_.insert(space);
  static_cast<void>(with_all_keys(sent, offer, [&](const Datum& key) {
    if (key.text().starts_with(prefix)) keys_.emplace(space, key);
    return key;
  }));
}

bool Leftovers::may_outlast_removal(const StoreAccess& store) const {
  if (has_hidden_state_ || !messages_.empty()) return true;
  if (is_empty() || !reaches_other_runs(store.offer)) return false;
  const bool can_remove = keys_.empty() || store.removal_of("") || store.call_of(ApiVerb::kClear);
  return !can_remove || has_open_write_ || may_show_writes_late(store.offer) ||
         store.offer.contract.needs_sync;
}

Result<void> Leftovers::remove(const StoreAccess& store, const SendCalls& send) {
  const Leftovers noted = std::exchange(*this, {});
  std::vector<Invocation> calls;
  const auto add_in = [&calls](const Datum& place, std::optional<Invocation> call) {
    if (call) calls.emplace_back(*std::move(call)).on = place;
  };
  if (!noted.transaction_.is_null()) add_in(noted.transaction_, Invocation{ApiVerb::kRollback});
  for (const auto& [space, key] : noted.keys_) add_in(space, store.removal_of(key));
  if (store.is_owned) {
    for (const Datum& message : noted.messages_) add_in(message, Invocation{ApiVerb::kAck});
    for (const Datum& space : noted.spaces_) {
      if (!store.removal_of("")) add_in(space, store.call_of(ApiVerb::kClear));
      if (noted.has_queue_) add_in(space, Invocation{ApiVerb::kDrain});
    }
  }
  const Result<std::vector<ApiCall>> made = send_all(calls, send);
  return made.has_error() ? Result<void>(made.error()) : Result<void>();
}

}  // namespace causalcheck
