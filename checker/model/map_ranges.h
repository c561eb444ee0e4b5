#pragma once

#include <optional>
#include <string>
#include <utility>

#include "checker/model/map_state.h"

// The reads of the map's model that cover many keys. Each returns none if `result` is possible.

namespace causalcheck::model {

/// Which keys a call covers, and in which order it returns them.
struct KeyRange {
  Datum bounds{};  // with gt, gte, lt, lte, reverse and limit, each optional
  std::optional<std::string> prefix{};
  bool is_ordered = false;

  [[nodiscard]] bool contains(const Datum& key) const;
  /// A part of the map `space` outside which it contains no key.
  template <class Map, class Iterator = typename Map::iterator>
  [[nodiscard]] std::pair<Iterator, Iterator> within(Map& space) const {
    const Datum low = prefix ? Datum(*prefix) : bounds[bounds["gt"].is_null() ? "gte" : "gt"];
    const Datum& high = bounds[bounds["lt"].is_null() ? "lte" : "lt"];
    const auto first = space.lower_bound(low);
    if (high.is_null()) return {first, space.end()};
    return {first, high < low ? first : space.upper_bound(high)};
  }
  /// The same without the keys after `rows`, if those reach the limit. It contains their keys.
  [[nodiscard]] std::pair<Space::iterator, Space::iterator> within_page(
      Space& space, const std::vector<Datum>& rows) const;
};

/// Of a call that takes a prefix, a range or no argument.
[[nodiscard]] KeyRange range_of(const Invocation& call, const Contract& contract);
/// A move is a scan with a limit of 1 from where the cursor stands.
[[nodiscard]] KeyRange range_ahead(const OpenCursor& cursor, const Invocation& move);
[[nodiscard]] inline const Datum& key_of_row(const Datum& row) {
  return row.is_list() ? row.at(0) : row;
}

/// `result` has keys, or [key, value] pairs.
[[nodiscard]] std::optional<Mismatch> check_listing(KeyAccess& keys, const KeyRange& range,
                                                    const Datum& result);
[[nodiscard]] std::optional<Mismatch> check_count(KeyAccess& keys, const KeyRange& range,
                                                  const Datum& result);
/// Replaces each of `states`, in which the count `call` is possible, by one for each choice of the
/// keys that it has counted. It leaves a state alone if too many keys are in doubt.
void split_by_count(std::vector<MapState>& states, const Contract& contract, const ApiCall& call,
                    const StepMode& mode);
[[nodiscard]] std::optional<Mismatch> check_values(KeyAccess& keys, const Datum& result);
[[nodiscard]] std::optional<Mismatch> check_keys_with(KeyAccess& keys, const Datum& value,
                                                      const Datum& result);
/// Of ApiVerb::kNext, kPrev and kSeek. Moves `cursor`.
[[nodiscard]] std::optional<Mismatch> check_move(KeyAccess& keys, OpenCursor& cursor,
                                                 const Invocation& move, const Datum& result);

}  // namespace causalcheck::model
