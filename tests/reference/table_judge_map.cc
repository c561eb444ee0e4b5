// A map with one copy of each key: races, expiry and eviction.
#include <algorithm>
#include <cmath>
#include <compare>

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
  Position race = 0;
  std::set<std::pair<Datum, StoredValue>> replaced{};  // during that race
  std::weak_ordering operator<=>(const MapWorld&) const = default;
};

class MapJudge {
 public:
  MapJudge(const TableCase& table, bool updates_keep_ttl)
      : table_(table), updates_keep_ttl_(updates_keep_ttl) {}

  bool is_legal() {
    MapWorld first;
    for (const Datum& key : keys_) first.stored[key] = {};
    Position race = 0;
    Position busy_until = 0;
    for (const ApiCall& call : table_.calls) {
      if (call.start > busy_until) race = call.start;
      busy_until = std::max(busy_until, call.end);
      if (call.reply.is_ok() || (was_made(call) && row_of(call.invocation.verb).writes))
        add_steps(call, race);
    }
    return has_order(steps_, first);
  }

 private:
  [[nodiscard]] bool is_atomic(ApiVerb verb) const {
    using enum ApiVerb;
    return table_.lists("atomic", verb) ||
           (table_.contract["atomic"].is_null() &&
            is_among(verb, {kPutIf, kPutIfAbsent, kIncrement, kAppend}));
  }

  // A verb that is not atomic visits its keys one by one, in any order.
  void add_steps(const ApiCall& call, Position race) {
    const std::set<Datum> covered = keys_covered(call.invocation, keys_);
    const auto add = [&](const std::set<Datum>& keys) {
      steps_.push_back({&call, [this, &call, race, keys, all = covered.size()](MapWorld world) {
                          if (world.race < race) {
                            world.race = race;
                            world.replaced.clear();
                          }
                          return take(call, keys, all, std::move(world));
                        }});
    };
    if (covered.empty() || is_atomic(call.invocation.verb)) return add(covered);
    for (const Datum& key : covered) add({key});
  }

  [[nodiscard]] std::vector<MapWorld> take(const ApiCall& call, const std::set<Datum>& keys,
                                           std::size_t covered, MapWorld from) const {
    if (call.invocation.verb == ApiVerb::kWait && !call.invocation.arguments.at(1).is_true()) {
      for (auto& [key, one] : from.stored)
        one.is_only_listed |= has_expired(one, call.reply.returned_ms);
    }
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
      if (const PlainMap& seen = world.seen[call.start]; seen.size() == covered) {
        if (call.reply.is_ok() && call.invocation.verb != ApiVerb::kTimeToLive &&
            !has_result(call, effect_of(call.invocation, seen).result, table_.contract))
          continue;
        world.seen.erase(call.start);
      }
      worlds.push_back(std::move(world));
    }
    return worlds;
  }

  static bool has_expired(const StoredValue& one, double now) {
    return one.expires != 0 && static_cast<double>(one.expires) < now;
  }

  static bool tells_time_to_live(const ApiCall& call, const StoredValue& found) {
    if (call.invocation.verb != ApiVerb::kTimeToLive || found.expires == 0) return true;
    const double left = static_cast<double>(found.expires) - call.reply.called_ms;
    return std::abs(call.reply.result.number() - left) <= 1000;
  }

  [[nodiscard]] std::set<StoredValue> findable(const ApiCall& call, const Datum& key,
                                               const MapWorld& world) const {
    const ApiVerb verb = call.invocation.verb;
    const StoredValue& current = world.stored.at(key);
    const bool is_expired = has_expired(current, call.reply.called_ms);
    const bool lingers =
        !table_.lists("exact_expiry", verb) && (is_listing(verb) || !current.is_only_listed);
    std::set<StoredValue> all;
    if (!is_expired || lingers) all.insert(current);
    if (is_expired || current.may_be_evicted) all.emplace();
    for (const auto& [of, earlier] : world.replaced) {
      if (of == key && !is_atomic(verb)) all.insert(earlier);
    }
    return all;
  }

  void visit(const ApiCall& call, const Datum& key, const StoredValue& found,
             MapWorld& world) const {
    StoredValue& current = world.stored.at(key);
    if (current.may_be_evicted && found.value.is_null()) current = {};
    world.seen[call.start][key] = found.value;
    if (!row_of(call.invocation.verb).writes) return;
    PlainMap view{{key, found.value}};
    for (const Datum& other : keys_) view.try_emplace(other);
    const PlainMap writes = effect_of(call.invocation, view).writes;
    if (!writes.contains(key)) return;
    if (!table_.is_linearizable()) world.replaced.emplace(key, current);
    if (!writes.at(key).is_null()) {
      current = {writes.at(key), expiry_after(call, found)};
      mark_evictable(world);
    } else if (has_expired(current, call.reply.called_ms)) {
      current.is_only_listed = true;
    } else {
      current = {};
    }
  }

  [[nodiscard]] std::int64_t expiry_after(const ApiCall& call, const StoredValue& found) const {
    using enum ApiVerb;
    const Invocation& made = call.invocation;
    if (is_among(made.verb, {kIncrement, kAppend}) && updates_keep_ttl_ && !found.value.is_null())
      return found.expires;
    const Datum& ttl = is_among(made.verb, {kPutExpiring, kExpire}) ? made.arguments.items().back()
                                                                    : table_.contract["ttl_ms"];
    return ttl.is_null() ? 0 : static_cast<std::int64_t>(call.reply.called_ms + ttl.number());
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
