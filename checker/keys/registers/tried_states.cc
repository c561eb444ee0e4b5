#include "checker/keys/registers/tried_states.h"

#include <algorithm>

namespace causalcheck::keys {

void TriedStates::Hash::toggle(std::uint64_t item) {
  const auto mix = [](std::uint64_t bits) {
    bits = (bits ^ (bits >> 30U)) * 0xBF58476D1CE4E5B9U;
    bits = (bits ^ (bits >> 27U)) * 0x94D049BB133111EBU;
    return bits ^ (bits >> 31U);
  };
  constexpr std::uint64_t kGamma = 0x9E3779B97F4A7C15U;
  low ^= mix((2 * item + 1) * kGamma);
  high ^= mix((2 * item + 2) * kGamma);
}

void TriedStates::spend(std::uint32_t use) {
  is_spent_[use] = 1;
  sets_.push_back({use, current_, true});
  current_ = static_cast<std::uint32_t>(sets_.size() - 1);
}

void TriedStates::refund() {
  Spent& last = sets_[current_];
  is_spent_[last.use] = 0;
  last.is_current = false;
  current_ = last.rest;
}

bool TriedStates::insert(const Hash& hash, std::size_t& steps) {
  if (4 * size_ >= 3 * table_.size()) grow();
  const std::size_t mask = table_.size() - 1;
  std::size_t at = hash.low & mask;
  for (; table_[at].spent != kVacant; at = (at + 1) & mask) {
    if (table_[at].low != hash.low || table_[at].high != hash.high) continue;
    std::uint32_t set = table_[at].spent;
    for (++steps; !sets_[set].is_current && is_spent_[sets_[set].use] != 0; ++steps) {
      set = sets_[set].rest;
    }
    if (sets_[set].is_current) return false;
  }
  table_[at] = {hash.low, hash.high, current_};
  ++size_;
  return true;
}

void TriedStates::grow() {
  std::vector<Entry> old(std::max<std::size_t>(16, 2 * table_.size()));
  old.swap(table_);
  const std::size_t mask = table_.size() - 1;
  for (const Entry& entry : old) {
    if (entry.spent == kVacant) continue;
    std::size_t at = entry.low & mask;
    while (table_[at].spent != kVacant) at = (at + 1) & mask;
    table_[at] = entry;
  }
}

}  // namespace causalcheck::keys
