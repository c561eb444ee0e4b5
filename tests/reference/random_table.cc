#include "tests/reference/random_table.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <utility>

namespace causalcheck::reference {
namespace {

/// Calls take effect one after the other. Their intervals are widened afterwards, so that they
/// overlap.
class SimulatedTable {
 public:
  SimulatedTable(const TableShape& shape, Chance& chance) : shape_(shape), chance_(chance) {
    keys_.resize(shape.kind == TableKind::kEviction ? 4
                 : shape.kind == TableKind::kCache  ? 3
                                                    : 1 + chance.below(3));
    for (const Datum& key : keys_) map_[key] = {};
  }

 protected:
  using enum ApiVerb;

  static Datum number(std::size_t n) { return Datum::of_number(static_cast<double>(n)); }
  void declare(const char* field, const std::vector<Datum>& choices) {
    table_.contract = table_.contract.with(field, chance_.pick(choices));
  }
  bool misbehaves(std::size_t percent = 20) { return shape_.is_faulty && chance_.percent(percent); }
  Datum new_value() {
    ++values_;
    return table_.contract["values"] == "number" ? number(values_ * 100)
                                                 : Datum("v" + std::to_string(values_));
  }

  /// `verbs` and a few of `others`, so that a run repeats its verbs.
  std::vector<ApiVerb> menu(std::vector<ApiVerb> verbs, std::vector<ApiVerb> others) {
    if (shape_.has_ranges) {
      others.insert(others.end(), {kList, kScan, kScan, kCount, kSize, kKeys, kValues, kEntries,
                                   kKeysWith, kClear, kDeleteRange, kDeletePrefix});
    }
    for (int i = 0; i < 3; ++i) verbs.push_back(chance_.pick(others));
    return verbs;
  }

  Invocation draw(ApiVerb verb) {
    std::vector<Datum> arguments;
    const Datum key = chance_.pick(keys_);
    for (const char kind : row_of(verb).arguments) arguments.push_back(argument(kind, key));
    if (verb == kPutIf && chance_.percent(70)) arguments[2] = map_[key];
    if (verb == kKeysWith && !map_[key].is_null()) arguments[0] = map_[key];
    return {verb, {}, Datum::of_list(arguments)};
  }

  /// Records a call that returned, and overlaps no other.
  ApiCall& add_alone(Invocation call, Datum result = {}) {
    alone_.insert(table_.calls.size());
    return table_.calls.emplace_back(
        ApiCall{std::move(call), {ApiReply::Status::kOk, std::move(result), now_, now_}, client_});
  }

  /// Makes a call of a random client. Without an answer, `perform` runs now, later or never.
  void make(const Invocation& call, const std::function<Datum(const Invocation&)>& perform) {
    if (late_ && chance_.percent(40)) std::exchange(late_, {})();
    if (chance_.percent(60)) client_ = static_cast<ClientId>(chance_.below(clients_));
    ApiReply reply{ApiReply::Status::kOk, {}, now_, now_};
    if (shape_.loses_answers && row_of(call.verb).writes && unanswered_ < 2 &&
        chance_.percent(25)) {
      ++unanswered_;
      reply.status = ApiReply::Status::kFailed;
      late_ = [call, perform] { perform(call); };
      if (chance_.percent(50)) std::exchange(late_, {})();
    } else if (chance_.percent(3)) {
      reply.status = ApiReply::Status::kRejected;
      if (shape_.kind != TableKind::kWatch && misbehaves(50)) perform(call);
    } else {
      reply.result = perform(call);
    }
    table_.calls.push_back({call, reply, client_});
  }

