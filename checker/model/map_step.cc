// What each verb does in the model of a map: step_map of checker/model/map_state.h.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "checker/model/map_ranges.h"
#include "checker/model/map_state.h"
#include "checker/model/open_transactions.h"

namespace causalcheck::model {
namespace {

using Wrong = std::optional<Mismatch>;

// A key with more possible values than this may hold anything.
constexpr std::size_t kDerivedVersionsMax = 16;
// The same where they come from the orders of atomic calls.
constexpr std::size_t kOrderedVersionsMax = 256;

/// Whether a result of timeToLive says that the key will expire. For "never", stores return
/// nothing, zero, a negative number, infinity, or the largest number of some type.
bool announces_expiry(const Datum& result) {
  constexpr double kTenYearsMs = 3.15e11;
  const double ms = result.number();
  return ms > 0 && ms < kTenYearsMs && ms != INT32_MAX && ms != UINT32_MAX;
}

class MapStep {
 public:
  MapStep(MapState& state, const Contract& contract, const ApiCall& call, std::size_t index,
          StepMode mode)
      : state_(state),
        contract_(contract),
        call_(call.invocation),
        reply_(call.reply),
        end_(call.end),
        mode_(mode),
        keys_(state, contract, call, static_cast<std::uint32_t>(index), mode) {}

  Wrong run() {
    const ApiVerbRow& row = row_of(call_.verb);
    if (row.reach == ApiReach::kKey) return on_key(argument(0));
    if (row.names_keys()) return on_named_keys();
    if (row.writes) {
      delete_range();
      return std::nullopt;
    }
    if (!mode_.checks) return std::nullopt;
    keys_.set_listing(true);
    return row.lists() ? read_range() : on_handle();
  }

 private:
  [[nodiscard]] const Datum& argument(std::size_t i) const { return call_.arguments.at(i); }
  [[nodiscard]] const Datum& result() const { return reply_.result; }
  /// Whether the call wrote, by its result. Without an answer it may have.
  [[nodiscard]] bool has_written() const { return !reply_.is_ok() || result().is_true(); }

  Wrong unless(bool fits, const Datum& key) const {
    return fits ? std::nullopt : Wrong(keys_.expectation(key));
  }
  /// For the result of a get.
  Wrong read(const Datum& key, const Datum& answer) {
    if (keys_.sees(key, answer)) return std::nullopt;
    Mismatch wrong = keys_.expectation(key);
    const Version* const held = keys_.certain(keys_.cell_of(key));
    if (held != nullptr && held->holds == Version::Holds::kValue) wrong.right = {held->value};
    if (!keys_.may_be_present(keys_.cell_of(key))) {
      wrong.right = {contract_.stores_null ? Datum::of_object({{"$", "undefined"}}) : Datum()};
    }
    return wrong;
  }
  /// For a result that says whether the key has a value.
  Wrong presence(const Datum& key, bool is_present, const Datum& answer) {
    if (is_present ? keys_.sees_present(key) : keys_.sees_absent(key)) return std::nullopt;
    Mismatch wrong = keys_.expectation(key);
    if (wrong.detail.empty()) {
      wrong.detail = brief_text(key) + (is_present ? " has no value" : " holds " + wrong.expected);
    }
    wrong.expected = answer.is_boolean() ? (answer.is_true() ? "false" : "true") : "";
    if (answer.is_boolean()) wrong.right = {Datum::of_boolean(answer.is_false())};
    return wrong;
  }
  void put(const Datum& key, const Datum& value) { keys_.write(key, keys_.version_of(value)); }
  // A delete may pass over a value that has expired, which is then still counted and listed.
  void erase(const Datum& key) {
    const bool has_met_it =
        call_.verb == ApiVerb::kClear || (call_.verb == ApiVerb::kRemove && result().is_true()) ||
        (call_.verb == ApiVerb::kTake && reply_.is_ok() && !keys_.is_absent(result()));
    std::vector<Version> left;
    for (const Version& old : keys_.cell_of(key).versions) {
      if (has_met_it || !keys_.is_visible(old) || !keys_.may_have_expired(old)) continue;
      if (std::ranges::count(left, old.value, &Version::value) == 0) left.push_back(old);
    }
    if (left.empty()) return keys_.write(key, Version{});
    left.emplace_back();
    keys_.write(key, left);
  }

