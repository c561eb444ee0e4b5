#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "checker/model/accesses.h"

// Finds the writes that a read may show without a pass over all writes of its key.

namespace causalcheck::model {

/// Lists of writes, laid out one after another in numbered slots. Each key has a list for each
/// KeyWrite::Leaves, and one for each value. Every list is in the order of the calls' starts.
class VersionIndex {
 public:
  struct Slots {
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  /// `accesses` outlives this object.
  explicit VersionIndex(const Accesses& accesses);

  /// Lists that together have every write that `read` may show. Some may be empty.
  [[nodiscard]] std::array<Slots, 3> lists_for(const KeyRead& read) const;
  [[nodiscard]] const std::vector<std::size_t>& writes() const { return writes_; }
  /// The two are equal for a write that is in one list.
  [[nodiscard]] const std::array<std::size_t, 2>& slots_of(std::size_t write) const {
    return slots_[write];
  }

 private:
  struct KeyLists {
    Slots deletes{};
    Slots puts{};
    Slots updates{};
    Slots by_value{};
  };

  Slots add_list(const AccessedKey& key, KeyWrite::Leaves leaves);
  Slots add_sorted_copy(Slots puts);
  [[nodiscard]] Slots puts_of(const Datum& value, Slots by_value) const;

  const Accesses& accesses_;
  std::vector<KeyLists> lists_{};                  // by key
  std::vector<std::size_t> writes_{};              // by slot
  std::vector<std::array<std::size_t, 2>> slots_;  // by write
};

/// For one session, since when the write in each slot is stale. It is a tree of maxima.
class StaleSlots {
 public:
  explicit StaleSlots(std::size_t slots);

  void set(std::size_t slot, Position stale_from);
  /// The first slot from `slot` on that was not stale before `limit`, or else the number of slots.
  [[nodiscard]] std::size_t next_fresh(std::size_t slot, Position limit) const;

 private:
  std::size_t leaves_;
  std::vector<Position> latest_;  // node i has the children 2i and 2i + 1
};

}  // namespace causalcheck::model
