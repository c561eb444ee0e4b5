#include "harness/workload/table/leftovers.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

constexpr int kTriesOfARemoval = 6;

/// Removes `keys`, each with its namespace. A busy store may refuse a call, and take it the next
/// time. Returns the keys that it has refused every time. Errors: of `send`.
Result<std::vector<std::pair<Datum, Datum>>> remove_each(std::vector<std::pair<Datum, Datum>> keys,
                                                         const StoreAccess& store,
                                                         const SendCalls& send,
                                                         std::uint32_t client) {
  for (int tries = 0; tries < kTriesOfARemoval && !keys.empty(); ++tries) {
    std::vector<Invocation> calls;
    for (const auto& [space, key] : keys) {
      std::optional<Invocation> call = store.removal_of(key);
      if (!call) return std::vector<std::pair<Datum, Datum>>();
      calls.emplace_back(*std::move(call)).on = space;
    }
    const Result<std::vector<ApiCall>> made = send_all(calls, send, client);
    if (made.has_error()) return made.error();
    std::vector<std::pair<Datum, Datum>> refused;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if ((*made)[i].reply.status >= ApiReply::Status::kRejected) refused.push_back(keys[i]);
    }
    // The store takes no such keys.
    if (tries > 1 && refused.size() == keys.size()) break;
    keys = std::move(refused);
  }
  return keys;
}

/// Errors: one of `keys` has a value, or those of `send`.
Result<void> expect_no_values(const std::vector<std::pair<Datum, Datum>>& keys,
                              const StoreAccess& store, const SendCalls& send) {
  std::vector<Invocation> reads;
  for (const auto& [space, key] : keys) {
    if (auto call = store.call_of(ApiVerb::kGet, {key})) reads.emplace_back(*call).on = space;
  }
  const Result<std::vector<ApiCall>> made = send_all(reads, send);
  if (made.has_error()) return made.error();
  for (const ApiCall& read : *made) {
    if (!read.reply.is_ok() || read.reply.result.is_null() || read.reply.result["$"] == "undefined")
      continue;
    return Error(ErrorCode::kRejected,
                 "the store refuses to delete " + brief_text(read.invocation.arguments.at(0)));
  }
  return {};
}

}  // namespace

bool reaches_other_runs(const TableOffer& offer) {
  const StoreAccess prefixed{.offer = offer};
  return offer.contract.capacity ||
         std::ranges::any_of(methods_in(offer), [&prefixed](const Invocation& method) {
           return row_of(method.verb).is_on_log() ? prefixed.offer.contract.has_single_topic
                                                  : prefixed.obstacle_to(method) != nullptr;
         });
}

bool may_show_writes_late(const TableOffer& offer) {
  const Datum& level = offer.json["contract"]["consistency"];
  return level != "linearizable" &&
         (offer.connects || !level.is_null() || offer.contract.lag_ms > 0);
}

void Leftovers::note_call(const ApiCall& call, const TableOffer& offer, const std::string& prefix) {
  const Invocation& sent = call.invocation;
  const ApiVerbRow& row = row_of(sent.verb);
  if (sent.verb == ApiVerb::kBegin) transaction_ = Datum::of_number(sent.handle);
  if (ends_transaction(sent.verb)) transaction_ = {};
  if (sent.verb == ApiVerb::kDequeue && offer.has_acks)
    messages_.insert(Datum::of_number(sent.handle));
  has_hidden_state_ =
      has_hidden_state_ || (sent.verb == ApiVerb::kWait && offer.moves_clock) ||
      (row.is_on_log() && row.writes && offer.contract.has_single_topic) ||
      (sent.verb == ApiVerb::kOperation && !offer.operations[sent.way].lists("key"));
  if (!row.writes) return;
  has_queue_ = has_queue_ || row.reach == ApiReach::kQueue;
  const Datum space = sent.on.is_text() ? sent.on : Datum();
  spaces_.insert(space);
  // A write that is still on its way could arrive after the delete of another connection.
  const std::uint32_t client = offer.connects && may_show_writes_late(offer) ? call.client : 0;
  static_cast<void>(with_all_keys(sent, offer, [&](const Datum& key) {
    if (key.text().starts_with(prefix)) keys_[client].emplace(space, key);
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
  if (const auto ended = send_all(std::exchange(calls, {}), send); !ended) return ended.error();
  std::vector<std::pair<Datum, Datum>> all_refused;
  for (const auto& [client, keys] : noted.keys_) {
    const auto refused = remove_each({keys.begin(), keys.end()}, store, send, client);
    if (refused.has_error()) return refused.error();
    all_refused.insert(all_refused.end(), refused->begin(), refused->end());
    const std::optional<Invocation> sync = store.call_of(ApiVerb::kSync);
    if (!sync || store.is_owned) continue;
    if (const auto synced = send_all({*sync}, send, client); !synced) return synced.error();
  }
  if (!store.is_owned) return expect_no_values(all_refused, store, send);
  for (const Datum& message : noted.messages_) add_in(message, Invocation{ApiVerb::kAck});
  for (const Datum& space : noted.spaces_) {
    if (!store.removal_of("")) add_in(space, store.call_of(ApiVerb::kClear));
    if (noted.has_queue_) add_in(space, Invocation{ApiVerb::kDrain});
  }
  const Result<std::vector<ApiCall>> made = send_all(calls, send);
  return made.has_error() ? Result<void>(made.error()) : Result<void>();
}

}  // namespace causalcheck
