#include "harness/support/version.h"

#include <fmt/format.h>

#include "generated/commit.h"

namespace causalcheck {

std::string_view program_version() { return CAUSALCHECK_VERSION; }

std::string_view program_commit() { return CAUSALCHECK_COMMIT; }

std::string program_and_version() {
  return fmt::format("causalcheck {} ({})", program_version(), program_commit());
}

Attempt<void> check_library_version(std::string_view version) {
  const std::string_view own = program_version();
  if (version.starts_with(own.substr(0, own.rfind('.') + 1))) return {};
  return Refusal::because(fmt::format(
      "the CausalCheck library has {}, but this program has version {}. Upgrade the "
      "older of the two, so that both are of one release",
      version.empty() ? "an earlier version" : fmt::format("version {}", version), own));
}

}  // namespace causalcheck
