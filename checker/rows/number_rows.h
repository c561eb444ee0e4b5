#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "checker/rows/growing_array.h"

namespace causalcheck {

/// Rows of numbers, one number for each client, that grow and are compared entry by entry: pasts.
///
/// Most entries of most rows are 0, and rows have much in common: a message's past is that of the
/// message it answers, and one entry more. So a long row is a tree of pieces with sixteen entries
/// each. A piece of zeros is not there, and rows share the pieces in which they agree: copying a
/// row costs nothing, and a change copies the pieces on the way to it. Memory follows what was
/// changed. A row that fits into one piece is just that piece, and copying it copies the numbers.
///
/// A *table* is a row of rows, one for each topic, in the same pieces.
class NumberRows {
 public:
  /// One row. A value; only its NumberRows can read it. Two rows never hold the right to change one
  /// piece: use copy(), not assignment, for a row that goes on changing.
  struct Row {
    std::uint32_t root = 0;   // a piece; 0: all entries are 0
    std::uint32_t owner = 0;  // who may change pieces in place; 0: nobody yet
  };

  /// Rows of at most so many entries are one piece.
  static constexpr std::uint32_t kOnePieceMost = 128;

  /// Forgets all rows. From now on rows have `width` entries, and tables `parts` of them; without
  /// tables `parts` is 0. Who uses few rows again and again may have wider ones in one piece.
  void reset(std::uint32_t width, std::uint32_t parts,
             std::uint32_t one_piece_most = kOnePieceMost);

  /// Room for `rows` more rows, where each is one piece.
  void expect(std::size_t rows) {
    const std::size_t needed = (pieces_ + rows) * piece_;
    if (!one_piece_ || needed <= numbers_.size()) return;
    numbers_.grow_to(numbers_.next_size(needed, piece_), 0);
  }

  [[nodiscard]] std::uint32_t at(Row row, std::uint32_t entry) const {
    if (row_level_ == 0) return numbers_[index(row.root, entry)];
    return at_level(row.root, entry, row_level_);
  }
  /// Makes the entry `value`, if it is less.
  void raise(Row& row, std::uint32_t entry, std::uint32_t value) {
    if (one_piece_) {
      if (row.root == 0) row.root = new_piece(0);
      std::uint32_t& number = numbers_[index(row.root, entry)];
      number = number < value ? value : number;
    } else if (at(row, entry) < value) {
      put(row, entry, value, row_level_);
    }
  }
  /// Makes `to` equal to `from`.
  void copy(Row& to, Row& from) {
    if (one_piece_) {
      copy_piece(to, from);
    } else {
      to = {from.root, 0};
      from.owner = 0;
    }
  }
  /// Makes every entry of `into` the larger one of both. REQUIRES: `from` was copied since it was
  /// changed last, or does not change any more.
  void merge(Row& into, Row from) {
    if (from.root == 0) return;
    if (one_piece_) {
      merge_piece(into, from);
    } else {
      into.root = merged(into.root, from.root, row_level_, own(into));
    }
  }
  /// Makes the entry 0.
  void forget(Row& row, std::uint32_t entry) {
    if (at(row, entry) == 0) return;
    if (one_piece_) {
      numbers_[index(row.root, entry)] = 0;
    } else {
      put(row, entry, 0, row_level_);
    }
  }
  void clear(Row& row) {
    if (one_piece_ && row.root != 0) {
      for (std::uint32_t i = 0; i < piece_; ++i) numbers_[index(row.root, i)] = 0;
    } else {
      row = {};
    }
  }

  // Comparisons, with a row of these or of other rows as wide.
  /// Whether some entry of `marks` that is not 0 is reached in `row`: row[i] >= marks[i].
  [[nodiscard]] bool reaches(Row row, const NumberRows& others, Row marks) const {
    return any(row.root, others, marks.root, row_level_, [](std::uint32_t own, std::uint32_t mark) {
      return unsigned{mark != 0} & unsigned{own >= mark};
    });
  }
  /// Whether some entry of `marks` that is not 0 is passed in `row`: row[i] > marks[i].
  [[nodiscard]] bool passes(Row row, const NumberRows& others, Row marks) const {
    return any(row.root, others, marks.root, row_level_, [](std::uint32_t own, std::uint32_t mark) {
      return unsigned{mark != 0} & unsigned{own > mark};
    });
  }
  /// Whether no entry of `row` is less than that of `marks`.
  [[nodiscard]] bool covers(Row row, Row marks) const {
    return !any(row.root, *this, marks.root, row_level_,
                [](std::uint32_t own, std::uint32_t mark) { return unsigned{own < mark}; });
  }
  /// Calls `visit(entry, value)` for each entry that is not 0, in order.
  template <class Visit>
  void for_each(Row row, Visit visit) const {
    each(row.root, row_level_, 0, visit);
  }

