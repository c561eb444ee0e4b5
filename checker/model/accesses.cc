#include "checker/model/accesses.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "checker/model/map_ranges.h"
#include "checker/model/open_transactions.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace {

using Leaves = KeyWrite::Leaves;
using Shows = KeyRead::Shows;

class Projection {
 public:
  Projection(const History& history, const Contract& contract)
      : history_(history), calls_(history.api_calls), contract_(contract) {
    made_.calls.resize(calls_.size());
  }

  // A range covers keys that only later calls write, so named keys come first.
  Accesses make() && {
    for_each_call(&Projection::add_named_writes);
    for_each_call(&Projection::add_range_deletes);
    for (AccessedKey& key : made_.keys) {
      std::ranges::stable_sort(key.writes, {}, [&](std::size_t i) { return made_.writes[i].call; });
    }
    const UnsyncedCalls unsynced = unsynced_calls(history_, contract_);
    for (const KeyWrite& one : made_.writes) {
      if (unsynced.may_undo(one.call)) made_.keys[one.key].may_expire = true;
    }
    const auto keys = static_cast<double>(made_.keys.size());
    made_.may_evict = contract_.evicts || keys > contract_.capacity.value_or(keys);
    for_each_call(&Projection::add_reads);
    return std::move(made_);
  }

 private:
  struct Handle {
    std::size_t opened_by = 0;
    OpenCursor cursor{};
    std::vector<Datum> written{};  // by the steps of a transaction
  };

  /// What all writes of one key leave.
  struct Written {
    std::map<Datum, std::size_t> puts{};  // how many there are of each value
    bool has_updates = false;
    bool only_grows = true;
  };

  [[nodiscard]] const Written& written_to(std::size_t key) {
    const auto [found, is_new] = written_.try_emplace(key);
    Written& all = found->second;
    if (!is_new) return all;
    for (const std::size_t i : made_.keys[key].writes) {
      const KeyWrite& one = made_.writes[i];
      if (one.leaves == Leaves::kValue) ++all.puts[one.value];
      all.has_updates = all.has_updates || one.leaves == Leaves::kSomeValue;
      all.only_grows = all.only_grows && (one.leaves == Leaves::kNothing || one.adds > 0);
    }
    return all;
  }

  /// The keys to which some call puts `value`.
  [[nodiscard]] const std::set<std::size_t>& holders_of(const Datum& value) {
    if (holders_.empty()) {
      for (const KeyWrite& one : made_.writes) {
        if (one.leaves == Leaves::kValue) holders_[one.value].insert(one.key);
      }
    }
    return holders_[value];
  }

  [[nodiscard]] const ApiCall& call() const { return step_ == nullptr ? calls_[now_] : *step_; }
  [[nodiscard]] ApiVerb verb() const { return call().invocation.verb; }
  [[nodiscard]] const Datum& argument(std::size_t i) const {
    return call().invocation.arguments.at(i);
  }
  [[nodiscard]] const Datum& result() const { return call().reply.result; }
  [[nodiscard]] CallAccesses& accesses() { return made_.calls[now_]; }
  /// The store's own range calls may or may not reach into its namespaces.
  [[nodiscard]] bool may_reach_namespaces() const {
    return space_.is_null() && !ids_.empty() && ids_.rbegin()->first.is_text();
  }

  void for_each_call(void (Projection::*add)()) {
    for (now_ = 1; now_ < calls_.size(); ++now_) {
      if (!call().reply.is_ok() && !call().reply.is_unknown()) continue;
      const ApiVerbRow& row = row_of(verb());
      if (row.is_of_queue_or_log() || row.group == ApiGroup::kOwn || row.is_record()) continue;
      space_ = call().invocation.on;
      (this->*add)();
    }
  }

  [[nodiscard]] double duration_ms() const {
    double first = kNoExpiry;
    double last = 0;
    for (const ApiCall& one : calls_) {
      if (one.reply.returned_ms != 0) first = std::min(first, one.reply.called_ms);
      last = std::max(last, one.reply.returned_ms);
    }
    return std::max(last - first, 0.0);
  }

  std::size_t key_named(const Datum& name) {
    const auto [found, is_new] = ids_[space_].try_emplace(name, made_.keys.size());
    if (is_new) {
      made_.keys.push_back({space_, name, {made_.writes.size()}});
      made_.writes.push_back({.key = found->second});
      if (contract_.ttl_ms > 0) note_expiry(found->second, contract_.ttl_ms);
    }
    return found->second;
  }

