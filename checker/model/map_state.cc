#include "checker/model/map_state.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>

#include "checker/model/unsynced.h"
#include "checker/model/version_pruner.h"

namespace causalcheck::model {
namespace {

using Holds = Version::Holds;
using Effect = StepMode::Effect;

constexpr std::uint32_t kSessionsTold = 32;  // a further client is held to nothing
constexpr std::size_t kValuesExpected = 3;

std::uint32_t session_bit(const Contract& contract, std::uint32_t client) {
  if (contract.is_one_session) return 1;
  return client < kSessionsTold ? 1U << client : 0;
}

bool is_pending_update(const Version& v) { return v.is_update && v.may_land_late; }

bool have_same_value(const Version& one, const Version& other) {
  if (one.holds == Holds::kAnything || other.holds == Holds::kAnything) return true;
  return one.holds == other.holds && one.value == other.value;
}

}  // namespace

std::optional<double> counter_in(const Datum& value) {
  if (value.is_number()) return value.number();
  const std::string& text = value.text();
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || std::to_string(number) != text) return std::nullopt;
  return static_cast<double>(number);
}

KeyAccess::KeyAccess(MapState& state, const Contract& contract, const ApiCall& call,
                     std::uint32_t index, StepMode mode)
    : state_(state),
      contract_(contract),
      call_(call),
      index_(index),
      mode_(mode),
      session_(session_bit(contract, call.client)),
      space_(
          &state.spaces[state.cursors.contains(call.invocation.on) ? Datum() : call.invocation.on]),
      narrows_(contract.sees_latest() && mode.effect == Effect::kCertain) {}

bool KeyAccess::is_absent(const Datum& result) const { return contract_.is_absent(result); }

bool KeyAccess::may_be_gone(const Version& version) const {
  if (version.holds == Holds::kNothing) return true;
  if (version.holds == Holds::kAnything && !version.is_update) return true;
  return contract_.evicts || version.call <= state_.evictable_upto || may_have_expired(version);
}

bool KeyAccess::may_have_expired(const Version& version) const {
  // A call without an answer has no time.
  const double now = call_.reply.is_ok() ? call_.reply.returned_ms : kNoExpiry;
  return version.expires_from != kNoExpiry && now + kExpirySlackMs >= version.expires_from;
}

bool KeyAccess::may_be_there(const Version& version) const {
  if (version.holds == Holds::kNothing) return false;
  if (version.expires_by == kNoExpiry || call_.invocation.on.is_number()) return true;
  const double now = call_.reply.called_ms;
  const double noticed = contract_.checks_expiry(call_.invocation.verb) ? now
                         : is_listing_                                  ? 0
                                       : std::min(now, state_.timers_ran_ms);
  return noticed <= version.expires_by + kExpirySlackMs;
}

bool KeyAccess::may_show(const Version& version, const Datum& value) const {
  if (!may_be_there(version)) return false;
  if (version.holds == Holds::kCounter) return counter_in(value) == version.value.number();
  return version.holds == Holds::kAnything || version.value == value;
}

bool KeyAccess::may_be_absent(const Cell& cell) const {
  return std::ranges::any_of(cell.versions,
                             [this](const Version& v) { return is_visible(v) && may_be_gone(v); });
}

bool KeyAccess::may_be_present(const Cell& cell) const {
  return std::ranges::any_of(cell.versions,
                             [this](const Version& v) { return is_visible(v) && may_be_there(v); });
}

const Version* KeyAccess::certain(const Cell& cell) const {
  const Version* only = nullptr;
  for (const Version& version : cell.versions) {
    if (!is_visible(version)) continue;
    if (only != nullptr || may_be_gone(version)) return nullptr;
    only = &version;
  }
  return only;
}

const Cell& KeyAccess::cell_of(const Datum& key) const {
  static const Cell kNeverWritten;
  const auto found = space_->find(key);
  return found == space_->end() ? kNeverWritten : found->second;
}

void KeyAccess::decide(const Version* shown) const {
  if (mode_.evidence == nullptr || !mode_.checks) return;
  mode_.evidence->decide(index_);
  if (shown != nullptr) mode_.evidence->decide(shown->call);
}