  Wrong on_key(const Datum& key) {
    Wrong wrong;
    switch (call_.verb) {
      case ApiVerb::kPut:
        put(key, argument(1));
        break;
      case ApiVerb::kPutExpiring:
        keys_.write(key, keys_.version_of(argument(1), argument(2).number()));
        break;
      case ApiVerb::kGet:
      case ApiVerb::kTake:
        wrong = read(key, result());
        break;
      case ApiVerb::kHas:
      case ApiVerb::kRemove:
        keys_.set_listing(call_.verb == ApiVerb::kRemove);
        wrong = presence(key, result().is_true(), result());
        break;
      case ApiVerb::kPutIfAbsent:
        wrong = presence(key, !result().is_true(), result());
        if (has_written()) put(key, argument(1));
        break;
      case ApiVerb::kPutIf:
        return put_if(key);
      case ApiVerb::kGetOrPut:
        return get_or_put(key);
      case ApiVerb::kIncrement:
        return increment(key, argument(1).number());
      case ApiVerb::kAppend:
        if (result().is_false()) return presence(key, false, result());
        append(key, argument(1).text());
        break;
      case ApiVerb::kExpire:
        expire(key);
        break;
      case ApiVerb::kTimeToLive:
        return time_to_live(key);
      default:
        break;
    }
    const ApiVerb verb = call_.verb;
    if (verb == ApiVerb::kDelete || verb == ApiVerb::kRemove || verb == ApiVerb::kTake) erase(key);
    return wrong;
  }

  Wrong put_if(const Datum& key) {
    const Datum& expected = argument(2);
    if (!has_written()) {
      const Cell& cell = keys_.cell_of(key);
      if (expected.is_null()) return presence(key, true, result());
      // A store that compares revisions fails if a racing write has stored the same value.
      if (keys_.races_on(cell) || keys_.sees_other_than(key, expected)) return std::nullopt;
      return Mismatch{"true", brief_text(key) + " holds " + brief_text(expected),
                      keys_.expectation(key).cause};
    }
    if (!(expected.is_null() ? keys_.sees_absent(key) : keys_.sees_value(key, expected))) {
      Mismatch wrong = keys_.expectation(key);
      wrong.detail = brief_text(key) + " holds " + std::exchange(wrong.expected, "false");
      return wrong;
    }
    argument(1).is_null() ? erase(key) : put(key, argument(1));
    return std::nullopt;
  }

  /// Writes what `change` makes of each value that the key may have, and `fresh` if it may have
  /// none. `change` returns false for a value that cannot have been there.
  template <class Change>
  bool update(const Datum& key, const std::optional<Version>& fresh, const Change& change) {
    const Cell& cell = keys_.cell_of(key);
    std::vector<Version> next;
    if (fresh && keys_.may_be_absent(cell)) next.push_back(*fresh);
    for (const Version& old : cell.versions) {
      if (!keys_.is_visible(old) || !keys_.may_be_there(old)) continue;
      Version changed = old;
      const auto is_same = [&changed](const Version& v) {
        return v.holds == changed.holds && v.value == changed.value &&
               v.is_update == changed.is_update && v.expires_from == changed.expires_from &&
               v.expires_by == changed.expires_by;
      };
      if (change(changed) &&
          (next.size() > kDerivedVersionsMax || std::ranges::none_of(next, is_same)))
        next.push_back(std::move(changed));
    }
    const bool is_ordered = contract_.sees_latest() && !cell.has_pending();
    if (next.size() > (is_ordered ? kOrderedVersionsMax : kDerivedVersionsMax)) {
      next = {{.holds = Version::Holds::kAnything}};
      if (is_ordered && mode_.is_searched) mode_.evidence->is_undecided = true;
    }
    keys_.write(key, next);
    return !next.empty();
  }