  // Tables. Each is a Row, too, and only these functions understand it.
  [[nodiscard]] Row part(Row table, std::uint32_t topic) const {
    return {at_level(table.root, topic, table_level_), 0};
  }
  /// Merges `row` into the table's row of `topic`. REQUIRES: as merge().
  void merge_part(Row& table, std::uint32_t topic, Row row);
  /// Raises one entry of the table's row of `topic`.
  void raise_part(Row& table, std::uint32_t topic, std::uint32_t entry, std::uint32_t value);
  /// The table's row of `topic` as it is now, whatever becomes of the table.
  [[nodiscard]] Row frozen_part(Row& table, std::uint32_t topic) const {
    table.owner = 0;
    return part(table, topic);
  }
  /// The same as copy() and merge(), for tables.
  void copy_table(Row& to, Row& from) {
    to = {from.root, 0};
    from.owner = 0;
  }
  void merge_table(Row& into, Row from) {
    if (from.root != 0) into.root = merged_table(into.root, from.root, table_level_, own(into));
  }

  /// How much memory the pieces take, in bytes.
  [[nodiscard]] std::size_t bytes() const {
    return (pieces_ * piece_ + owners_.size()) * sizeof(std::uint32_t);
  }

 private:
  static constexpr std::uint32_t kBits = 4;
  static constexpr std::uint32_t kPiece = 1U << kBits;

  [[nodiscard]] std::size_t index(std::uint32_t piece, std::uint32_t entry) const {
    return std::size_t{piece} * piece_ + entry;
  }
  [[nodiscard]] std::uint32_t at_level(std::uint32_t piece, std::uint32_t entry,
                                       std::uint32_t level) const {
    for (; level > 0 && piece != 0; --level) {
      piece = numbers_[index(piece, entry >> (level * kBits) & (kPiece - 1))];
    }
    return piece == 0 ? 0 : numbers_[index(piece, entry & (kPiece - 1))];
  }
  std::uint32_t own(Row& row) {
    if (row.owner == 0) row.owner = ++last_owner_;
    return row.owner;
  }
  std::uint32_t new_piece(std::uint32_t owner);
  void give_back(std::uint32_t piece, std::uint32_t owner) {
    if (owners_[piece] == owner) free_.push_back(piece);
  }
  /// `piece`, or a copy of it, that `owner` may change.
  std::uint32_t writable(std::uint32_t piece, std::uint32_t owner);
  /// The four entries of a usual run cost no loop.
  template <class Visit>
  static void for_entries(std::uint32_t width, Visit visit) {
    if (width == 4) return visit(0U), visit(1U), visit(2U), visit(3U);
    for (std::uint32_t i = 0; i < width; ++i) visit(i);
  }
  void copy_piece(Row& to, Row from);
  void merge_piece(Row& into, Row from) {
    if (into.root == 0) into.root = new_piece(0);
    std::uint32_t* const own = &numbers_[index(into.root, 0)];
    const std::uint32_t* const other = &numbers_[index(from.root, 0)];
    const std::uint32_t width = piece_;
    for_entries(width, [&](std::uint32_t i) { own[i] = own[i] < other[i] ? other[i] : own[i]; });
  }
  void put(Row& row, std::uint32_t entry, std::uint32_t value, std::uint32_t level);
  template <class LargerOf>
  std::uint32_t merged_pieces(std::uint32_t into, std::uint32_t from, std::uint32_t owner,
                              LargerOf larger_of);
  std::uint32_t merged(std::uint32_t into, std::uint32_t from, std::uint32_t level,
                       std::uint32_t owner);
  std::uint32_t merged_table(std::uint32_t into, std::uint32_t from, std::uint32_t level,
                             std::uint32_t owner);

  template <class Holds>
  bool any(std::uint32_t row, const NumberRows& others, std::uint32_t marks, std::uint32_t level,
           Holds holds) const {
    if (marks == 0) return false;  // no comparison holds for a mark of 0
    const std::uint32_t* const own = &numbers_[index(row, 0)];
    const std::uint32_t* const mark = &others.numbers_[index(marks, 0)];
    unsigned found = 0;  // a number, and no branches: vector instructions do the rest
    const std::uint32_t width = piece_;
    if (level == 0) {
      for_entries(width, [&](std::uint32_t i) { found |= holds(own[i], mark[i]); });
      return found != 0;
    }
    for (std::uint32_t i = 0; i < width && found == 0; ++i) {
      found = unsigned{any(own[i], others, mark[i], level - 1, holds)};
    }
    return found != 0;
  }
  template <class Visit>
  void each(std::uint32_t piece, std::uint32_t level, std::uint32_t first, Visit& visit) const {
    if (piece == 0) return;
    for (std::uint32_t i = 0; i < piece_; ++i) {
      const std::uint32_t number = numbers_[index(piece, i)];
      const std::uint32_t entry = (first << kBits) + i;
      if (number != 0 && level == 0) visit(entry, number);
      if (number != 0 && level > 0) each(number, level - 1, entry, visit);
    }
  }

  std::uint32_t piece_ = kPiece;   // entries of a piece
  std::uint32_t row_level_ = 0;    // pieces above the numbers of a row
  std::uint32_t table_level_ = 0;  // pieces above the rows of a table
  bool one_piece_ = true;          // rows are copied by their numbers, and never shared
  std::uint32_t last_owner_ = 0;
  std::size_t pieces_ = 0;                 // that were given out, or are free
  GrowingArray<std::uint32_t> numbers_{};  // piece after piece; the first one is all zeros
  GrowingArray<std::uint32_t> owners_{};   // of each piece
  std::vector<std::uint32_t> free_{};      // pieces that nobody refers to
};

}  // namespace causalcheck
