#include "checker/model/version_index.h"

#include <algorithm>
#include <bit>
#include <span>

namespace causalcheck::model {

VersionIndex::VersionIndex(const Accesses& accesses)
    : accesses_(accesses), slots_(accesses.writes.size()) {
  writes_.reserve(2 * accesses.writes.size());
  for (const AccessedKey& key : accesses.keys) {
    KeyLists& lists = lists_.emplace_back();
    lists.deletes = add_list(key, KeyWrite::Leaves::kNothing);
    lists.puts = add_list(key, KeyWrite::Leaves::kValue);
    lists.updates = add_list(key, KeyWrite::Leaves::kSomeValue);
    lists.by_value = add_sorted_copy(lists.puts);
  }
}

VersionIndex::Slots VersionIndex::add_list(const AccessedKey& key, KeyWrite::Leaves leaves) {
  const std::size_t begin = writes_.size();
  for (const std::size_t write : key.writes) {
    if (accesses_.writes[write].leaves != leaves) continue;
    slots_[write].fill(writes_.size());
    writes_.push_back(write);
  }
  return {begin, writes_.size()};
}

VersionIndex::Slots VersionIndex::add_sorted_copy(Slots puts) {
  const std::size_t begin = writes_.size();
  for (std::size_t slot = puts.begin; slot < puts.end; ++slot) writes_.push_back(writes_[slot]);
  std::ranges::stable_sort(std::span(writes_).subspan(begin), [this](std::size_t a, std::size_t b) {
    return accesses_.writes[a].value < accesses_.writes[b].value;
  });
  for (std::size_t slot = begin; slot < writes_.size(); ++slot) slots_[writes_[slot]][1] = slot;
  return {begin, writes_.size()};
}

VersionIndex::Slots VersionIndex::puts_of(const Datum& value, Slots by_value) const {
  const auto sorted = std::span(writes_).subspan(by_value.begin, by_value.end - by_value.begin);
  const auto first_not_below = [&](int order) {
    const auto found = std::ranges::partition_point(sorted, [&](std::size_t write) {
      return accesses_.writes[write].value.compare(value) < order;
    });
    return by_value.begin + static_cast<std::size_t>(found - sorted.begin());
  };
  return {first_not_below(0), first_not_below(1)};
}

std::array<VersionIndex::Slots, 3> VersionIndex::lists_for(const KeyRead& read) const {
  const KeyLists& lists = lists_[read.key];
  if (read.shows == KeyRead::Shows::kNothing) return {lists.deletes};
  if (read.shows == KeyRead::Shows::kSomeValue) return {lists.puts, lists.updates};
  if (read.shows == KeyRead::Shows::kValue) {
    return {puts_of(read.value, lists.by_value), lists.updates};
  }
  return {lists.deletes, lists.puts, lists.updates};
}

// The spare slot at the end never becomes stale, and so ends every search.
StaleSlots::StaleSlots(std::size_t slots)
    : leaves_(std::bit_ceil(slots + 1)), latest_(2 * leaves_, kNever) {}

void StaleSlots::set(std::size_t slot, Position stale_from) {
  latest_[leaves_ + slot] = stale_from;
  for (std::size_t node = (leaves_ + slot) / 2; node > 0; node /= 2) {
    const Position latest = std::max(latest_[2 * node], latest_[2 * node + 1]);
    if (latest_[node] == latest) break;
    latest_[node] = latest;
  }
}

std::size_t StaleSlots::next_fresh(std::size_t slot, Position limit) const {
  std::size_t node = leaves_ + slot;
  while (latest_[node] < limit) node = (node >> std::countr_one(node)) + 1;
  while (node < leaves_) node = latest_[2 * node] < limit ? 2 * node + 1 : 2 * node;
  return node - leaves_;
}

}  // namespace causalcheck::model