  void note_expiry(std::size_t key, double ttl_ms) {
    if (ttl_ms <= duration_ms_ + kExpirySlackMs) made_.keys[key].may_expire = true;
  }

  KeyWrite& write(std::size_t key, Leaves leaves, Datum value = {}) {
    made_.keys[key].writes.push_back(made_.writes.size());
    accesses().writes.push_back(made_.writes.size());
    return made_.writes.emplace_back(
        KeyWrite{now_, key, leaves, std::move(value), call().reply.is_ok()});
  }

  // Replicas may merge the updates of several clients into a value that none of them saw.
  void update(std::size_t key, const Datum& by) {
    write(key, Leaves::kSomeValue).adds = by.number() + static_cast<double>(by.text().size());
  }

  [[nodiscard]] bool has_declined() const { return model::has_declined(call(), contract_); }

  void add_named_writes() {
    const ApiVerbRow& row = row_of(verb());
    if (space_.is_number()) return for_each_step(&Projection::add_named_writes);
    if (!row.writes || row.reach == ApiReach::kStore) return;
    if (row.reach == ApiReach::kKey) return add_write_of(key_named(argument(0)));
    for (const Datum& item : argument(0).items()) {
      if (row.takes(ApiArgument::kKeys)) write(key_named(item), Leaves::kNothing);
      if (row.takes(ApiArgument::kPairs)) write(key_named(item.at(0)), Leaves::kValue, item.at(1));
      if (item["op"] == "put") write(key_named(item["key"]), Leaves::kValue, item["value"]);
      if (item["op"] == "delete") write(key_named(item["key"]), Leaves::kNothing);
      if (item["op"] == "append") write(key_named(item["key"]), Leaves::kSomeValue);
    }
  }

  void for_each_step(void (Projection::*add)()) {
    const StoreWrites writes = store_writes_of(now_, history_, contract_);
    space_ = {};
    for (const auto* const steps : {&writes.with_call, &writes.uncertain}) {
      for (const ApiCall& step : *steps) {
        const std::size_t first = made_.writes.size();
        step_ = &step;
        (this->*add)();
        // The reads of a step are left out, so its write tells nothing about the value before.
        for (KeyWrite& one : std::span(made_.writes).subspan(first)) {
          one.adds = 0;
          if (verb() == ApiVerb::kGetOrPut && one.call != 0) one.is_certain = false;
        }
      }
    }
    step_ = nullptr;
  }

  void add_write_of(std::size_t key) {
    if (verb() == ApiVerb::kExpire) return note_expiry(key, argument(1).number());
    if (verb() == ApiVerb::kPutExpiring) note_expiry(key, argument(2).number());
    if (row_of(verb()).takes_only_key()) {
      // A store may or may not write a tombstone for a key that it finds empty.
      write(key, Leaves::kNothing).is_certain = call().reply.is_ok() && !has_declined();
    }
    if (row_of(verb()).takes_only_key() || has_declined()) return;
    if (verb() == ApiVerb::kIncrement || verb() == ApiVerb::kAppend)
      return update(key, argument(1));
    const bool deletes = verb() == ApiVerb::kPutIf && argument(1).is_null();
    write(key, deletes ? Leaves::kNothing : Leaves::kValue, argument(1));
  }

  void add_range_deletes() {
    if (space_.is_number()) return for_each_step(&Projection::add_range_deletes);
    if (!row_of(verb()).writes || row_of(verb()).reach != ApiReach::kStore) return;
    for (const std::size_t key : keys_in(range_of(call().invocation, contract_))) {
      write(key, Leaves::kNothing);
    }
    for (std::size_t key = 0; may_reach_namespaces() && key < made_.keys.size(); ++key) {
      if (made_.keys[key].space.is_text()) write(key, Leaves::kNothing).is_certain = false;
    }
  }

  /// If `rows` reach the limit of `range`, only the keys up to the last row.
  [[nodiscard]] std::vector<std::size_t> keys_in(const KeyRange& range,
                                                 const std::vector<Datum>& rows = {}) {
    const Datum& bounds = range.bounds;
    Datum low = range.prefix ? Datum(*range.prefix) : bounds[bounds["gt"].is_null() ? "gte" : "gt"];
    Datum high = bounds[bounds["lt"].is_null() ? "lte" : "lt"];
    if (!rows.empty() && bounds["limit"].number() == static_cast<double>(rows.size())) {
      (bounds["reverse"].is_true() ? low : high) = key_of_row(rows.back());
    }
    const std::map<Datum, std::size_t>& ids = ids_[space_];
    std::vector<std::size_t> keys;
    for (auto id = ids.lower_bound(low); id != ids.end(); ++id) {
      const bool is_inside = range.contains(id->first);
      if (range.prefix ? !is_inside : !high.is_null() && high < id->first) break;
      if (is_inside) keys.push_back(id->second);
    }
    return keys;
  }

