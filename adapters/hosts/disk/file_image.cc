#include "adapters/hosts/disk/file_image.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <string>
#include <utility>

namespace causalcheck {

const FileImage::Block& FileImage::block(std::uint64_t index) const {
  static constexpr Block kZeros{};
  const auto found = blocks_.find(index);
  return found == blocks_.end() ? kZeros : *found->second;
}

std::vector<std::uint64_t> FileImage::stored_blocks(std::uint64_t first, std::uint64_t end) const {
  std::vector<std::uint64_t> indices;
  for (auto at = blocks_.lower_bound(first); at != blocks_.end() && at->first < end; ++at) {
    indices.push_back(at->first);
  }
  return indices;
}

void FileImage::write(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::uint64_t index = offset / kBlockBytes;
    const std::uint64_t within = offset % kBlockBytes;
    const std::uint64_t count = std::min<std::uint64_t>(bytes.size(), kBlockBytes - within);
    const Block& old = block(index);
    if (std::memcmp(old.data() + within, bytes.data(), count) != 0) {
      auto changed = std::make_shared<Block>(old);
      std::memcpy(changed->data() + within, bytes.data(), count);
      blocks_[index] = std::move(changed);
    }
    offset += count;
    bytes.remove_prefix(count);
  }
}

void FileImage::zero(std::uint64_t begin, std::uint64_t end) {
  static constexpr Block kZeros{};
  const std::uint64_t first_whole = (begin + kBlockBytes - 1) / kBlockBytes;
  const std::uint64_t head_end = std::min(end, first_whole * kBlockBytes);
  write(begin, {kZeros.data(), head_end - begin});
  if (head_end == end) return;
  blocks_.erase(blocks_.lower_bound(first_whole), blocks_.lower_bound(end / kBlockBytes));
  write(end - end % kBlockBytes, {kZeros.data(), end % kBlockBytes});
}

void FileImage::resize(std::uint64_t size) {
  if (size < size_) zero(size, (size_ / kBlockBytes + 1) * kBlockBytes);
  size_ = size;
}

bool FileImage::load(int file) {
  struct stat status {};
  if (::fstat(file, &status) != 0) return false;
  resize(static_cast<std::uint64_t>(status.st_size));
  return load(file, 0, size_);
}

bool FileImage::load(int file, std::uint64_t offset, std::uint64_t length) {
  constexpr std::uint64_t kReadBytesMax = 256U << 10U;
  struct stat status {};
  if (::fstat(file, &status) != 0) return false;
  const auto file_size = static_cast<std::uint64_t>(status.st_size);
  if (offset >= file_size) return true;
  const std::uint64_t end = offset + std::min(length, file_size - offset);
  size_ = std::max(size_, end);
  std::string buffer(std::min(end - offset, kReadBytesMax), '\0');
  // Allocated blocks count as data once they are cached, so reading ahead would go through them
  // all.
  const bool may_have_holes = end - offset > kReadBytesMax;
  std::uint64_t data_end = may_have_holes ? offset : end;
  while (offset < end) {
    if (offset >= data_end) {
      const off_t data = ::lseek(file, static_cast<off_t>(offset), SEEK_DATA);
      const std::uint64_t hole_end = data >= 0 ? std::min(static_cast<std::uint64_t>(data), end)
                                     : errno == ENXIO ? end
                                                      : offset;
      zero(std::exchange(offset, hole_end), hole_end);
      if (offset == end) break;
      const off_t hole = ::lseek(file, static_cast<off_t>(offset), SEEK_HOLE);
      data_end =
          std::cmp_greater(hole, offset) ? std::min(static_cast<std::uint64_t>(hole), end) : end;
    }
    const ssize_t got =
        ::pread(file, buffer.data(), std::min<std::uint64_t>(buffer.size(), data_end - offset),
                static_cast<off_t>(offset));
    if (got <= 0) return got == 0;  // it has shrunk meanwhile
    write(offset, {buffer.data(), static_cast<std::size_t>(got)});
    offset += static_cast<std::uint64_t>(got);
  }
  return true;
}

bool FileImage::store(int file) const {
  for (const auto& [index, content] : blocks_) {
    const std::uint64_t offset = index * kBlockBytes;
    const std::uint64_t count = std::min(kBlockBytes, size_ - std::min(size_, offset));
    for (std::uint64_t done = 0; done < count;) {
      const ssize_t written =
          ::pwrite(file, content->data() + done, count - done, static_cast<off_t>(offset + done));
      if (written < 0) return false;
      done += static_cast<std::uint64_t>(written);
    }
  }
  const std::uint64_t end = blocks_.empty() ? 0 : (blocks_.rbegin()->first + 1) * kBlockBytes;
  return end >= size_ || ::ftruncate(file, static_cast<off_t>(size_)) == 0;
}

std::vector<std::uint64_t> FileImage::sectors_unlike(const FileImage& other,
                                                     std::uint64_t limit) const {
  std::set<std::uint64_t> indices;
  for (const auto& [index, content] : blocks_) {
    if (content.get() != &other.block(index)) indices.insert(index);
  }
  for (const auto& [index, content] : other.blocks_) {
    if (!blocks_.contains(index)) indices.insert(index);
  }
  std::vector<std::uint64_t> sectors;
  for (const std::uint64_t index : indices) {
    const char* const mine = block(index).data();
    const char* const theirs = other.block(index).data();
    for (std::uint64_t within = 0; within < kBlockBytes; within += kSectorBytes) {
      const std::uint64_t offset = index * kBlockBytes + within;
      if (offset >= limit) return sectors;
      const std::uint64_t count = std::min(kSectorBytes, limit - offset);
      if (std::memcmp(mine + within, theirs + within, count) != 0) sectors.push_back(offset);
    }
  }
  return sectors;
}

std::size_t FileImage::digest() const {
  constexpr std::uint64_t kDigestStride = 32;
  std::size_t all = size_;
  for (const auto& [index, content] : blocks_) {
    for (std::uint64_t within = 0; within < kBlockBytes; within += kDigestStride) {
      std::uint64_t word = 0;
      std::memcpy(&word, content->data() + within, sizeof word);
      all = all * 31 + index + word;
    }
  }
  return all;
}

void FileImage::copy_sector(const FileImage& other, std::uint64_t offset) {
  if (offset >= size_) return;
  write(offset, {other.block(offset / kBlockBytes).data() + offset % kBlockBytes,
                 std::min(kSectorBytes, size_ - offset)});
}

}  // namespace causalcheck
