#pragma once

#include <string>
#include <vector>

#include "tests/folder/watched_child.h"

namespace causalcheck {

/// File calls in an empty directory, followed by a power loss.
struct FileIdiom {
  std::string name{};
  std::string durable{};  // the folder_text of what `journal` guarantees, and no more
  FileCalls calls{};      // they check their own results and error numbers
};

[[nodiscard]] std::vector<FileIdiom> file_idioms();
/// Those that remove or insert a range. None if the file system of temporary folders cannot.
[[nodiscard]] std::vector<FileIdiom> shifting_idioms();

}  // namespace causalcheck
