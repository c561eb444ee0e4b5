#include "adapters/protocols/bolt_on/bolt_on_store.h"

#include <algorithm>
#include <utility>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {

BoltOnStore::BoltOnStore(const BoltOnSettings& settings, BoltOnRules* rules)
    : SiteStore(settings.sites),
      settings_(settings),
      rules_(rules == nullptr ? own_rules_ : *rules),
      places_(settings.sites.sites) {}

BoltOnStore::Key& BoltOnStore::key_of(SiteId site, KeyId key) {
  std::vector<Key>& keys = places_[site].keys;
  if (keys.size() <= key) keys.resize(key + std::size_t{1});
  return keys[key];
}

std::optional<WriteId> BoltOnStore::shown(SiteId site, KeyId key) const {
  const std::vector<Key>& keys = places_[site].keys;
  return key < keys.size() ? keys[key].shown : std::nullopt;
}

bool BoltOnStore::is_at_least(const std::optional<WriteId>& there, WriteId wanted) const {
  return there && !writes().is_newer(wanted, *there);
}

// Waits until the site answers, and its shim knows what the client has seen.
Result<void> BoltOnStore::meet(SiteClient& client, Runtime& runtime, Time deadline,
                               ErrorCode late) {
  Backoff backoff;
  while (true) {
    const Result<void> reached = reach(client, runtime, deadline, late);
    if (reached.has_error() || client.life == life(client.site)) return reached;
    const std::vector<Dependency>& past = client.context.past();
    if (std::all_of(past.begin(), past.end(), [&](const Dependency& one) {
          return is_at_least(shown(client.site, one.key), one.write);
        })) {
      client.life = life(client.site);
      return {};
    }
    if (!backoff.sleep(runtime, deadline)) {
      return Error(late, "after its crash the shim has not caught up with this client");
    }
  }
}

Result<WriteId> BoltOnStore::put(SiteClient& client, KeyId key, const Message& message,
                                 Runtime& runtime, Time deadline) {
  const Result<void> met = meet(client, runtime, deadline, ErrorCode::kUnavailable);
  if (met.has_error()) return met.error();
  SiteWrite write;
  write.key = key;
  std::uint32_t& clock = places_[client.site].clock;
  clock = std::max(clock, client.context.clock()) + 1;
  write.stamp = {clock, client.site};
  write.is_delete = message.is_delete;
  write.payload = message.payload;
  write.past = client.context.past();
  write.near = client.context.near();
  if (write.past.size() > 1 && !rules_.depends_on_all(runtime)) {
    write.past = {{writes()[write.near.back()].key, write.near.back()}};
  }
  const WriteId id = take_write(client.site, std::move(write), runtime);
  Key& there = key_of(client.site, key);
  if (there.stored) holds_.release(client.site, *there.stored, std::nullopt, runtime.now());
  there.stored = there.shown = id;
  if (!places_[client.site].behind.empty()) look_soon(client.site, runtime.now());
  runtime.yield();
  const Result<void> heard = answered(client, client.life, runtime, deadline);
  if (heard.has_error()) return heard.error();
  client.context.add_own(writes(), id);
  return id;
}

Result<FoundWrites> BoltOnStore::get(SiteClient& client, std::span<const KeyId> keys,
                                     Runtime& runtime, Time deadline) {
  const Result<void> met = meet(client, runtime, deadline, ErrorCode::kDeadline);
  if (met.has_error()) return met.error();
  FoundWrites found;
  for (const KeyId key : keys) found.push_back(shown(client.site, key));
  runtime.yield();
  for (const std::optional<WriteId>& id : found) {
    if (id) client.context.add_read(writes(), *id);
  }
  return found;
}

void BoltOnStore::arrive(SiteId site, WriteId write, Time at, Runtime& runtime) {
  pass_time(site, at, runtime);
  Place& place = places_[site];
  place.clock = std::max(place.clock, writes()[write].stamp.clock);
  const KeyId key = writes()[write].key;
  Key& there = key_of(site, key);
  if (is_at_least(there.stored, write)) return;
  if (there.stored == there.shown) place.behind.push_back(key);
  if (there.stored) holds_.release(site, *there.stored, std::nullopt, at);
  there.stored = place.last = write;
  look_soon(site, at);
}

// What came to the store, or into the cut, may let something in.
void BoltOnStore::look_soon(SiteId site, Time now) {
  const Time every = settings_.look;
  const Time next = every == Time{} ? now : (now / every + 1) * every;
  places_[site].looks_at = std::min(places_[site].looks_at, next);
}

void BoltOnStore::pass_time(SiteId site, Time now, Runtime& runtime) {
  if (places_[site].looks_at > now) return;
  Place& place = places_[site];
  const Time at = std::exchange(place.looks_at, Time::max());
  std::erase_if(place.behind, [&](KeyId key) {
    const Key& there = place.keys[key];
    return there.stored == there.shown || enter(site, key, at, runtime);
  });
}

// Takes the stored value of `key` into the cut, with what the cut lacks of all it depends on: all
// at once, or nothing.
bool BoltOnStore::enter(SiteId site, KeyId key, Time at, Runtime& runtime) {
  std::vector<Key>& keys = places_[site].keys;
  is_entering_.assign(keys.size(), false);
  entering_.assign(1, *keys[key].stored);
  is_entering_[key] = true;
  for (std::size_t i = 0; i < entering_.size(); ++i) {
    for (const Dependency& one : writes()[entering_[i]].past) {
      if (is_at_least(shown(site, one.key), one.write)) continue;
      const auto stored = one.key < keys.size() ? keys[one.key].stored : std::nullopt;
      if (!is_at_least(stored, one.write)) {
        if (!rules_.closes_cut(runtime)) continue;
        holds_.hold(site, *keys[key].stored, one.write, shown(site, one.key), at);
        return false;
      } else if (!is_entering_[one.key]) {
        is_entering_[one.key] = true;
        entering_.push_back(*stored);
      }
    }
  }
  for (const WriteId one : entering_) {
    keys[writes()[one].key].shown = one;
    holds_.release(site, one, places_[site].last, at);
  }
  return true;
}

void BoltOnStore::forget_memory(SiteId site) {
  Place& place = places_[site];
  place.behind.clear();
  for (KeyId key = 0; key < place.keys.size(); ++key) {
    place.keys[key].shown.reset();
    if (place.keys[key].stored) place.behind.push_back(key);
  }
  place.looks_at = now();
}

KeptAtSites BoltOnStore::kept(Time) const {
  KeptAtSites kept;
  const auto add = [&](WriteId id) {
    kept.numbers += kNumbersOfStamp + kNumbersOfDependency * writes()[id].past.size();
  };
  for (const Place& place : places_) {
    for (const Key& key : place.keys) {
      if (key.stored) add(*key.stored);
      if (!key.shown || key.shown == key.stored) continue;
      add(*key.shown);
      ++kept.old_values;
    }
  }
  return kept;
}

}  // namespace causalcheck