  void read(const Datum& name, Shows shows, Datum value = {}) {
    const std::map<Datum, std::size_t>& ids = ids_[space_];
    const auto found = ids.find(name);
    if (found == ids.end() || made_.keys[found->second].may_expire) return;
    if (std::ranges::count(written_here_, name) > 0) return;
    if (made_.may_evict && shows == Shows::kNothing) accesses().misses.push_back(found->second);
    if (made_.may_evict && (shows == Shows::kNothing || shows == Shows::kOtherThanValue)) return;
    accesses().reads.push_back({found->second, shows, std::move(value)});
  }
  void read_value(const Datum& name, const Datum& value) {
    contract_.is_absent(value) ? read(name, Shows::kNothing) : read(name, Shows::kValue, value);
  }
  void read_presence(const Datum& name, bool is_present) {
    read(name, is_present ? Shows::kSomeValue : Shows::kNothing);
  }

  void add_reads() {
    accesses().as_of = now_;
    written_here_.clear();
    if (space_.is_number()) return add_reads_of_handle();
    if (!call().reply.is_ok()) return;
    if (!row_of(verb()).opens_handle()) return add_reads_of_store();
    handles_[call().invocation.handle] = {now_, {space_, argument(0)}};
  }

  void add_reads_of_store() {
    if (row_of(verb()).reach == ApiReach::kKey) return add_read_of(argument(0));
    if (row_of(verb()).names_keys()) return add_named_reads();
    if (row_of(verb()).lists() && !may_reach_namespaces()) add_range_reads();
  }

  void add_reads_of_handle() {
    const auto found = handles_.find(space_.number());
    if (found == handles_.end()) return;
    // After a move without an answer, the position of a cursor is unknown.
    if (!call().reply.is_ok()) return static_cast<void>(handles_.erase(found));
    OpenCursor& cursor = found->second.cursor;
    space_ = cursor.space;
    accesses().as_of = returns_notifications(verb()) ? 0 : found->second.opened_by;
    if (returns_notifications(verb())) {
      for (const Datum& event : result()["events"].items())
        read_value(event["key"], event["value"]);
    } else if (row_of(verb()).group == ApiGroup::kMove) {
      const bool is_end = result().is_null() || contract_.is_absent(result());
      add_listing(range_ahead(cursor, call().invocation),
                  is_end ? std::vector<Datum>() : std::vector{result()});
      if (!is_end) cursor.at = key_of_row(result());
    } else if (row_of(verb()).writes && row_of(verb()).reach != ApiReach::kKey) {
      handles_.erase(found);  // any later read may show that write
    } else if (row_of(verb()).writes) {
      found->second.written.push_back(argument(0));
    } else {
      written_here_ = found->second.written;
      add_reads_of_store();
      if (!written_here_.empty()) accesses().count.reset();
      // A session need not remember what it read in a transaction that is rolled back.
      accesses().observes = calls_[found->second.opened_by].invocation.verb != ApiVerb::kBegin;
    }
  }

  void add_read_of(const Datum& name) {
    switch (verb()) {
      case ApiVerb::kGetAt:
        accesses().observes = false;  // it is part of no session
        [[fallthrough]];
      case ApiVerb::kGet:
      case ApiVerb::kTake:
        read_value(name, result());
        break;
      case ApiVerb::kHas:
      case ApiVerb::kRemove:
        read_presence(name, result().is_true());
        break;
      case ApiVerb::kPutIfAbsent:
        read_presence(name, has_declined());
        break;
      case ApiVerb::kPutIf:
        argument(2).is_null()
            ? read_presence(name, has_declined())
            : read(name, has_declined() ? Shows::kOtherThanValue : Shows::kValue, argument(2));
        break;
      case ApiVerb::kGetOrPut:
        if (has_declined()) return read_value(name, result());
        add_read_before_own_value(name);
        break;
      case ApiVerb::kIncrement:
        return add_read_of_increment(name);
      default:
        return;
    }
    if (!row_of(verb()).writes) return;
    accesses().observes = !has_declined();
    accesses().is_exchange = !has_declined() && !accesses().reads.empty();
  }

  // A getOrPut that returns its argument may have found that value, if another call writes it too.
  void add_read_before_own_value(const Datum& name) {
    KeyWrite& own = made_.writes[accesses().writes.front()];
    const Written& all = written_to(own.key);
    own.is_certain = !all.has_updates && all.puts.at(own.value) == 1;
    if (own.is_certain) read_presence(name, false);
  }