template <class Fits>
bool KeyAccess::observe(const Datum& key, const Fits& fits, bool shows_value) {
  if (!mode_.checks) return true;
  const auto found = space_->find(key);
  if (found == space_->end()) {
    decide();
    return fits(Version{});
  }
  std::vector<Version>& versions = found->second.versions;
  if (std::ranges::none_of(versions, [&](const Version& v) { return is_visible(v) && fits(v); })) {
    return false;
  }
  const bool is_decided = shows_value
                              ? std::ranges::count(versions, Holds::kAnything, &Version::holds) == 0
                              : may_be_absent(found->second) != may_be_present(found->second);
  for (const Version& version : versions) {
    if (!is_decided || !is_visible(version) || !fits(version)) continue;
    // A value that has expired is missing whether or not it was ever stored.
    decide(version.holds == Holds::kNothing || may_be_there(version) ? &version : nullptr);
  }
  narrow(key, found->second, fits);
  return true;
}

// A pending version stays, since its write may land later, or again.
template <class Fits>
void KeyAccess::narrow(const Datum& key, Cell& cell, const Fits& fits) {
  std::vector<Version>& versions = cell.versions;
  if (versions.size() < 2 || !contract_.sees_latest()) return;
  const bool has_pending = cell.has_pending();
  if (has_pending && !mode_.fixes) return;
  if (has_pending && mode_.is_alone) {
    std::vector<Version> shown;
    std::ranges::copy_if(versions, std::back_inserter(shown), fits);
    const auto is_late_put = [](const Version& v) { return v.may_land_late && !v.is_update; };
    if (std::ranges::all_of(shown, is_late_put)) note_landing(key, shown);
  }
  if (!narrows_ || (cell.is_unsettled && !contract_.is_linearizable)) return;
  const auto before = contract_.needs_sync && !has_pending ? versions : std::vector<Version>();
  const auto is_ruled_out = [&](const Version& v) { return !v.may_land_late && !fits(v); };
  if (std::erase_if(versions, is_ruled_out) == 0) return;
  // An update may have landed on one of those versions.
  const auto update = std::ranges::find_if(versions, is_pending_update);
  if (update != versions.end() && fits(*update)) {
    Version landed = *update;
    landed.may_land_late = false;
    versions.push_back(std::move(landed));
  }
  if (versions.size() < before.size() && !cell.is_unsettled) {
    narrow_atomic_calls(before, versions, *space_);
  }
}

// One of the pending versions `shown` has landed. That holds for the store even if a snapshot or
// cursor has shown it, and for all keys of an atomic call.
void KeyAccess::note_landing(const Datum& key, const std::vector<Version>& shown) {
  const Version& first = *std::ranges::min_element(shown, {}, &Version::started);
  const auto is_of_call = [&](const Version& v) { return v.call == first.call; };
  const auto lands_with_it = [&](const Version& v) { return is_of_call(v) && v.is_of_atomic_call; };
  const auto replace = [&](Cell& cell, const auto& is_landed) {
    if (std::ranges::none_of(cell.versions, is_landed)) return;
    std::erase_if(cell.versions,
                  [&](const Version& v) { return !v.may_land_late && v.ended < first.started; });
  };
  for (auto& [name, space] : state_.spaces) {
    const auto found = space.find(key);
    if (name.is_number() || found == space.end()) continue;
    replace(found->second, is_of_call);
    if (!std::ranges::all_of(shown, lands_with_it)) continue;
    for (auto& entry : space) replace(entry.second, lands_with_it);
  }
}

bool KeyAccess::sees_such(const Datum& key, const std::function<bool(const Version&)>& fits) {
  if (!mode_.checks) return true;
  const auto found = space_->find(key);
  if (found == space_->end()) return fits(Version{});
  const auto may_be_shown = [&](const Version& v) { return is_visible(v) && fits(v); };
  if (std::ranges::none_of(found->second.versions, may_be_shown)) return false;
  narrow(key, found->second, fits);
  return true;
}

bool KeyAccess::sees_other_than(const Datum& key, const Datum& value) {
  return sees_such(key, [&](const Version& v) {
    return may_be_gone(v) || v.holds != Holds::kValue || v.value != value;
  });
}

bool KeyAccess::sees_absent(const Datum& key) {
  return observe(key, [this](const Version& version) { return may_be_gone(version); });
}

bool KeyAccess::sees_present(const Datum& key) {
  return observe(key, [this](const Version& version) { return may_be_there(version); });
}

