#pragma once

#include <sys/types.h>

#include <cstdint>
#include <ctime>
#include <string>
#include <vector>

#include "adapters/hosts/disk/file_image.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The content of a folder, in memory.
struct FolderImage {
  enum class Kind : std::uint8_t { kDirectory, kFile, kSymbolicLink, kHardLink, kPipe };
  struct Item {
    std::string path{};  // relative to the folder
    Kind kind = Kind::kFile;
    mode_t mode = 0;
    uid_t owner = 0;
    gid_t group = 0;
    timespec modified{};
    FileImage content{};
    std::string target{};  // of a link; for a hard link the path of an earlier item
  };
  std::vector<Item> items{};  // each directory before what is in it

  [[nodiscard]] std::uint64_t bytes_stored() const;
  /// Whether both have the same names and contents.
  [[nodiscard]] bool has_data_of(const FolderImage& other) const;
  /// Of the names and contents, as FileImage::digest.
  [[nodiscard]] std::size_t digest() const;
  /// Creates the items in `folder`, which is empty. Errors: kUnavailable, with the path.
  [[nodiscard]] Result<void> write_to(const std::string& folder) const;
  /// The same without their owners, modes and times.
  [[nodiscard]] Result<void> export_to(const std::string& folder) const;
};

/// Replaces everything in `folder` by `image`.
/// Errors: kUnavailable, also where `empty_folder` meets a mount or a link.
[[nodiscard]] Result<void> fill_folder(const std::string& folder, const FolderImage& image);

}  // namespace causalcheck
