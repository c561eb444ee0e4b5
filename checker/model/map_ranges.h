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
  /// A part of `space` outside which it contains no key.
  [[nodiscard]] std::pair<Space::iterator, Space::iterator> within(Space& space) const;
};

/// `result` has keys, or [key, value] pairs.
[[nodiscard]] std::optional<Mismatch> check_listing(KeyAccess& keys, const KeyRange& range,
                                                    const Datum& result);
[[nodiscard]] std::optional<Mismatch> check_count(KeyAccess& keys, const KeyRange& range,
                                                  const Datum& result);
[[nodiscard]] std::optional<Mismatch> check_values(KeyAccess& keys, const Datum& result);
[[nodiscard]] std::optional<Mismatch> check_keys_with(KeyAccess& keys, const Datum& value,
                                                      const Datum& result);
/// Of ApiVerb::kNext, kPrev and kSeek. Moves `cursor`.
[[nodiscard]] std::optional<Mismatch> check_move(KeyAccess& keys, OpenCursor& cursor,
                                                 const Invocation& move, const Datum& result);

}  // namespace causalcheck::model
