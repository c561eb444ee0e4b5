#include "adapters/hosts/disk/unsynced_writes.h"

#include <algorithm>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::uint64_t kBlock = FileImage::kBlockBytes;
constexpr std::uint64_t kSmallFileBytes = 256U << 10U;

}  // namespace

void UnsyncedWrites::expect(pid_t thread, const FileWrite& write) {
  constexpr std::uint64_t kBytesOfAWriteMax = 1U << 31U;
  const Blocks blocks{
      write.offset / kBlock,
      (write.offset + std::min(write.length, kBytesOfAWriteMax) + kBlock - 1) / kBlock};
  last_writes_[thread] = blocks;
  if (starts_.empty() || write.offset > starts_.back()) starts_.push_back(write.offset);
  if (write.place == FileWrite::Place::kPosition) {
    longest_[thread] = std::max(longest_[thread], std::min(write.length, kBytesOfAWriteMax));
    moved_ = {std::min(moved_.first, blocks.first), std::max(moved_.end, blocks.end)};
    last_moved_ = blocks;
  }
  for (std::uint64_t block = blocks.first; block < blocks.end; ++block) {
    written_.insert(block);
    dropped_.erase(block);
  }
}

bool UnsyncedWrites::sync(int file, bool is_mapped, FileImage& synced) {
  std::set<std::uint64_t> written = std::exchange(written_, {});
  starts_.clear();
  const bool is_unknown = std::exchange(is_unknown_, false);
  const Blocks moved = std::exchange(moved_, last_moved_);
  if (is_unknown || is_mapped || synced.size() <= kSmallFileBytes) return synced.load(file);
  // Threads that share a position move each other's writes, each by at most one write of its own.
  // Writes at the end land in what has grown.
  if (longest_.size() > 1) {
    std::uint64_t bytes = (moved.end - moved.first) * kBlock;
    for (const auto& [thread, length] : longest_) bytes += length;
    if (!synced.load(file, moved.first * kBlock, bytes)) return false;
  }
  for (const auto& [thread, blocks] : last_writes_) {
    for (std::uint64_t block = blocks.first; block < blocks.end; ++block) written.insert(block);
  }
  return synced.load(file, synced.size(), FileImage::kToTheEnd) &&
         std::ranges::all_of(written, [&](std::uint64_t block) {
           return synced.load(file, block * kBlock, kBlock);
         });
}

bool UnsyncedWrites::drop(const FileImage& synced) {
  for (const std::uint64_t block : written_) dropped_.insert_or_assign(block, synced);
  return !written_.empty();
}

void UnsyncedWrites::forget_dropped(std::uint64_t offset, std::uint64_t length) {
  std::erase_if(dropped_, [&](const auto& one) {
    const std::uint64_t begin = one.first * kBlock;
    return begin + kBlock > offset && begin - std::min(begin, offset) < length;
  });
}

void UnsyncedWrites::truncate(std::uint64_t size) {
  starts_.erase(std::ranges::upper_bound(starts_, size), starts_.end());
  // Cutting a file within a block writes that block.
  dropped_.erase(dropped_.lower_bound(size / kBlock), dropped_.end());
  written_.erase(written_.lower_bound((size + kBlock - 1) / kBlock), written_.end());
}

bool UnsyncedWrites::undo_dropped(FileImage& content) const {
  const FileImage before = dropped_.empty() ? FileImage() : content;
  for (const auto& [block, on_disk] : dropped_) {
    for (std::uint64_t at = 0; at < kBlock; at += FileImage::kSectorBytes) {
      content.copy_sector(on_disk, block * kBlock + at);
    }
  }
  return !dropped_.empty() && !(content == before);
}

}  // namespace causalcheck
