#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

namespace causalcheck {

/// The content of a file, in memory. Sparse, and cheap to copy: copies share their blocks.
class FileImage {
 public:
  /// A disk writes so many bytes atomically.
  static constexpr std::uint64_t kSectorBytes = 512;
  /// A file system allocates so many bytes at once.
  static constexpr std::uint64_t kBlockBytes = 4096;
  static constexpr std::uint64_t kToTheEnd = UINT64_MAX;
  using Block = std::array<char, kBlockBytes>;

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] std::uint64_t bytes_stored() const { return blocks_.size() * kBlockBytes; }
  /// The indices in [first, end) of the blocks that have held anything but zeros.
  [[nodiscard]] std::vector<std::uint64_t> stored_blocks(std::uint64_t first,
                                                         std::uint64_t end) const;
  void resize(std::uint64_t size);

  /// Takes the whole content of the open file. False if it cannot be read.
  [[nodiscard]] bool load(int file);
  /// Takes one range of it, and grows as far as that range exists there.
  [[nodiscard]] bool load(int file, std::uint64_t offset, std::uint64_t length);
  /// Writes this into an empty file. False with errno set if that fails.
  [[nodiscard]] bool store(int file) const;

  /// The offsets of the sectors in which the first `limit` bytes of both images differ.
  [[nodiscard]] std::vector<std::uint64_t> sectors_unlike(const FileImage& other,
                                                          std::uint64_t limit) const;
  /// Replaces the sector at `offset`, as far as this image has it, by that of `other`.
  void copy_sector(const FileImage& other, std::uint64_t offset);

  [[nodiscard]] const Block& block(std::uint64_t index) const;
  [[nodiscard]] char at(std::uint64_t offset) const {
    return block(offset / kBlockBytes)[offset % kBlockBytes];
  }
  /// Within the size.
  void write(std::uint64_t offset, std::string_view bytes);
  /// Of the size and a sample of the bytes. Equal contents mostly have the same.
  [[nodiscard]] std::size_t digest() const;

  [[nodiscard]] bool operator==(const FileImage& other) const {
    return size_ == other.size_ && sectors_unlike(other, size_).empty();
  }

 private:
  void zero(std::uint64_t begin, std::uint64_t end);

  std::uint64_t size_ = 0;
  /// By index. What is missing, or lies beyond the size, is zero.
  std::map<std::uint64_t, std::shared_ptr<const Block>> blocks_{};
};

}  // namespace causalcheck
