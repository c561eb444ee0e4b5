// A map with one copy of each key: races, expiry and eviction.
#include <algorithm>
#include <cmath>
#include <compare>
#include <tuple>

#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

struct StoredValue {
  Datum value{};
  std::int64_t expires = 0;     // 0: never
  bool is_only_listed = false;  // it has expired, and was then deleted or its timer fired
  bool may_be_evicted = false;
  std::weak_ordering operator<=>(const StoredValue&) const = default;
};

struct MapWorld {
  std::map<Datum, StoredValue> stored{};
  std::map<Position, PlainMap> seen{};  // what each unfinished call has read, by its start
  std::int64_t now = 0;

  /// Keys and their old values, with the first end of a call that replaced them.
  std::set<std::tuple<Datum, StoredValue, Position>> replaced{};
  std::set<std::tuple<ClientId, Datum, StoredValue, Position>>
      passed{};  // the client has seen a later one
  std::weak_ordering operator<=>(const MapWorld&) const = default;
};

class MapJudge {
 public:
  MapJudge(const TableCase& table, bool updates_keep_ttl)
      : table_(table), updates_keep_ttl_(updates_keep_ttl) {}

  bool is_legal() {
    MapWorld first;
    for (const Datum& key : keys_) first.stored[key] = {};

    for (const ApiCall& call : table_.calls) {
      if (call.reply.is_ok() || (was_made(call) && row_of(call.invocation.verb).writes))
        add_steps(call);
    }
    return has_order(steps_, first);
  }

 private:
  // A verb that is not atomic visits its keys one by one. Only steps have an order.
  void add_steps(const ApiCall& call) {
    const std::set<Datum> covered = keys_covered(call.invocation, keys_);
    const auto add = [&](const std::set<Datum>& keys) {
      steps_.push_back({&call, [this, &call, keys, all = covered.size()](MapWorld world) {
                          world.now = std::max(world.now,
                                               static_cast<std::int64_t>(call.reply.returned_ms));
                          return take(call, keys, all, std::move(world));
                        }});
      if (call.reply.is_ok()) return;
      // An unanswered write may be sent again. Updates are bounded, to keep the search finite.
      steps_.back().repeats =
          !is_among(call.invocation.verb, {ApiVerb::kIncrement, ApiVerb::kAppend});
      if (!steps_.back().repeats) steps_.push_back(steps_.back());
    };
    if (covered.empty() || table_.is_atomic(call.invocation.verb)) return add(covered);
    for (const Datum& key : covered) add({key});
  }

  [[nodiscard]] std::vector<MapWorld> take(const ApiCall& call, const std::set<Datum>& keys,
                                           std::size_t covered, MapWorld from) const {
    if (call.invocation.verb == ApiVerb::kWait && !call.invocation.arguments.at(1).is_true()) {
      for (auto& [key, one] : from.stored) one.is_only_listed |= has_expired(one, from.now);
    }
    const Datum& next_step = call.invocation.arguments.at(0).at(from.seen[call.start].size());
    if (call.reply.is_ok() && keys.size() < covered && next_step.is_object() &&
        !keys.contains(next_step["key"]))
      return {};
    std::vector<MapWorld> worlds;
    worlds.push_back(std::move(from));
    for (const Datum& key : keys) {
      for (const MapWorld& world : std::exchange(worlds, {})) {
        for (const StoredValue& found : findable(call, key, world)) {
          if (tells_time_to_live(call, found)) visit(call, key, found, worlds.emplace_back(world));
        }
      }
    }
    for (MapWorld& world : std::exchange(worlds, {})) {
      if (const PlainMap& seen = world.seen[call.start];
          seen.size() == covered || !call.reply.is_ok()) {
        if (call.reply.is_ok() && call.invocation.verb != ApiVerb::kTimeToLive &&
            !has_result(call, effect_of(call.invocation, seen).result, table_.contract))
          continue;
        world.seen.erase(call.start);
      }
      worlds.push_back(std::move(world));
    }
    return worlds;
  }

  static bool has_expired(const StoredValue& one, std::int64_t now) {
    return one.expires != 0 && one.expires < now;
  }

  static bool tells_time_to_live(const ApiCall& call, const StoredValue& found) {
    if (call.invocation.verb != ApiVerb::kTimeToLive) return true;
    if (found.expires == 0) return call.reply.result.number() <= 0;
    const double left = static_cast<double>(found.expires) - call.reply.called_ms;
    return std::abs(call.reply.result.number() - left) <= 1000;
  }

  [[nodiscard]] std::set<StoredValue> findable(const ApiCall& call, const Datum& key,
                                               const MapWorld& world) const {
    const ApiVerb verb = call.invocation.verb;
    std::set<StoredValue> all;
    const auto add = [&](const StoredValue& one) {
      const bool is_expired = has_expired(one, world.now);
      const bool lingers =
          !table_.lists("exact_expiry", verb) && (is_listing(verb) || !one.is_only_listed);
      if (!is_expired || lingers) all.insert(one);
      if (is_expired || one.may_be_evicted) all.emplace();
    };
    add(world.stored.at(key));
    for (const auto& [of, earlier, until] : world.replaced) {
      if (of == key && call.start < until && !table_.is_atomic(verb) &&
          !world.passed.contains({call.client, key, earlier, until}))
        add(earlier);
    }
    return all;
  }