// Updates may land any number of times, but they only raise a counter or extend a text.
bool KeyAccess::updates_may_give(const Cell& cell, const Datum& value) const {
  const auto any_update = [&cell](const auto& test) {
    return std::ranges::any_of(
        cell.versions, [&](const Version& v) { return is_pending_update(v) && test(v.value); });
  };
  const bool counts = any_update([](const Datum& by) { return by.is_number(); });
  if (counts && any_update([](const Datum& by) { return by.is_text(); })) return true;
  const auto grows_from = [&](const Datum& old) {
    const std::optional<double> count = counter_in(old);
    if (counts ? !count : !old.is_text()) return true;  // stores differ for a value of another type
    return any_update([&](const Datum& by) {
      if (counts) return counter_in(value) >= count.value_or(0) + by.number();
      const std::string_view text = value.text();
      return text.starts_with(old.text()) && text.substr(old.text().size()).ends_with(by.text());
    });
  };
  return std::ranges::any_of(cell.versions, [&](const Version& v) {
    if (may_be_gone(v) && grows_from(counts ? "0" : "")) return true;
    return !is_pending_update(v) && may_be_there(v) && (may_show(v, value) || grows_from(v.value));
  });
}

bool KeyAccess::sees_value(const Datum& key, const Datum& value) {
  const auto fits = [&](const Version& version) { return may_show(version, value); };
  if (!mode_.checks || !cell_of(key).has_pending_update()) {
    return observe(key, fits, true);
  }
  Cell& cell = (*space_)[key];
  if (!updates_may_give(cell, value)) return false;
  if (!narrows_ || !mode_.fixes || cell.is_unsettled) return true;
  std::erase_if(cell.versions, [](const Version& v) { return !v.may_land_late; });
  const Version update = *std::ranges::find_if(cell.versions, is_pending_update);
  const std::optional<double> count = counter_in(value);
  cell.versions.push_back({.holds = count ? Holds::kCounter : Holds::kValue,
                           .value = count ? Datum::of_number(*count) : value,
                           .call = update.call,
                           .ended = call_.end});
  return true;
}

Mismatch KeyAccess::expectation(const Datum& key) const {
  const Cell& cell = cell_of(key);
  Mismatch mismatch;
  std::vector<std::string> values;
  for (auto version = cell.versions.rbegin(); version != cell.versions.rend(); ++version) {
    if (!is_visible(*version)) continue;
    if (!mismatch.cause && version->call != 0) mismatch.cause = version->call;
    if (version->holds != Holds::kNothing && !may_be_there(*version)) {
      mismatch.detail = "the value of " + brief_text(key) + " has expired";
    }
    if (!may_be_there(*version) || values.size() >= kValuesExpected) continue;
    const std::string value = is_pending_update(*version)
                                  ? "an update by " + brief_text(version->value)
                              : version->holds == Holds::kAnything ? "any value"
                                                                   : brief_text(version->value);
    if (std::ranges::count(values, value) == 0) values.push_back(value);
  }
  if (may_be_absent(cell)) values.emplace_back("nothing");
  for (const std::string& value : values) {
    mismatch.expected += (mismatch.expected.empty() ? "" : " or ") + value;
  }
  return mismatch;
}

Version KeyAccess::version_of(Datum value, double ttl_ms) const {
  Version version{Holds::kValue, std::move(value)};
  if (ttl_ms == 0) ttl_ms = contract_.ttl_ms;
  if (ttl_ms == 0) return version;
  version.expires_from = call_.reply.is_ok() ? call_.reply.called_ms + ttl_ms : 0;
  if (call_.reply.is_ok()) version.expires_by = call_.reply.returned_ms + ttl_ms;
  return version;
}

void KeyAccess::replace_older(Cell& cell) const {
  const auto is_replaced = [this](const Version& old) {
    return !old.may_land_late &&
           (mode_.effect == Effect::kCertain || old.ended < call_.start || old.call == index_);
  };
  if (contract_.sees_latest()) {
    std::erase_if(cell.versions, is_replaced);
    cell.is_unsettled = !std::ranges::all_of(cell.versions, &Version::may_land_late);
  } else if (contract_.reads_own_writes) {
    // Another client's write may arrive at any time, so a client replaces only its own.
    for (Version& old : cell.versions) {
      if (is_replaced(old) && (old.call == 0 || old.writer == session_))
        old.hidden_from |= session_;
    }
  }
  if (mode_.pruner != nullptr && cell.versions.size() > cell.prune_above) {
    mode_.pruner->prune(cell, call_.start);
  }
}

