#include "harness/run/record/listed_names.h"

#include <algorithm>
#include <map>
#include <set>

namespace causalcheck {
namespace {

bool was_acknowledged_before(const Operation& write, Position position) {
  return write.outcome == Outcome::kOk && write.end < position;
}

/// The writes that happened before `later`, by the operations on its key.
std::set<MessageId> writes_before(const Operation& later,
                                  const std::vector<const Operation*>& key) {
  std::map<ClientId, Position> known_until{{later.client, later.start}};
  std::set<MessageId> known;
  for (std::size_t count = SIZE_MAX; std::exchange(count, known.size()) != known.size();) {
    for (auto o = key.rbegin(); o != key.rend(); ++o) {
      const bool is_own = was_acknowledged_before(**o, known_until[(*o)->client]);
      if (is_own) known.insert((*o)->message);
      if (!(*o)->is_write() || !known.contains((*o)->message)) continue;
      known_until[(*o)->client] = std::max(known_until[(*o)->client], (*o)->start);
    }
  }
  return known;
}

}  // namespace

NamedKey what_name_shows(const Operation& listing, const History& history,
                         const std::vector<std::pair<OperationIndex, CallVariant>>& variants) {
  const bool by_real_time = is_claimed(history.declared, Guarantee::kRealTime);
  const bool by_own_writes = is_claimed(history.declared, Guarantee::kReadYourWrites);
  std::vector<const Operation*> key;
  std::vector<const Operation*> puts;
  const Operation* deletion = nullptr;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.topic != listing.topic) continue;
    key.push_back(&o);
    if (!o.is_write()) continue;
    // Many stores list an expired key until they purge it.
    const bool expires = std::ranges::any_of(variants, [i](const auto& variant) {
      return variant.first == i && variant.second.via != Via::kPlain;
    });
    if (!o.is_delete || expires) {
      puts.push_back(&o);
    } else if (was_acknowledged_before(o, listing.start) &&
               (by_real_time || (by_own_writes && o.client == listing.client))) {
      deletion = &o;
    }
  }
  if (puts.empty()) return {false, nullptr};
  if (deletion == nullptr) return {};
  const std::set<MessageId> known =
      by_real_time ? std::set<MessageId>() : writes_before(*deletion, key);
  const Operation* latest = nullptr;
  for (const Operation* put : puts) {
    if (put->end != kNever && put->outcome == Outcome::kFail) continue;
    if (!was_acknowledged_before(*put, deletion->start)) return {};
    if (!by_real_time && !known.contains(put->message)) return {};
    if (!put->is_delete) latest = put;
  }
  return {latest == nullptr, latest};
}

}  // namespace causalcheck
