#include "checker/model/possible_maps.h"

#include <algorithm>
#include <utility>

namespace causalcheck::model {
namespace {

constexpr std::size_t kCombinationsMax = 256;
// Uniting versions takes quadratic time.
constexpr std::size_t kMergedVersionsMax = 32;
constexpr std::size_t kViewedVersionsMax = 256;  // a cursor may show anything in a key with more

const Cell& cell_at(const MapState& state, const KeyPlace& place) {
  static const Cell kUnwritten;
  const auto space = state.spaces.find(place.first);
  if (space == state.spaces.end()) return kUnwritten;
  const auto found = space->second.find(place.second);
  return found == space->second.end() ? kUnwritten : found->second;
}

void copy_place(const KeyPlace& place, const MapState& from, MapState& to) {
  if (!from.spaces.contains(place.first) && place.first.is_number()) return;
  to.spaces[place.first][place.second] = cell_at(from, place);
  const auto unsynced = from.unsynced.find(place);
  if (unsynced == from.unsynced.end()) {
    to.unsynced.erase(place);
  } else {
    to.unsynced[place] = unsynced->second;
  }
}

void unite_versions(const std::vector<Version>& from, std::vector<Version>& to) {
  for (const Version& version : from) {
    if (std::ranges::contains(to, version)) continue;
    const auto is_later = [&](const Version& other) { return other.call > version.call; };
    to.insert(std::ranges::find_if(to, is_later), version);
  }
}

void unite_cells(const Cell& from, Cell& to) {
  unite_versions(from.versions, to.versions);
  to.is_unsettled = to.is_unsettled || from.is_unsettled;
  to.updated_by |= from.updated_by;
}

/// Adds the places of `one` at which `other` differs.
void add_differences(const MapState& one, const MapState& other, std::set<KeyPlace>& places) {
  for (const auto& [name, space] : one.spaces) {
    for (const auto& [key, cell] : space) {
      if (cell != cell_at(other, {name, key})) places.emplace(name, key);
    }
  }
  for (const auto& [place, versions] : one.unsynced) {
    const auto found = other.unsynced.find(place);
    if (found == other.unsynced.end() || found->second != versions) places.insert(place);
  }
}

/// Lets the cursors of `to` show what those of `from` may. If that `is_slice`, its views have only
/// the versions that were written since it was made.
void unite_views(const MapState& from, MapState& to, bool is_slice = false) {
  for (const auto& [handle, cursor] : from.cursors) {
    Space& view = to.cursors.try_emplace(handle, cursor).first->second.view;
    for (auto entry = view.begin(); !is_slice && entry != view.end(); ++entry) {
      if (!cursor.view.contains(entry->first)) unite_cells({}, entry->second);
    }
    for (auto [key, cell] : cursor.view) {
      if (is_slice) std::erase(cell.versions, Version{});
      Cell& united = view[key];
      if (united == cell) continue;
      unite_cells(cell, united);
      if (united.versions.size() > kViewedVersionsMax) united = {{{Version::Holds::kAnything}}};
    }
  }
}

bool have_same_undoing(const MapState& one, const MapState& other) {
  return std::ranges::equal(one.unsynced, other.unsynced, [](const auto& a, const auto& b) {
    return a.first == b.first && std::ranges::is_permutation(a.second, b.second);
  });
}

/// The keys of the two states differ only at `places`.
void unite_states(const MapState& from, const std::set<KeyPlace>& places, MapState& to) {
  for (const KeyPlace& place : places) {
    unite_cells(cell_at(from, place), to.spaces[place.first][place.second]);
    const auto unsynced = from.unsynced.find(place);
    if (unsynced != from.unsynced.end()) unite_versions(unsynced->second, to.unsynced[place]);
  }
  unite_views(from, to);
  to.evictable_upto = std::max(to.evictable_upto, from.evictable_upto);
}

MapStates restricted_to(const std::set<KeyPlace>& places, const MapStates& states) {
  MapStates parts;
  for (const MapState& state : states) {
    MapState part;
    for (const KeyPlace& place : places) copy_place(place, state, part);
    const auto takes_it = [&part](MapState& other) { return merge_states(other, part); };
    if (std::ranges::none_of(parts, takes_it)) parts.push_back(std::move(part));
  }
  return parts;
}

}  // namespace

bool merge_states(MapState& into, const MapState& other) {
  if (into.spaces.size() != other.spaces.size()) return false;
  std::pair<Cell*, const Cell*> differing{};
  auto their_space = other.spaces.begin();
  for (auto& [name, space] : into.spaces) {
    if (name != their_space->first || space.size() != their_space->second.size()) return false;
    auto theirs = (their_space++)->second.begin();
    for (auto ours = space.begin(); ours != space.end(); ++ours, ++theirs) {
      if (*ours == *theirs) continue;
      if (differing.first != nullptr || ours->first != theirs->first) return false;
      differing = {&ours->second, &theirs->second};
    }
  }
  if (into.evictable_upto != other.evictable_upto || !have_same_undoing(into, other) ||
      into.timers_ran_ms != other.timers_ran_ms) {
    return false;
  }
  const auto [own, added] = differing;
  const auto in_force = [](const Cell& cell) {
    return static_cast<std::size_t>(
        std::ranges::count(cell.versions, false, &Version::may_land_late));
  };
  if (own != nullptr) {
    if (own->is_unsettled || added->is_unsettled) return false;
    if (in_force(*own) + in_force(*added) > kMergedVersionsMax) return false;
    unite_cells(*added, *own);
  }
  unite_views(other, into);
  return true;
}

MapState PossibleMaps::slice(const std::vector<KeyPlace>& places) const {
  const MapState& all = merged_.front();
  MapState part{.timers_ran_ms = all.timers_ran_ms, .evictable_upto = all.evictable_upto};
  for (const auto& [name, space] : all.spaces) {
    if (!name.is_number()) part.spaces[name];
  }
  for (const KeyPlace& place : places) copy_place(place, all, part);
  return part;
}

std::vector<PossibleMaps::Knot> PossibleMaps::take_knots(const Needs& needs) {
  std::vector<Knot> taken;
  const auto take = [&](const KeyPlace& first) {
    taken.push_back(std::move(knots_.extract(first).mapped()));
    for (const KeyPlace& place : taken.back().places) first_place_.erase(place);
  };
  while (needs.is_wide && !knots_.empty()) take(knots_.begin()->first);
  for (const KeyPlace& place : needs.places) {
    const auto found = first_place_.find(place);
    if (found != first_place_.end()) take(found->second);
  }
  return taken;
}

MapStates PossibleMaps::expanded(const MapStates& states, const Knot& knot) {
  MapStates product;
  for (const MapState& state : states) {
    for (const MapState& combination : knot.combinations) {
      MapState& next = product.emplace_back(state);
      for (const KeyPlace& place : knot.places) copy_place(place, combination, next);
    }
  }
  return product;
}

bool PossibleMaps::update(const Needs& needs, const Change& change) {
  has_cut_knots_ = false;
  std::vector<Knot> knots = take_knots(needs);
  if (knots.empty() && !needs.ties_keys) return change(merged_);
  // After a crash a read of one key may tell the fate of others.
  const bool is_whole = needs.is_wide || !merged().unsynced.empty();
  MapStates states;
  states.push_back(is_whole ? merged() : slice(needs.places));
  for (const auto& [handle, cursor] : merged().cursors) {
    states.front().cursors.try_emplace(handle, OpenCursor{cursor.space});
  }
  std::size_t product = 1;
  for (const Knot& knot : knots) {
    product = std::min(product * knot.combinations.size(), kCombinationsMax + 1);
  }
  if (knots.size() == 1 || (needs.ties_keys && product <= kCombinationsMax)) {
    for (const Knot& knot : std::exchange(knots, {})) states = expanded(states, knot);
  }
  for (Knot& knot : knots) {
    MapStates apart = expanded(states, knot);
    if (!change(apart)) return false;
    knot.combinations = restricted_to(knot.places, apart);
  }
  if (!change(states)) return false;
  has_cut_knots_ = needs.ties_keys && !knots.empty();
  store(std::move(states), is_whole);
  for (Knot& knot : knots) {
    const auto is_tied = [this](const KeyPlace& place) { return first_place_.contains(place); };
    if (std::ranges::none_of(knot.places, is_tied)) store(std::move(knot.combinations), false);
  }
  return true;
}

void PossibleMaps::store(MapStates states, bool is_whole) {
  MapState& united = states.front();
  Knot knot;
  for (auto other = states.begin() + 1; other != states.end(); ++other) {
    add_differences(united, *other, knot.places);
    add_differences(*other, united, knot.places);
  }
  if (knot.places.size() > 1) knot.combinations = restricted_to(knot.places, states);
  for (auto other = states.begin() + 1; other != states.end(); ++other) {
    unite_states(*other, knot.places, united);
  }
  if (is_whole) {
    merged() = std::move(united);
  } else {
    unite_views(united, merged(), true);
    for (const auto& [name, space] : united.spaces) {
      merged().spaces[name];
      for (const auto& [key, cell] : space) copy_place({name, key}, united, merged());
    }
  }
  if (knot.combinations.size() < 2) return;
  const auto is_tied = [this](const KeyPlace& place) { return first_place_.contains(place); };
  if (knot.combinations.size() > kCombinationsMax || std::ranges::any_of(knot.places, is_tied)) {
    has_cut_knots_ = true;
    return;
  }
  const KeyPlace first = *knot.places.begin();
  for (const KeyPlace& place : knot.places) first_place_[place] = first;
  knots_[first] = std::move(knot);
}

void PossibleMaps::for_each_part(const std::function<void(MapState&)>& change) {
  change(merged());
  for (auto& [first, knot] : knots_) std::ranges::for_each(knot.combinations, change);
}

}  // namespace causalcheck::model