  /// The store may keep the expiry of a value that it changes, or treat the change as a put.
  void renew(Version& changed) const {
    if (contract_.updates_keep_ttl.value_or(true)) return;
    const Version plain = keys_.version_of({});
    changed.expires_from = plain.expires_from;
    changed.expires_by = plain.expires_by;
  }

  // In a race, or without an answer, a result says nothing of the value before.
  [[nodiscard]] bool is_blind() const {
    return !reply_.is_ok() || mode_.effect == StepMode::Effect::kRacing ||
           mode_.effect == StepMode::Effect::kSettle;
  }

  /// Replicas may merge the updates of several clients into a value that none of them saw.
  [[nodiscard]] bool may_be_merged(const Datum& key) const {
    const auto is_visible = [this](const Version& v) { return keys_.is_visible(v); };
    return !contract_.sees_latest() &&
           std::ranges::count_if(keys_.cell_of(key).versions, is_visible) > 1;
  }

  Wrong get_or_put(const Datum& key) {
    if (!reply_.is_ok() || result() == argument(1)) {
      if (is_blind()) {
        if (mode_.effect != StepMode::Effect::kSettle) put(key, argument(1));
        return std::nullopt;
      }
      if (!keys_.may_be_present(keys_.cell_of(key))) keys_.decide();
      const auto is_same = [&](const Version& old) { return keys_.may_show(old, result()); };
      return unless(update(key, keys_.version_of(result()), is_same), key);
    }
    if (keys_.sees_value(key, result())) return std::nullopt;
    Mismatch wrong = keys_.expectation(key);
    if (wrong.expected == "nothing") wrong.expected = brief_text(argument(1));
    return wrong;
  }

  /// What an increment or append leaves, if the value before it is not known.
  [[nodiscard]] Version unknown_update(const Datum& by) const {
    const bool is_followed = mode_.effect == StepMode::Effect::kLate && mode_.fixes &&
                             row_of(call_.verb).reach == ApiReach::kKey;
    return {.holds = Version::Holds::kAnything,
            .value = is_followed ? by : Datum(),
            .is_update = is_followed};
  }

  Wrong increment_after_updates(const Datum& key, double before, double sum) {
    const Cell& cell = keys_.cell_of(key);
    const auto is_base = [&](const Version& v) {
      return v.holds == Version::Holds::kValue && counter_in(v.value).value_or(before) == before;
    };
    const auto appends = [](const Version& v) { return v.is_update && v.value.is_text(); };
    const bool fits = (before == 0 && keys_.may_be_absent(cell)) ||
                      std::ranges::any_of(cell.versions, is_base) ||
                      std::ranges::any_of(cell.versions, appends) ||
                      keys_.sees_value(key, Datum::of_number(before));
    if (!fits) {
      const Mismatch held = keys_.expectation(key);
      return Mismatch{{}, brief_text(key) + " held " + held.expected, held.cause};
    }
    keys_.write(key, {Version::Holds::kCounter, Datum::of_number(sum)});
    return std::nullopt;
  }