  void visit(const ApiCall& call, const Datum& key, const StoredValue& found,
             MapWorld& world) const {
    StoredValue& current = world.stored.at(key);

    world.seen[call.start][key] = found.value;
    for (const auto& [of, earlier, until] : world.replaced) {
      if (of == key && found == current && call.reply.is_ok())
        world.passed.emplace(call.client, key, earlier, until);
    }
    const bool removes_expired = call.invocation.verb == ApiVerb::kClear || !found.value.is_null();
    if (!row_of(call.invocation.verb).writes) return;
    PlainMap view{{key, found.value}};
    for (const Datum& other : keys_) view.try_emplace(other);
    const PlainMap writes = effect_of(call.invocation, view).writes;
    if (!writes.contains(key)) return;
    for (const auto& [of, earlier, until] : std::exchange(world.replaced, {})) {
      world.replaced.emplace(of, earlier, of == key ? std::min(until, call.end) : until);
    }
    if (call.reply.is_ok() && table_.overlaps_any(call))
      world.replaced.emplace(key, current, call.end);
    if (!writes.at(key).is_null()) {
      current = {writes.at(key), expiry_after(call, found, world.now)};
      mark_evictable(world);
    } else if (has_expired(current, world.now) && !removes_expired) {
      current.is_only_listed = true;
    } else {
      current = {};
    }
  }

  [[nodiscard]] std::int64_t expiry_after(const ApiCall& call, const StoredValue& found,
                                          std::int64_t now) const {
    using enum ApiVerb;
    const Invocation& made = call.invocation;
    if (is_among(made.verb, {kIncrement, kAppend}) && updates_keep_ttl_ && !found.value.is_null())
      return found.expires;
    const Datum& ttl = is_among(made.verb, {kPutExpiring, kExpire}) ? made.arguments.items().back()
                                                                    : table_.contract["ttl_ms"];
    return ttl.is_null() ? 0 : now + static_cast<std::int64_t>(ttl.number());
  }

  void mark_evictable(MapWorld& world) const {
    const Datum& capacity = table_.contract["capacity"];
    double size = 0;
    for (const auto& [key, one] : world.stored) size += one.value.is_null() ? 0 : 1;
    if (table_.contract["evicts"].is_true() || (capacity.is_number() && size > capacity.number())) {
      for (auto& [key, one] : world.stored) one.may_be_evicted = !one.value.is_null();
    }
  }

  const TableCase& table_;
  const bool updates_keep_ttl_;
  const std::set<Datum> keys_ = table_.keys();
  std::vector<AtomicStep<MapWorld>> steps_{};
};

/// Runs calls that do not overlap on a cache in which the verbs in `refreshing` make a key the
/// newest.
bool follows_policy(const TableCase& table, const std::set<ApiVerb>& refreshing) {
  PlainMap map;
  for (const Datum& key : table.keys()) map[key] = {};
  std::vector<Datum> oldest_first;
  for (const ApiCall& call : table.calls) {
    if (!was_made(call)) continue;
    const PlainEffect effect = effect_of(call.invocation, map);
    if (!has_result(call, effect.result, table.contract)) return false;
    const Datum& first = call.invocation.arguments.at(0);
    if (refreshing.contains(call.invocation.verb) && std::erase(oldest_first, first) != 0)
      oldest_first.push_back(first);
    for (const auto& [key, value] : effect.writes) {
      if (std::exchange(map[key], value).is_null()) oldest_first.push_back(key);
      if (value.is_null()) std::erase(oldest_first, key);
    }
    if (static_cast<double>(oldest_first.size()) > table.contract["capacity"].number()) {
      map[oldest_first.front()] = {};
      oldest_first.erase(oldest_first.begin());
    }
  }
  return true;
}

}  // namespace

bool is_legal_map(const TableCase& table) {
  const Datum& keeps = table.contract["updates_keep_ttl"];
  return MapJudge(table, keeps.is_true()).is_legal() ||
         (keeps.is_null() && table.has(ApiVerb::kPutExpiring) && MapJudge(table, true).is_legal());
}

bool is_legal_eviction(const TableCase& table) {
  using enum ApiVerb;
  if (table.contract["eviction"] == "fifo")
    return follows_policy(table, {}) || follows_policy(table, {kPut});
  std::set<std::set<ApiVerb>> choices{std::set{kPut, kGet}};
  for (const ApiCall& call : table.calls) {
    if (row_of(call.invocation.verb).reach != ApiReach::kKey) continue;
    for (std::set<ApiVerb> verbs : std::vector(choices.begin(), choices.end())) {
      verbs.insert(call.invocation.verb);
      choices.insert(verbs);
    }
  }
  return std::ranges::any_of(choices,
                             [&](const auto& verbs) { return follows_policy(table, verbs); });
}

}  // namespace causalcheck::reference
