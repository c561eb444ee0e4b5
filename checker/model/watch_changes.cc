#include "checker/model/watch_changes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/model/map_ranges.h"

namespace causalcheck::model {
namespace {

using KeyWrites = std::vector<std::pair<Datum, Datum>>;

/// Whether a call of one key has written, by its result. Without an answer it may have.
bool may_have_written(const ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  if (!call.reply.is_ok()) return true;
  if (verb == ApiVerb::kGetOrPut) return call.reply.result == call.invocation.arguments.at(1);
  return (verb != ApiVerb::kPutIf && verb != ApiVerb::kPutIfAbsent) || call.reply.result.is_true();
}

/// The keys and values that `call` writes, in order. `keys` are those that a range may contain.
KeyWrites writes_of_call(const ApiCall& call, const std::set<Datum>& keys, const Datum& absent) {
  const ApiVerbRow& row = row_of(call.invocation.verb);
  const Datum& first = call.invocation.arguments.at(0);
  KeyWrites writes;
  if (row.reach == ApiReach::kKey) {
    const Datum& value = row.takes_only_key() ? absent : call.invocation.arguments.at(1);
    if (may_have_written(call)) writes.emplace_back(first, value);
  } else if (row.reach == ApiReach::kStore) {
    const KeyRange range =
        row.takes(ApiArgument::kPrefix) ? KeyRange{{}, first.text()} : KeyRange{first};
    for (const Datum& key : keys) {
      if (range.contains(key)) writes.emplace_back(key, absent);
    }
  } else {
    for (const Datum& item : first.items()) {
      if (row.takes(ApiArgument::kKeys)) writes.emplace_back(item, absent);
      if (row.takes(ApiArgument::kPairs)) writes.emplace_back(item.at(0), item.at(1));
      if (item["op"] == "put") writes.emplace_back(item["key"], item["value"]);
      if (item["op"] == "delete") writes.emplace_back(item["key"], absent);
    }
  }
  return writes;
}

// A store need not announce a write of the value that a key already has.
bool is_real_change(const KeyChange& change, const std::vector<KeyChange>& all) {
  if (change.is_replaced || change.end == kNever) return false;
  Position other_value_from = 0;
  for (const KeyChange& other : all) {
    if (other.end < change.start && !other.is_replaced && other.value != change.value) {
      other_value_from = std::max(other_value_from, other.start);
    }
  }
  return std::ranges::none_of(all, [&](const KeyChange& same) {
    return &same != &change && same.value == change.value && same.start < change.end &&
           same.end >= other_value_from;
  });
}

bool has_append_step(const Invocation& call) {
  return std::ranges::any_of(call.arguments.at(0).items(),
                             [](const Datum& step) { return step["op"] == "append"; });
}

}  // namespace

Datum absent_value(const Contract& contract) {
  return contract.stores_null ? Datum::of_object({{"$", "undefined"}}) : Datum();
}

bool has_known_changes(ApiVerb verb) {
  return verb != ApiVerb::kIncrement && verb != ApiVerb::kAppend && verb != ApiVerb::kPutExpiring &&
         verb != ApiVerb::kExpire && verb != ApiVerb::kOperation &&
         !row_of(verb).is_of_queue_or_log();
}

std::optional<KeyChanges> changes_in(const History& history, const Contract& contract) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const Datum absent = absent_value(contract);
  std::vector<std::size_t> writers;
  std::set<Datum> keys;
  std::set<std::uint32_t> clients;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Invocation& call = calls[i].invocation;
    if (!row_of(call.verb).writes || !(calls[i].reply.is_ok() || calls[i].reply.is_unknown())) {
      continue;
    }
    if (!has_known_changes(call.verb) || has_append_step(call) || !call.on.is_null()) return {};
    writers.push_back(i);
    clients.insert(calls[i].client);
    for (const auto& [key, value] : writes_of_call(calls[i], {}, absent)) keys.insert(key);
  }
  KeyChanges changes;
  for (const Datum& key : keys) {
    changes[key].push_back({key, absent});
    if (contract.evicts || contract.capacity || contract.ttl_ms > 0) {
      changes[key].push_back({.key = key, .value = absent, .end = kNever});
    }
  }
  // Replicas may order the writes of several clients otherwise than real time does.
  const bool has_real_time = contract.sees_latest() || clients.size() == 1;
  for (const std::size_t i : writers) {
    const Position end = calls[i].reply.is_ok() && has_real_time ? calls[i].end : kNever;
    for (auto& [key, value] : writes_of_call(calls[i], keys, absent)) {
      std::vector<KeyChange>& own = changes[key];
      if (own.back().call == i) own.back().is_replaced = true;
      own.push_back({key, std::move(value), i, calls[i].start, end});
    }
  }
  for (auto& [key, own] : changes) {
    for (KeyChange& one : own) one.is_real = one.call != 0 && is_real_change(one, own);
  }
  return changes;
}

}  // namespace causalcheck::model