  Wrong increment(const Datum& key, double amount) {
    if (reply_.is_ok() && keys_.is_absent(result())) return presence(key, false, result());
    keys_.note_update(key);
    const std::optional<double> sum = reply_.is_ok() ? counter_in(result()) : std::nullopt;
    const auto is_other = [&](const Version& v) {
      return v.holds == Version::Holds::kAnything ||
             (v.holds == Version::Holds::kValue && !counter_in(v.value));
    };
    if (sum && mode_.fixes && keys_.cell_of(key).has_pending_update()) {
      return increment_after_updates(key, *sum - amount, *sum);
    }
    if (!reply_.is_ok() || may_be_merged(key) ||
        std::ranges::any_of(keys_.cell_of(key).versions, is_other)) {
      keys_.write(key,
                  amount > 0 ? unknown_update(argument(1)) : Version{Version::Holds::kAnything});
      return std::nullopt;
    }
    Version counter = keys_.version_of(Datum::of_number(sum.value_or(0)));
    counter.holds = Version::Holds::kCounter;
    const auto add = [&](Version& old) {
      if (!is_blind() && counter_in(old.value) != counter.value.number() - amount) return false;
      old.holds = counter.holds;
      old.value = counter.value;
      renew(old);
      return true;
    };
    if (mode_.effect == StepMode::Effect::kCertain) keys_.decide();
    const bool starts = is_blind() || sum == amount;
    if ((sum && update(key, starts ? std::optional(counter) : std::nullopt, add)) ||
        !mode_.checks) {
      return std::nullopt;
    }
    Mismatch wrong = keys_.expectation(key);
    if (wrong.detail.empty()) wrong.detail = brief_text(key) + " held " + wrong.expected;
    const Version* const held = keys_.certain(keys_.cell_of(key));
    const double before = held == nullptr ? 0 : counter_in(held->value).value_or(0);
    const bool is_certain = held != nullptr || !keys_.may_be_present(keys_.cell_of(key));
    wrong.expected = is_certain ? Datum::of_number(before + amount).json() : "";
    if (is_certain && result().is_number()) wrong.right = {Datum::of_number(before + amount)};
    return wrong;
  }

  void append(const Datum& key, const std::string& text) {
    keys_.note_update(key);
    if (is_blind() || may_be_merged(key)) return keys_.write(key, unknown_update(text));
    update(key, keys_.version_of(text), [&](Version& old) {
      if (old.holds != Version::Holds::kValue || !old.value.is_text()) {
        old.holds = Version::Holds::kAnything;
      }
      old.value = old.value.text() + text;
      renew(old);
      return true;
    });
  }

  void expire(const Datum& key) {
    if (mode_.effect == StepMode::Effect::kSettle) return;
    if (is_blind()) return keys_.write(key, {.holds = Version::Holds::kAnything});
    const Version life = keys_.version_of({}, argument(1).number());
    // A value that has expired may still be counted and listed.
    Version gone;
    for (const Version& old : keys_.cell_of(key).versions) {
      if (old.holds == Version::Holds::kAnything || keys_.may_have_expired(old)) gone = old;
    }
    if (gone.holds != Version::Holds::kNothing) gone.expires_from = 0;
    update(key, gone, [&](Version& old) {
      old.expires_from = life.expires_from;
      old.expires_by = life.expires_by;
      return true;
    });
  }

  [[nodiscard]] bool fits_time_left(const Version& version) const {
    if (version.holds == Version::Holds::kAnything) return true;
    if (version.expires_from == kNoExpiry) return !announces_expiry(result());
    if (keys_.may_be_gone(version) && !announces_expiry(result())) return true;
    const double least = version.expires_from - reply_.returned_ms;
    const double most = std::max(version.expires_by - reply_.called_ms, 0.0);
    return result().is_number() && result().number() >= least - kExpirySlackMs &&
           result().number() <= most + kExpirySlackMs;
  }

