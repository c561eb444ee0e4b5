#include "checker/rows/number_rows.h"

#include <algorithm>

namespace causalcheck {
namespace {

std::uint32_t levels_for(std::uint32_t entries, std::uint32_t bits) {
  std::uint32_t levels = 0;
  for (std::uint64_t room = std::uint64_t{1} << bits; room < entries; room <<= bits) ++levels;
  return levels;
}

}  // namespace

void NumberRows::reset(std::uint32_t width, std::uint32_t parts, std::uint32_t one_piece_most) {
  one_piece_ = parts == 0 && width <= one_piece_most;
  // Four numbers suit vector instructions.
  piece_ = one_piece_ ? std::max((width + 3) / 4 * 4, 4U) : kPiece;
  row_level_ = one_piece_ ? 0 : levels_for(width, kBits);
  table_level_ = levels_for(parts, kBits);
  last_owner_ = 0;
  pieces_ = 0;
  numbers_.clear();
  owners_.clear();
  free_.clear();
  new_piece(0);
}

std::uint32_t NumberRows::new_piece(std::uint32_t owner) {
  if (!free_.empty()) {
    const std::uint32_t piece = free_.back();
    free_.pop_back();
    owners_[piece] = owner;
    std::fill_n(&numbers_[index(piece, 0)], piece_, 0U);
    return piece;
  }
  const auto piece = static_cast<std::uint32_t>(pieces_++);
  if (numbers_.size() < pieces_ * piece_) numbers_.grow_to(pieces_ * piece_, 0);
  if (!one_piece_) owners_.push_back(owner);
  return piece;
}

std::uint32_t NumberRows::writable(std::uint32_t piece, std::uint32_t owner) {
  if (piece != 0 && owners_[piece] == owner) return piece;
  const std::uint32_t copy = new_piece(owner);
  if (piece != 0) {
    std::copy_n(&numbers_[index(piece, 0)], piece_, &numbers_[index(copy, 0)]);
  }
  return copy;
}

void NumberRows::copy_piece(Row& to, Row from) {
  if (to.root == 0) {
    if (from.root == 0) return;
    to.root = new_piece(0);
  }
  std::copy_n(&numbers_[index(from.root, 0)], piece_, &numbers_[index(to.root, 0)]);
}

void NumberRows::put(Row& row, std::uint32_t entry, std::uint32_t value, std::uint32_t level) {
  const std::uint32_t owner = own(row);
  row.root = writable(row.root, owner);
  std::uint32_t piece = row.root;
  for (; level > 0; --level) {
    const std::size_t place = index(piece, entry >> (level * kBits) & (kPiece - 1));
    piece = writable(numbers_[place], owner);
    numbers_[place] = piece;
  }
  numbers_[index(piece, entry & (kPiece - 1))] = value;
}

// `larger_of` says what becomes of two entries at one place, and answers the first where that is
// no less.
template <class LargerOf>
std::uint32_t NumberRows::merged_pieces(std::uint32_t into, std::uint32_t from, std::uint32_t owner,
                                        LargerOf larger_of) {
  if (into == from || from == 0) return into;
  if (into == 0) return from;
  bool takes_all = true;  // `from` is no less anywhere
  for (std::uint32_t i = 0; i < kPiece; ++i) {
    const std::uint32_t own = numbers_[index(into, i)];
    const std::uint32_t other = numbers_[index(from, i)];
    const std::uint32_t larger = larger_of(own, other);
    takes_all = takes_all && larger == other;
    if (larger == own) continue;
    into = writable(into, owner);
    numbers_[index(into, i)] = larger;
  }
  if (!takes_all) return into;
  give_back(into, owner);
  return from;
}

std::uint32_t NumberRows::merged(std::uint32_t into, std::uint32_t from, std::uint32_t level,
                                 std::uint32_t owner) {
  return merged_pieces(into, from, owner, [=, this](std::uint32_t own, std::uint32_t other) {
    return level == 0 ? std::max(own, other) : merged(own, other, level - 1, owner);
  });
}

std::uint32_t NumberRows::merged_table(std::uint32_t into, std::uint32_t from, std::uint32_t level,
                                       std::uint32_t owner) {
  return merged_pieces(into, from, owner, [=, this](std::uint32_t own, std::uint32_t other) {
    return level == 0 ? merged(own, other, row_level_, owner)
                      : merged_table(own, other, level - 1, owner);
  });
}

void NumberRows::merge_part(Row& table, std::uint32_t topic, Row row) {
  if (row.root == 0) return;
  const std::uint32_t before = part(table, topic).root;
  const std::uint32_t after = merged(before, row.root, row_level_, own(table));
  if (after != before) put(table, topic, after, table_level_);
}

void NumberRows::raise_part(Row& table, std::uint32_t topic, std::uint32_t entry,
                            std::uint32_t value) {
  Row row{part(table, topic).root, own(table)};
  if (at(row, entry) >= value) return;
  put(row, entry, value, row_level_);
  put(table, topic, row.root, table_level_);
}

}  // namespace causalcheck