  TableCase finish() {
    std::vector<ApiCall>& calls = table_.calls;
    Position busy_until = 0;
    std::array<Position, 3> ends{};
    for (std::size_t i = 0; i < calls.size(); ++i) {
      const bool widens = shape_.overlaps && !alone_.contains(i);
      std::size_t last = i;
      while (widens && last + 1 < calls.size() && !alone_.contains(last + 1) &&
             calls[last + 1].client != calls[i].client &&
             calls[last + 1].invocation.on != number(calls[i].invocation.handle) &&
             chance_.percent(30))
        ++last;
      calls[i].start = 100 * (i + 1) + i;
      while (widens && calls[i].invocation.on.is_null() &&
             calls[i].start > std::max(busy_until, ends[calls[i].client]) + 150 &&
             chance_.percent(30))
        calls[i].start -= 100;
      ends[calls[i].client] = calls[i].end = 100 * (last + 1) + 50 + i;
      if (!widens) busy_until = calls[i].end;
    }
    std::ranges::sort(calls, {}, &ApiCall::start);
    return table_;
  }

  const TableShape shape_;
  Chance& chance_;
  const Datum yes_ = Datum::of_boolean(true);
  const Datum no_ = Datum::of_boolean(false);
  const std::size_t clients_ = 2 + chance_.below(2);
  TableCase table_{};
  std::vector<Datum> keys_{"a", "b", "ab", "c"};
  PlainMap map_{};
  ClientId client_ = 0;
  double now_ = 0;

 private:
  Datum argument(char kind, const Datum& key) {
    switch (kind) {
      case 'k':
      case 'p':
        return key;
      case 'v':
      case 's':
        return new_value();
      case 'e':
        return chance_.percent(25) ? Datum() : new_value();
      case 'n':
        return number(1 + chance_.below(3));
      case 't':
        return number(chance_.percent(60) ? 10'000 : 30'000);
      case 'b':
      case 'r':
        return range(kind == 'r');
      default:
        return items(kind);
    }
  }

  Datum range(bool has_options) {
    Datum made = Datum::of_object({});
    for (const std::string bound : {"gt", "lt"}) {
      const Datum key = chance_.pick(keys_);
      if (chance_.percent(35)) made = made.with(chance_.percent(50) ? bound : bound + "e", key);
    }
    if (has_options && chance_.percent(40)) made = made.with("reverse", yes_);
    if (has_options && chance_.percent(40)) made = made.with("limit", number(1 + chance_.below(2)));
    return made;
  }

  // The reference does not model what shows between two steps on one key.
  Datum items(char kind) {
    const bool repeats =
        shape_.kind == TableKind::kMap && !shape_.overlaps && !shape_.loses_answers;
    const std::size_t first = chance_.below(keys_.size());
    std::vector<Datum> all;
    for (std::size_t i = 0; i < std::min<std::size_t>(2, repeats ? 2 : keys_.size()); ++i) {
      const Datum& key = keys_[(first + i) % keys_.size()];
      const char* op = kind == 'T' && chance_.percent(40) ? "get"
                       : chance_.percent(30)              ? "delete"
                                                          : "put";
      Datum step = Datum::of_object({{"key", key}, {"op", op}});
      if (step["op"] == "put") step = step.with("value", new_value());
      all.push_back(kind == 'K' ? key : kind == 'P' ? Datum::of_list({key, new_value()}) : step);
    }
    return Datum::of_list(all);
  }

  std::size_t values_ = 0;
  std::size_t unanswered_ = 0;
  std::set<std::size_t> alone_{};
  std::function<void()> late_{};
};

class SimulatedMap : SimulatedTable {
 public:
  using SimulatedTable::SimulatedTable;

