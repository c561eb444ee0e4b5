#pragma once

#include <string>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// "0.1.0"
[[nodiscard]] std::string_view program_version();

/// The commit this was built from, "97628e6c41d0", with "-dirty" behind it where files were changed
/// since; "unknown" where the source came without its repository.
[[nodiscard]] std::string_view program_commit();

/// "causalcheck 0.1.0 (97628e6c41d0)"
[[nodiscard]] std::string program_and_version();

/// Errors: a library of `version` is of another release. Those of 0.3 and before may name none.
[[nodiscard]] Attempt<void> check_library_version(std::string_view version);

}  // namespace causalcheck
