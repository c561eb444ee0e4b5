#pragma once

#include <string>
#include <string_view>

#include "harness/support/files/file_descriptor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// `causalcheck-<purpose>-XXXXXX` below $TMPDIR or /tmp, for mkdtemp.
[[nodiscard]] std::string temporary_folder_pattern(std::string_view purpose);

/// A folder that goes, with all that is in it, when its owner goes. Move-only.
///
/// An owner that is killed leaves it behind, and the next one who makes such a folder in the same
/// place removes it. Whether it has an owner says a lock on the file of its name and `.in-use`
/// beside it, which the system lets go with the process, on whichever machine that ran.
class TemporaryFolder {
 public:
  /// Makes `causalcheck-<purpose>-XXXXXX` below $TMPDIR or /tmp. Errors: kUnavailable, with the
  /// system's reason.
  [[nodiscard]] static Result<TemporaryFolder> make(std::string_view purpose);
  /// The same in `place`, a folder that is there.
  [[nodiscard]] static Result<TemporaryFolder> make_in(const std::string& place,
                                                       std::string_view purpose);

  TemporaryFolder(TemporaryFolder&& other) noexcept;
  TemporaryFolder& operator=(TemporaryFolder&& other) noexcept;
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;
  ~TemporaryFolder();

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  TemporaryFolder(std::string path, FileDescriptor lock);

  std::string path_;  // empty when moved from
  FileDescriptor lock_;
};

}  // namespace causalcheck