  Wrong time_to_live(const Datum& key) {
    // A racing write may set the value and the expiry in two steps.
    if (may_be_merged(key) || keys_.races_on(keys_.cell_of(key))) return std::nullopt;
    const Version* const held = keys_.certain(keys_.cell_of(key));
    if (held != nullptr && held->expires_by != kNoExpiry) keys_.decide(held);
    if (keys_.sees_such(key, [this](const Version& v) { return fits_time_left(v); })) {
      return std::nullopt;
    }
    const Version& last = held != nullptr ? *held : keys_.cell_of(key).versions.back();
    Mismatch wrong{"no time to live", {}, keys_.expectation(key).cause};
    if (last.holds == Version::Holds::kNothing) {
      wrong.detail = brief_text(key) + " has no value";
    } else if (last.expires_by == kNoExpiry) {
      wrong.detail = brief_text(key) + " does not expire, as the contract has no ttl_ms";
    } else {
      const double left = std::max(last.expires_by - reply_.called_ms, 0.0);
      wrong.expected = "about " + std::to_string(static_cast<std::int64_t>(left));
    }
    return wrong;
  }

  Wrong on_named_keys() {
    const std::vector<Datum>& items = argument(0).items();
    const bool has_results = !row_of(call_.verb).returns_nothing() && mode_.checks;
    if (has_results && (!result().is_list() || result().items().size() != items.size())) {
      return Mismatch{std::to_string(items.size()) + " results", "each element needs one result"};
    }
    for (std::size_t i = 0; i < items.size(); ++i) {
      Wrong wrong = on_item(items[i], result().at(i));
      if (!wrong) continue;
      if (wrong->right) wrong->right->item = i;
      if (wrong->detail.empty()) {
        const Datum& key = items[i].is_object() ? items[i]["key"] : items[i];
        wrong->detail = brief_text(key) + " holds " + wrong->expected;
      }
      if (!wrong->expected.empty() && items.size() > 1) {
        wrong->expected += " as result " + std::to_string(i + 1);
      }
      return wrong;
    }
    return std::nullopt;
  }

  Wrong on_item(const Datum& item, const Datum& answer) {
    if (call_.verb == ApiVerb::kGetMany) return read(item, answer);
    if (call_.verb == ApiVerb::kHasMany) {
      return presence(item, answer.is_true() || answer.number() > 0, answer);
    }
    if (call_.verb == ApiVerb::kPutMany) put(item.at(0), item.at(1));
    if (call_.verb == ApiVerb::kDeleteMany) erase(item);
    if (!item.is_object()) return std::nullopt;
    const std::string& op = item["op"].text();
    const Datum& key = item["key"];
    if (op == "get") return read(key, answer);
    if (op == "put") put(key, item["value"]);
    if (op == "delete") erase(key);
    if (op == "append") append(key, item["value"].text());
    if (op != "scan" || !mode_.checks) return std::nullopt;
    keys_.set_listing(true);
    Wrong wrong = check_listing(keys_, {item["range"], std::nullopt, true}, answer);
    keys_.set_listing(false);
    return wrong;
  }

  /// The store's own range calls may or may not reach into its namespaces.
  [[nodiscard]] bool may_reach_namespaces() const {
    return call_.on.is_null() && state_.spaces.rbegin()->first.is_text();
  }

  void delete_range() {
    const KeyRange range = range_of(call_, contract_);
    const auto [first, last] = range.within(keys_.space());
    for (auto entry = first; entry != last; ++entry) {
      if (range.contains(entry->first)) erase(entry->first);
    }
    if (!may_reach_namespaces()) return;
    for (auto& [name, space] : state_.spaces) {
      for (auto entry = space.begin(); name.is_text() && entry != space.end(); ++entry) {
        entry->second.versions.push_back(
            {.may_land_late = mode_.effect == StepMode::Effect::kLate, .ended = end_});
      }
    }
  }

  Wrong read_range() {
    if (may_reach_namespaces()) return std::nullopt;
    if (call_.verb == ApiVerb::kValues) return check_values(keys_, result());
    if (call_.verb == ApiVerb::kKeysWith) return check_keys_with(keys_, argument(0), result());
    const bool counts = call_.verb == ApiVerb::kSize || call_.verb == ApiVerb::kCount;
    return (counts ? check_count : check_listing)(keys_, range_of(call_, contract_), result());
  }

