#pragma once

#include <cstdint>
#include <map>

#include "adapters/hosts/disk/file_image.h"

namespace causalcheck {

/// Which blocks of a file have a place on the disk. The first sync of a block allocates it, and so
/// changes metadata even if the file does not grow. That includes blocks reserved by fallocate.
class BlockMap {
 public:
  /// A call writes this range of bytes.
  void write(std::uint64_t offset, std::uint64_t length);
  /// Frees the blocks that lie wholly in this range.
  void release(std::uint64_t offset, std::uint64_t length);
  /// Allocates the blocks of this range that a call has written, or that hold data in `content`, as
  /// after a write to a mapping. Returns whether any of them is new.
  [[nodiscard]] bool allocate(const FileImage& content, std::uint64_t offset, std::uint64_t length);

 private:
  std::map<std::uint64_t, bool> is_allocated_{};  // by the index of a written block
};

}  // namespace causalcheck
