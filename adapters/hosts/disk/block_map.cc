#include "adapters/hosts/disk/block_map.h"

#include <algorithm>
#include <utility>

namespace causalcheck {
namespace {

std::uint64_t range_end(std::uint64_t offset, std::uint64_t length) {
  return offset + std::min(length, FileImage::kToTheEnd - offset);
}

/// The number of blocks that hold the first `bytes` bytes.
std::uint64_t blocks_for(std::uint64_t bytes) {
  return bytes / FileImage::kBlockBytes + (bytes % FileImage::kBlockBytes == 0 ? 0 : 1);
}

}  // namespace

void BlockMap::write(std::uint64_t offset, std::uint64_t length) {
  constexpr std::uint64_t kWriteBytesMax = 1U << 31U;  // Linux writes no more in one call
  const std::uint64_t end = blocks_for(range_end(offset, std::min(length, kWriteBytesMax)));
  for (std::uint64_t index = offset / FileImage::kBlockBytes; index < end; ++index) {
    is_allocated_.try_emplace(index, false);
  }
}

void BlockMap::release(std::uint64_t offset, std::uint64_t length) {
  const std::uint64_t first = blocks_for(offset);
  const std::uint64_t end = std::max(first, range_end(offset, length) / FileImage::kBlockBytes);
  is_allocated_.erase(is_allocated_.lower_bound(first), is_allocated_.lower_bound(end));
}

bool BlockMap::allocate(const FileImage& content, std::uint64_t offset, std::uint64_t length) {
  const std::uint64_t first = offset / FileImage::kBlockBytes;
  const std::uint64_t end = blocks_for(std::min(content.size(), range_end(offset, length)));
  for (const std::uint64_t index : content.stored_blocks(first, end)) {
    is_allocated_.try_emplace(index, false);
  }
  bool has_new = false;
  for (auto at = is_allocated_.lower_bound(first); at != is_allocated_.end() && at->first < end;
       ++at) {
    if (!std::exchange(at->second, true)) has_new = true;
  }
  return has_new;
}

}  // namespace causalcheck
