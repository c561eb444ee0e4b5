#include "harness/support/version.h"

#include <fmt/format.h>

#include "generated/commit.h"

namespace causalcheck {

std::string_view program_version() { return CAUSALCHECK_VERSION; }

std::string_view program_commit() { return CAUSALCHECK_COMMIT; }

std::string program_and_version() {
  return fmt::format("causalcheck {} ({})", program_version(), program_commit());
}

}  // namespace causalcheck