void KeyAccess::write(const Datum& key, std::span<const Version> versions) {
  if (mode_.effect == Effect::kNone || versions.empty()) return;
  Cell& cell = (*space_)[key];
  std::vector<Version> with_merges;
  if ((cell.updated_by & ~session_) != 0) {
    with_merges.push_back({.holds = Holds::kAnything});
    with_merges.insert(with_merges.end(), versions.begin(), versions.end());
    versions = with_merges;
  }
  note_unsynced(key, cell, versions);
  if (mode_.effect == Effect::kCertain || mode_.effect == Effect::kSettle) replace_older(cell);
  if (mode_.effect == Effect::kRacing) cell.is_unsettled = true;
  // A store may skip a write that changes nothing.
  const auto is_change = [&](const Version& version) {
    return std::ranges::none_of(state_.unsynced[{call_.invocation.on, key}], [&](const Version& v) {
      return v.call < index_ && have_same_value(v, version);
    });
  };
  const auto add = [&](Cell& to) {
    for (const Version& version : versions) {
      Version& added = to.versions.emplace_back(version);
      added.call = index_;
      added.writer = session_;
      added.hidden_from = 0;
      added.may_land_late = mode_.effect == Effect::kLate;
      added.is_of_atomic_call =
          mode_.is_atomic && (added.may_land_late || (mode_.may_be_undone && is_change(version)));
      added.started = call_.start;
      added.ended = call_.end;
    }
  };
  add(cell);
  if (mode_.may_be_undone) note_unsynced(key, cell, {});
  for (auto& [handle, cursor] : state_.cursors) {
    const bool is_weak = contract_.cursors == Contract::Cursors::kWeak;
    // The cursor of a transaction may show its writes, also if those of the store show none.
    if ((is_weak || cursor.space.is_number()) && cursor.space == call_.invocation.on)
      add(cursor.view[key]);
  }
  // A further delete of the same call cannot overfill the store.
  if (std::exchange(has_written_, true) && versions.size() == 1 &&
      versions[0].holds == Holds::kNothing)
    return;
  const std::optional<double>& capacity = contract_.capacity;
  if (capacity && static_cast<double>(keys_held_in(state_, *capacity)) > *capacity) {
    state_.evictable_upto = std::max(state_.evictable_upto, index_);
  }
}

void KeyAccess::note_update(const Datum& key) {
  if (mode_.effect != Effect::kNone && !contract_.sees_latest())
    (*space_)[key].updated_by |= session_;
}

// A durable write makes the earlier ones irrelevant, unless the store may skip it as a repeat.
void KeyAccess::note_unsynced(const Datum& key, const Cell& cell, std::span<const Version> next) {
  if (mode_.may_be_undone) {
    return add_missing_versions(cell.versions, state_.unsynced[{call_.invocation.on, key}]);
  }
  if (state_.unsynced.empty() || mode_.effect != Effect::kCertain || !contract_.sees_latest())
    return;
  const auto found = state_.unsynced.find({call_.invocation.on, key});
  if (found == state_.unsynced.end()) return;
  // A later step of the same call may restore the value.
  const auto is_on_key = [&](const Datum& item) { return item["key"] == key || item.at(0) == key; };
  const bool may_repeat =
      mode_.shares_keys ||
      std::ranges::find_first_of(next, cell.versions, have_same_value) != next.end() ||
      std::ranges::count_if(call_.invocation.arguments.at(0).items(), is_on_key) > 1;
  if (!may_repeat) state_.unsynced.erase(found);
}

bool Cell::has_pending() const { return std::ranges::any_of(versions, &Version::may_land_late); }

bool Cell::has_pending_update() const { return std::ranges::any_of(versions, is_pending_update); }

std::size_t keys_held_in(const MapState& state, double enough) {
  std::size_t held = 0;
  for (const auto& [name, space] : state.spaces) {
    for (auto entry = space.begin(); !name.is_number() && entry != space.end(); ++entry) {
      const auto is_value = [](const Version& v) { return v.holds != Holds::kNothing; };
      if (std::ranges::none_of(entry->second.versions, is_value)) continue;
      if (static_cast<double>(++held) > enough) return held;
    }
  }
  return held;
}

}  // namespace causalcheck::model
