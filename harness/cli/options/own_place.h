#pragma once

#include <string>

namespace causalcheck::cli {

/// Where this program lies, for commands that people type after it.
struct OwnPlace {
  /// What it was installed to together with the CMake package; empty: it was not.
  std::string prefix{};
  /// The folder it was built in and runs from; empty when there is none.
  std::string build{};
  /// What has to come first in PATH, so that `causalcheck` is this program; empty: it is already.
  std::string path{};
  /// Where the libraries for other languages are, installed or in the source; empty: not found.
  std::string libraries{};
};

[[nodiscard]] OwnPlace own_place();

}  // namespace causalcheck::cli
