#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "checker/model/contract.h"

namespace causalcheck::model {

/// A value that a call gave to a key, or may have. It took effect between `start` and `end`.
struct KeyChange {
  Datum key{};
  Datum value{};         // of a delete: `absent_value`
  std::size_t call = 0;  // an index into History::api_calls; 0 for the empty store and for eviction
  Position start = 0;
  Position end = 0;          // kNever if it may take effect at any later time, or never
  bool is_replaced = false;  // by a later step of its call
  bool is_real = false;      // the key certainly had another value before, and this one after
};

/// The changes of each key, by their start. The first one of each is the empty store.
using KeyChanges = std::map<Datum, std::vector<KeyChange>>;

/// What a read or a notification shows for a key without a value.
[[nodiscard]] Datum absent_value(const Contract& contract);

/// Whether the changes that `verb` makes follow from its call and result alone.
[[nodiscard]] bool has_known_changes(ApiVerb verb);

/// None if a call of the history has no known changes.
[[nodiscard]] std::optional<KeyChanges> changes_in(const History& history,
                                                   const Contract& contract);

}  // namespace causalcheck::model
