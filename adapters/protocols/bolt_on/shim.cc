#include "adapters/protocols/bolt_on/shim.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace causalcheck {

std::string encode_shim_value(const ShimValue& value) {
  std::string bytes = std::to_string(*value.entry.slot) + (value.entry.is_delete ? " 1 " : " 0 ");
  for (const Slot version : value.past) bytes += std::to_string(version) + ' ';
  return bytes + value.entry.payload;
}

Result<ShimValue> decode_shim_value(std::string_view bytes, std::size_t keys) {
  constexpr Slot kExactMax = Slot{1} << 53U;  // in the script that compares versions
  std::vector<Slot> numbers(2 + keys);
  const char* next = bytes.data();
  const char* const end = next + bytes.size();
  for (Slot& number : numbers) {
    const auto [stop, error] = std::from_chars(next, end, number);
    if (error != std::errc() || stop == end || *stop != ' ' || number < 0 || number > kExactMax) {
      return Error(ErrorCode::kUndecodable, "the store holds something that no shim wrote");
    }
    next = stop + 1;
  }
  return ShimValue{{std::string(next, end), numbers[0], numbers[1] != 0},
                   {numbers.begin() + 2, numbers.end()}};
}

std::vector<Slot> Shim::versions() const {
  std::vector<Slot> all;
  for (const std::optional<Entry>& entry : cut_) all.push_back(entry ? *entry->slot : 0);
  return all;
}

void Shim::enter(KeyId key, const Entry& entry) {
  clock_ = std::max(clock_, *entry.slot / kWritersMax);
  if (!cut_[key] || cut_[key]->slot < entry.slot) cut_[key] = entry;
}

ShimValue Shim::stamp(const Message& message) {
  const std::lock_guard lock(mutex_);
  return {{std::string(message.payload), ++clock_ * kWritersMax + writer_, message.is_delete},
          versions()};
}

void Shim::wrote(KeyId key, const ShimValue& value) {
  const std::lock_guard lock(mutex_);
  enter(key, value.entry);
}

Result<void> Shim::look(KeyId key, const Fetch& fetch) {
  // The cut only grows: what it covers now it covers when the store has answered.
  std::unique_lock lock(mutex_);
  std::vector<Slot> covered = versions();
  lock.unlock();
  std::vector<std::pair<KeyId, Slot>> needed{{key, covered[key] + 1}};
  std::vector<std::pair<KeyId, Entry>> entering;
  while (!needed.empty()) {
    const auto [next, version] = needed.back();
    needed.pop_back();
    if (covered[next] >= version) continue;
    Result<std::optional<ShimValue>> found = fetch(next);
    if (found.has_error()) return found.error();
    if (!*found || (*found)->entry.slot < version) return {};
    ShimValue& value = **found;
    covered[next] = *value.entry.slot;
    for (KeyId other = 0; other < covered.size(); ++other)
      needed.emplace_back(other, value.past[other]);
    entering.emplace_back(next, std::move(value.entry));
  }
  lock.lock();
  for (const auto& [at, entry] : entering) enter(at, entry);
  return {};
}

std::vector<std::optional<Entry>> Shim::read(std::span<const KeyId> keys) {
  const std::lock_guard lock(mutex_);
  std::vector<std::optional<Entry>> entries;
  for (const KeyId key : keys) entries.push_back(cut_[key]);
  return entries;
}

}  // namespace causalcheck