  Wrong on_handle() {
    const Datum made = Datum::of_number(call_.handle);
    if (row_of(call_.verb).opens_handle() && may_reach_namespaces()) return std::nullopt;
    if (call_.verb == ApiVerb::kBegin) state_.transaction = made;
    if (call_.verb == ApiVerb::kSnapshot || call_.verb == ApiVerb::kBegin) {
      state_.spaces[made] = keys_.space();
    }
    if (call_.verb == ApiVerb::kIterate || call_.verb == ApiVerb::kCursor) {
      state_.cursors[made] = {call_.on, argument(0), keys_.space()};
    }
    if (call_.verb == ApiVerb::kWait && !argument(1).is_true()) {
      state_.timers_ran_ms = reply_.called_ms + argument(0).number();
    }
    if (row_of(call_.verb).group != ApiGroup::kMove) return std::nullopt;
    const auto found = state_.cursors.find(call_.on);
    if (found == state_.cursors.end()) return std::nullopt;
    OpenCursor& cursor = found->second;
    const auto live = state_.spaces.find(cursor.space);
    const bool is_live =
        contract_.cursors == Contract::Cursors::kLive && live != state_.spaces.end();
    keys_.look_at(is_live ? live->second : cursor.view);
    return check_move(keys_, cursor, call_, result());
  }

  MapState& state_;
  const Contract& contract_;
  const Invocation& call_;
  const ApiReply& reply_;
  const Position end_;
  const StepMode mode_;
  KeyAccess keys_;
};

/// Applies what a call on a transaction writes to the store itself.
void step_store_writes(MapState& state, const Contract& contract, const History& history,
                       std::size_t index, StepMode mode) {
  const StoreWrites writes = store_writes_of(index, history, contract);
  mode.checks = false;        // each result was checked inside the transaction
  std::multiset<Datum> keys;  // null stands for a step on several
  const auto key_of = [](const ApiCall& step) {
    return row_of(step.invocation.verb).reach == ApiReach::kKey ? step.invocation.arguments.at(0)
                                                                : Datum();
  };
  for (const ApiCall& step : writes.with_call) {
    if (!state.unsynced.empty()) keys.insert(key_of(step));
  }
  for (const ApiCall& step : writes.with_call) {
    mode.shares_keys = keys.contains(Datum()) || keys.count(key_of(step)) > 1;
    MapStep(state, contract, step, index, mode).run();
  }
  for (const ApiCall& step : writes.uncertain)
    MapStep(state, contract, step, index, {StepMode::Effect::kLate, false}).run();
}

}  // namespace

std::optional<Mismatch> step_map(MapState& state, const Contract& contract, const History& history,
                                 std::size_t index, StepMode mode) {
  const ApiCall& call = history.api_calls[index];
  const Datum& on = call.invocation.on;
  if (on.is_number()) {
    const bool is_open = state.spaces.contains(on) || state.cursors.contains(on);
    const ApiVerb verb = call.invocation.verb;
    const bool ends = verb == ApiVerb::kClose || ends_transaction(verb) || !call.reply.is_ok();
    step_store_writes(state, contract, history, index, mode);
    if (ends && (mode.checks || !call.reply.is_ok())) {
      state.spaces.erase(on);
      state.cursors.erase(on);
      std::erase_if(state.cursors, [&on](const auto& cursor) { return cursor.second.space == on; });
    }
    // A rollback need not bring back what a step has evicted.
    if (contract.capacity && row_of(verb).writes && row_of(verb).names_keys() &&
        !row_of(verb).takes_only_key()) {
      state.evictable_upto = std::max(state.evictable_upto, static_cast<std::uint32_t>(index));
    }
    if (!is_open || ends || (row_of(verb).writes && on != state.transaction)) return std::nullopt;
  }
  return MapStep(state, contract, call, index, mode).run();
}

}  // namespace causalcheck::model
