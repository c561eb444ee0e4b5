#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// "0.1.0"
[[nodiscard]] std::string_view program_version();

/// The commit this was built from, "97628e6c41d0", with "-dirty" behind it where files were changed
/// since; "unknown" where the source came without its repository.
[[nodiscard]] std::string_view program_commit();

/// "causalcheck 0.1.0 (97628e6c41d0)"
[[nodiscard]] std::string program_and_version();

}  // namespace causalcheck