  // If nothing puts a value and all amounts are positive, only an empty key gives the amount back.
  void add_read_of_increment(const Datum& name) {
    if (has_declined() || !written_to(key_named(name)).only_grows) return;
    read_presence(name, counter_in(result()) != argument(1).number());
  }

  void add_named_reads() {
    const std::vector<Datum>& items = argument(0).items();
    for (std::size_t i = 0; i < items.size() && result().items().size() == items.size(); ++i) {
      const Datum& answer = result().at(i);
      if (verb() == ApiVerb::kGetMany) {
        read_value(items[i], answer);
      } else if (verb() == ApiVerb::kHasMany) {
        read_presence(items[i], answer.is_true() || answer.number() > 0);
      } else if (items[i]["op"] == "get") {
        read_value(items[i]["key"], answer);
      } else if (items[i]["op"] == "scan") {
        add_listing({items[i]["range"]}, answer.items());
      } else {
        written_here_.push_back(items[i]["key"]);
      }
    }
  }

  void add_range_reads() {
    const KeyRange range =
        verb() == ApiVerb::kKeysWith ? KeyRange{} : range_of(call().invocation, contract_);
    if (verb() == ApiVerb::kSize || verb() == ApiVerb::kCount) {
      if (result().is_number()) accesses().count = {keys_in(range), result().number()};
    } else if (verb() == ApiVerb::kValues) {
      add_values(keys_in(range));
    } else if (verb() == ApiVerb::kKeysWith) {
      for (const auto& [name, key] : ids_[space_]) {
        const bool is_listed = std::ranges::count(result().items(), name) > 0;
        read(name, is_listed ? Shows::kValue : Shows::kOtherThanValue, argument(0));
      }
    } else {
      add_listing(range, result().items());
    }
  }

  // A key is empty if none of its values is listed, and shows a value that only it has had.
  void add_values(const std::vector<std::size_t>& keys) {
    if (std::ranges::any_of(keys, [this](std::size_t i) { return written_to(i).has_updates; })) {
      return;
    }
    std::map<Datum, std::vector<std::size_t>> holders;
    std::set<std::size_t> listed;
    for (const Datum& value : result().items()) holders[value];
    for (auto& [value, of] : holders) {
      for (const std::size_t key : holders_of(value)) {
        if (made_.keys[key].space == space_) of.push_back(key);
      }
      listed.insert(of.begin(), of.end());
    }
    for (const std::size_t key : keys) {
      if (!listed.contains(key)) read_presence(made_.keys[key].name, false);
    }
    for (const auto& [value, of] : holders) {
      if (of.size() == 1) read_value(made_.keys[of.front()].name, value);
    }
  }

  void add_listing(const KeyRange& range, const std::vector<Datum>& rows) {
    if (may_reach_namespaces()) return;
    std::vector<Datum> listed;
    for (const Datum& row : rows) {
      row.is_list() ? read(row.at(0), Shows::kValue, row.at(1)) : read_presence(row, true);
      listed.push_back(key_of_row(row));
    }
    std::sort(listed.begin(), listed.end());
    for (const std::size_t key : keys_in(range, rows)) {
      const Datum& name = made_.keys[key].name;
      if (!std::binary_search(listed.begin(), listed.end(), name)) read_presence(name, false);
    }
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const double duration_ms_ = duration_ms();
  Accesses made_{};
  std::map<Datum, std::map<Datum, std::size_t>> ids_{};  // of the keys, by namespace and name
  std::map<double, Handle> handles_{};
  // These two are filled on demand, once all writes are known.
  std::map<std::size_t, Written> written_{};
  std::map<Datum, std::set<std::size_t>> holders_{};
  // Of the call that is being projected.
  std::size_t now_ = 0;
  const ApiCall* step_ = nullptr;  // of the transaction that it ends
  Datum space_{};
  std::vector<Datum> written_here_{};  // by earlier steps of its transaction
};

}  // namespace

bool KeyRead::may_show(const KeyWrite& write) const {
  if (shows == Shows::kOtherThanValue)
    return write.leaves != Leaves::kValue || write.value != value;
  if (shows == Shows::kValue && write.leaves == Leaves::kValue) return write.value == value;
  return (shows == Shows::kNothing) == (write.leaves == Leaves::kNothing);
}

Accesses project(const History& history, const Contract& contract) {
  return Projection(history, contract).make();
}

}  // namespace causalcheck::model