  TableCase run() {
    const std::vector<ApiVerb> verbs = draw_contract();
    for (std::size_t left = (shape_.kind == TableKind::kEviction ? 12 : 6) + chance_.below(6);
         left > 0; --left) {
      const ApiVerb verb = chance_.pick(verbs);
      if (verb == kWait) {
        const Datum quietly = Datum::of_boolean(chance_.percent(40));
        ApiCall& call = add_alone({kWait, {}, Datum::of_list({number(13'000), quietly})});
        call.reply.returned_ms = now_ += 13'000;
      } else {
        make(draw(verb), [this](const Invocation& call) { return perform(call); });
      }
    }
    return finish();
  }

 private:
  std::vector<ApiVerb> draw_contract() {
    declare("values", {{}, "number"});
    declare("sorted", {{}, yes_});
    const ApiVerb update = table_.contract["values"].is_null() ? kAppend : kIncrement;
    std::vector<ApiVerb> verbs{kPut, kGet};
    if (shape_.kind == TableKind::kEviction) {
      declare("capacity", {number(2), number(3)});
      declare("eviction", {"lru", "fifo"});
      return {kPut,
              kPut,
              kPut,
              kGet,
              kGet,
              kHas,
              chance_.pick<ApiVerb>({kDelete, kTake, kRemove, kPutIfAbsent, kGetOrPut, kPutIf,
                                     update, kKeys, kEntries, kSize, kClear})};
    }
    if (shape_.kind == TableKind::kExpiry) {
      now_ = 1'000'000;
      declare("ttl_ms", {{}, {}, number(20'000)});
      declare("exact_expiry", {{}, yes_, Datum::of_list({"get"})});
      declare("updates_keep_ttl", {{}, Datum::of_boolean(is_variant_)});
      verbs = {kPutExpiring,
               kPutExpiring,
               kWait,
               kWait,
               kGet,
               kGet,
               chance_.pick<ApiVerb>({kPut, kExpire, kTimeToLive, update})};
    } else if (shape_.kind == TableKind::kCache) {
      declare("capacity", {{}, number(2)});
      if (table_.contract["capacity"].is_null()) declare("evicts", {yes_});
      verbs = {kPut, kPut, kGet, kGet, kDelete};
    } else {
      declare("atomic",
              {{}, {}, yes_, no_, Datum::of_list({"batch", "putMany", "getMany", "transact"})});
    }
    if (shape_.kind == TableKind::kLinearizable) {
      declare("consistency", {"linearizable"});
      table_.connects = chance_.percent(70);
    }
    return menu(verbs,
                {kDelete, kDelete, kHas, kRemove, kTake, kPutIf, kPutIf, kPutIfAbsent, kGetOrPut,
                 update, update, kGetMany, kHasMany, kPutMany, kDeleteMany, kBatch, kTransact});
  }

  Datum perform(const Invocation& call) {
    for (const auto& [key, deadline] : expiry_) {
      if (deadline != 0 && deadline < now_ && !misbehaves(60)) map_[key] = {};
    }
    if (table_.contract["evicts"].is_true() && chance_.percent(15)) map_[chance_.pick(keys_)] = {};
    const Datum& first = call.arguments.at(0);
    if (call.verb == kTimeToLive) {
      if (map_[first].is_null() || expiry_[first] == 0) return {};
      return Datum::of_number(expiry_[first] - now_ +
                              (misbehaves(50) ? chance_.pick<double>({-3000, 3000}) : 900));
    }
    const std::size_t rate = shape_.kind == TableKind::kEviction || now_ != 0 ? 8 : 20;
    past_.push_back(map_);
    PlainMap view = map_;
    for (auto& [key, value] : view) {
      if (misbehaves(rate)) value = chance_.pick(past_).at(key);
    }
    const PlainEffect effect = effect_of(call, view);
    for (const auto& [key, value] : effect.writes) {
      if (!misbehaves(rate)) write(call, key, value);
    }
    if (table_.contract["capacity"].is_number()) evict(call);
    std::vector<Datum> rows = effect.result.items();
    if (rows.size() < 2 || !is_listing(call.verb) || !misbehaves()) return effect.result;
    std::swap(rows[0], rows[1]);
    return Datum::of_list(rows);
  }

  void write(const Invocation& call, const Datum& key, const Datum& value) {
    const bool is_new = std::exchange(map_[key], value).is_null();
    if (is_new) oldest_first_.push_back(key);
    if (value.is_null()) std::erase(oldest_first_, key);
    const bool keeps_expiry = is_variant_ && is_among(call.verb, {kIncrement, kAppend});
    if (!is_new && keeps_expiry != misbehaves()) return;
    const Datum& ttl = is_among(call.verb, {kPutExpiring, kExpire}) ? call.arguments.items().back()
                                                                    : table_.contract["ttl_ms"];
    expiry_[key] = ttl.is_null() ? 0 : now_ + ttl.number();
  }

  void evict(const Invocation& call) {
    const Datum& key = call.arguments.at(0);
    const bool refreshes = table_.contract["eviction"] == "lru"
                               ? is_variant_ || is_among(call.verb, {kPut, kGet})
                               : is_variant_ && call.verb == kPut;
    if (refreshes != misbehaves(40) && std::erase(oldest_first_, key) != 0)
      oldest_first_.push_back(key);
    while (static_cast<double>(oldest_first_.size()) > table_.contract["capacity"].number()) {
      map_[oldest_first_.front()] = {};
      oldest_first_.erase(oldest_first_.begin());
    }
  }

  const bool is_variant_ = chance_.percent(50);  // it decides what the contract leaves open
  std::vector<PlainMap> past_{};
  std::map<Datum, double> expiry_{};
  std::vector<Datum> oldest_first_{};
};

/// Each client has a replica with some of the writes. A correct one applies a prefix of the log.
class SimulatedReplicas : SimulatedTable {
 public:
  using SimulatedTable::SimulatedTable;

  TableCase run() {
    table_.connects = true;
    if (shape_.level != nullptr) declare("consistency", {shape_.level});
    if (table_.contract["consistency"] == "causal") declare("scope", {{}, {}, "key"});
    if (chance_.percent(15)) declare("evicts", {yes_});
    if (chance_.percent(25)) declare("siblings", {yes_});
    const std::vector<ApiVerb> verbs =
        menu({kPut, kPut, kGet, kGet, kGet},
             {kDelete, kDelete, kHas, kRemove, kTake, kPutIf, kPutIf, kPutIfAbsent, kGetOrPut,
              kGetMany, kHasMany, kPutMany, kDeleteMany, kBatch});
    for (std::size_t left = 6 + chance_.below(8); left > 0; --left) {
      make(draw(chance_.pick(verbs)), [this](const Invocation& call) { return perform(call); });
      if (chance_.percent(4)) outlast_lag();
    }
    if (chance_.percent(table_.contract["consistency"] == "eventual" ? 90 : 30)) settle(verbs);
    return finish();
  }

 private:
  Datum perform(const Invocation& call) {
    std::vector<std::size_t>& applied = applied_[client_];
    if (forgets_ && chance_.percent(40)) applied.resize(chance_.below(applied.size()));
    const bool catches_up = row_of(call.verb).writes || chance_.percent(50);
    for (std::size_t i = 0, end = catches_up ? log_.size() : chance_.below(log_.size()); i < end;
         ++i) {
      const bool is_missed = has_slow_key_ ? log_[i].first == "a" : misbehaves(45);
      if (std::ranges::count(applied, i) == 0 && !is_missed) applied.push_back(i);
    }
    if (!reorders_) std::ranges::sort(applied);
    for (auto& [key, value] : map_) value = {};
    for (const std::size_t i : applied) map_[log_[i].first] = log_[i].second;
    const PlainEffect effect = effect_of(call, map_);
    for (const auto& write : effect.writes) {
      applied.push_back(log_.size());
      log_.emplace_back(write);
    }
    return effect.result;
  }

  void outlast_lag() {
    const Invocation read = draw(kGet);
    add_alone(read, perform(read)).outlasted_lag = true;
  }

  void settle(const std::vector<ApiVerb>& verbs) {
    add_alone({kSettle});
    for (client_ = 0; client_ < 2; ++client_) {
      if (client_ == 0 || misbehaves(40)) {
        for (auto& [key, value] : map_) value = {};
        for (const auto& [key, value] : log_) {
          if (!misbehaves(35)) map_[key] = value;
        }
      }
      for (const Datum& key : keys_) add_alone({kGet, {}, Datum::of_list({key})}, map_[key]);
      const Invocation read = draw(verbs.back());
      if (!row_of(read.verb).writes) add_alone(read, effect_of(read, map_).result);
    }
  }

  const bool has_slow_key_ = keys_.size() > 1 && misbehaves(50);
  const bool forgets_ = !has_slow_key_ && misbehaves(70);
  const bool reorders_ = misbehaves(50);
  std::vector<std::pair<Datum, Datum>> log_{};
  std::array<std::vector<std::size_t>, 3> applied_{};
};

class SimulatedQueue : SimulatedTable {
 public:
  using SimulatedTable::SimulatedTable;

  TableCase run() {
    table_.has_acks = chance_.percent(65);
    declare("queue", {"any", {}});
    declare("duplicates", {yes_, {}});
    declare("lag_ms", {{}, {}, {}, number(50)});
    if (table_.has_acks) declare("redelivery_ms", {{}, {}, number(30'000)});
    for (std::uint32_t i = 1; i <= 12; ++i) {
      Invocation call = draw(chance_.pick<ApiVerb>(
          {kEnqueue, kEnqueue, kEnqueue, kDequeue, kDequeue, kDequeue, kAck, kNack, kLength}));
      if (call.verb == kDequeue && table_.has_acks) call.handle = i;
      if (is_among(call.verb, {kAck, kNack})) {
        if (receipts_.empty()) continue;
        call.on = chance_.pick(receipts_);
        std::erase(receipts_, call.on);
      }
      make(call, [this](const Invocation& made) { return perform(made); });
      if (call.handle != 0 && !table_.calls.back().reply.result.is_null())
        receipts_.push_back(number(i));
      if (chance_.percent(8)) redeliver();
    }
    std::vector<Datum> rest;
    for (Datum value = dequeue(); !value.is_null(); value = dequeue()) rest.push_back(value);
    add_alone({kDrain}, Datum::of_list(rest));
    return finish();
  }

 private:
  Datum perform(const Invocation& call) {
    if (call.verb == kLength)
      return number(misbehaves() ? chance_.below(4)
                                 : ready_.size() + (counts_held_ ? held_.size() : 0));
    if (call.verb == kDequeue) {
      Datum value = dequeue();
      if (table_.has_acks && !value.is_null()) held_[number(call.handle)] = value;
      return value;
    }
    if (call.verb == kEnqueue && !misbehaves(5)) ready_.push_back(call.arguments.at(0));
    if (const auto held = held_.extract(call.on); held && (call.verb == kNack) != misbehaves()) {
      ready_.insert(chance_.percent(50) ? ready_.begin() : ready_.end(), held.mapped());
    }
    return {};
  }

  Datum dequeue() {
    if (ready_.empty() || misbehaves(5)) return {};
    const bool is_in_order = table_.contract["queue"] != "any" && !misbehaves();
    Datum value = is_in_order ? ready_.front() : chance_.pick(ready_);
    if (!misbehaves(10)) std::erase(ready_, value);
    return value;
  }

  void redeliver() {
    add_alone(table_.contract["redelivery_ms"].is_null()
                  ? Invocation{kReopen}
                  : Invocation{kWait, {}, Datum::of_list({number(63'000), no_})});
    receipts_.clear();
    for (const auto& [receipt, value] : std::exchange(held_, {})) {
      if (!misbehaves()) ready_.push_back(value);
    }
  }

  const bool counts_held_ = chance_.percent(50);
  std::vector<Datum> ready_{};
  std::map<Datum, Datum> held_{};  // by receipt
  std::vector<Datum> receipts_{};
};

/// The map is correct, and only its notifications can be wrong.
class SimulatedWatch : SimulatedTable {
 public:
  using SimulatedTable::SimulatedTable;

  TableCase run() {
    std::vector<Datum> promises;
    for (const char* word : {"ordered", "ordered-by-key", "unique", "complete", "latest", "stops",
                             "atomic", "readable"}) {
      if (chance_.percent(40)) promises.emplace_back(word);
    }
    declare("watch", {Datum::of_list(promises)});
    if (chance_.percent(30)) write();
    Invocation opening =
        chance_.percent(25) ? draw(kWatch) : Invocation{kWatchPrefix, {}, Datum::of_list({""})};
    opening.handle = 1;
    watched_ = keys_covered(opening, {keys_.begin(), keys_.end()});
    add_alone(opening);
    for (std::size_t left = 2 + chance_.below(4); left > 0; --left) {
      write();
      if (chance_.percent(20)) fetch({});
    }
    for (const Datum& key : std::set(changed_)) fetch(key);
    add_alone({.verb = kClose, .on = number(1)});
    is_closed_ = true;
    write();
    fetch({});
    return finish();
  }

 private:
  void write() {
    const auto verb =
        chance_.pick<ApiVerb>({kPut, kPut, kPut, kPut, kDelete, kBatch, kBatch, other_verb_});
    make(draw(verb), [this](const Invocation& call) {
      const PlainEffect effect = effect_of(call, map_);
      bool is_joined = false;
      for (const auto& [key, value] : effect.writes) {
        const Datum old = std::exchange(map_[key], value);
        if (old == value && (call.verb == kClear || chance_.percent(50))) continue;
        if (watched_.contains(key) && old != value) changed_.insert(key);
        if ((!watched_.contains(key) || is_closed_) && !misbehaves(10)) continue;
        Datum event = Datum::of_object(
            {{"key", key},
             {"value", misbehaves(3) ? chance_.pick<Datum>({{}, "unwritten"}) : value}});
        if (table_.contract["watch"].lists("readable"))
          event = event.with("read", Datum::of_list({misbehaves(10) ? old : value}));
        if (std::exchange(is_joined, true) && !misbehaves()) event = event.with("joined", yes_);
        send(is_closed_ ? event.with("late", yes_) : event);
      }
      return effect.result;
    });
  }

  void send(const Datum& event) {
    if (misbehaves(12)) return;
    pending_.insert(misbehaves(12) ? pending_.begin() : pending_.end(), event);
    if (misbehaves(8)) pending_.push_back(chance_.pick(pending_).with("joined", {}));
    pending_.front() = pending_.front().with("joined", {});
  }

  /// Calls `catchUp`, or without a key `notifications`.
  void fetch(const Datum& key) {
    Datum result =
        Datum::of_object({{"events", Datum::of_list(pending_)}, {"first", number(told_)}});
    told_ += pending_.size();
    for (const Datum& event : std::exchange(pending_, {}))
      last_told_[event["key"]] = event["value"];
    const bool waits =
        !key.is_null() && (!last_told_.contains(key) || last_told_[key] != map_[key]);
    if (waits && !std::exchange(has_timed_out_, true)) result = result.with("timed_out", yes_);
    add_alone(key.is_null() ? Invocation{.verb = kNotifications, .on = number(1)}
                            : Invocation{kCatchUp, {}, Datum::of_list({key}), number(1)},
              result);
  }

  const ApiVerb other_verb_ = chance_.pick<ApiVerb>(
      {kClear, kPutIf, kPutIfAbsent, kGetOrPut, kTake, kRemove, kPutMany, kDeleteMany});
  std::set<Datum> watched_{};
  std::set<Datum> changed_{};
  std::vector<Datum> pending_{};
  PlainMap last_told_{};
  std::size_t told_ = 0;
  bool has_timed_out_ = false;
  bool is_closed_ = false;
};

}  // namespace

std::uint64_t table_runs() {
  const char* const given = std::getenv("CAUSALCHECK_TABLE_RUNS");
  return given == nullptr ? 1000 : std::stoull(given);
}

std::uint64_t first_table_seed() {
  const char* const given = std::getenv("CAUSALCHECK_TABLE_SEED");
  return given == nullptr ? 0 : std::stoull(given);
}

TableCase random_table(const TableShape& shape, Chance& chance) {
  switch (shape.kind) {
    case TableKind::kReplicas:
      return SimulatedReplicas(shape, chance).run();
    case TableKind::kQueue:
      return SimulatedQueue(shape, chance).run();
    case TableKind::kWatch:
      return SimulatedWatch(shape, chance).run();
    default:
      return SimulatedMap(shape, chance).run();
  }
}

}  // namespace causalcheck::reference
