#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "checker/model/map_state.h"

// The states that a map may be in, kept as a product so that independent keys do not multiply them.
//
// One MapState has the possible versions of every key. That is exact until a call on several keys
// ties their versions together, as two racing batches do. Such keys form a knot, which lists their
// possible combinations. A call is applied only to its own keys and to the knots that have them.

namespace causalcheck::model {

using MapStates = std::vector<MapState>;

/// Makes `into` stand for `other` too, if one state can do that exactly: they differ in the
/// versions of at most one key.
[[nodiscard]] bool merge_states(MapState& into, const MapState& other);

class PossibleMaps {
 public:
  /// What a change needs of the map.
  struct Needs {
    std::vector<KeyPlace> places{};
    bool is_wide = false;    // all keys, and the handles
    bool ties_keys = false;  // it may add states, so it has to see the product of its knots
  };
  /// Replaces states by their successors. It returns false if none is left.
  using Change = std::function<bool(MapStates&)>;

  /// Every possible version of every key, without the knots.
  [[nodiscard]] MapState& merged() { return merged_.front(); }
  [[nodiscard]] bool has_knots() const { return !knots_.empty(); }
  /// The merged state alone. A change that ties no keys may work on it while there are no knots.
  [[nodiscard]] MapStates& in_place() { return merged_; }
  /// A copy of these keys of the merged state.
  [[nodiscard]] MapState slice(const std::vector<KeyPlace>& places) const;

  /// Applies `change`, possibly more than once. After false, this object is of no further use.
  [[nodiscard]] bool update(const Needs& needs, const Change& change);
  /// Whether the last update had too many combinations, and now allows some impossible ones.
  [[nodiscard]] bool has_cut_knots() const { return has_cut_knots_; }
  /// Applies `change`, which treats each key by itself, to all states.
  void for_each_part(const std::function<void(MapState&)>& change);

 private:
  struct Knot {
    std::set<KeyPlace> places{};
    MapStates combinations{};  // each has only `places`
  };

  [[nodiscard]] std::vector<Knot> take_knots(const Needs& needs);
  [[nodiscard]] static MapStates expanded(const MapStates& states, const Knot& knot);
  void store(MapStates states, bool is_whole);

  MapStates merged_{MapState{}};
  std::map<KeyPlace, Knot> knots_{};            // by their first place
  std::map<KeyPlace, KeyPlace> first_place_{};  // of the knot that has a place
  bool has_cut_knots_ = false;
};

}  // namespace causalcheck::model
