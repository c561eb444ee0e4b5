#include "checker/keys/guarantee.h"

#include <array>

namespace causalcheck::keys {
namespace {

constexpr std::array<std::string_view, kGuaranteeCount> kIds{"integrity",
                                                             "outcome",
                                                             "read-your-writes",
                                                             "monotonic-reads",
                                                             "monotonic-writes",
                                                             "writes-follow-reads",
                                                             "causal",
                                                             "read-committed",
                                                             "read-atomic",
                                                             "causal-convergence",
                                                             "causal-memory",
                                                             "real-time",
                                                             "no-lost-writes",
                                                             "convergence",
                                                             "no-lost-updates",
                                                             "version-order",
                                                             "snapshot-isolation",
                                                             "serializable",
                                                             "strong-session-snapshot-isolation",
                                                             "strong-session-serializable",
                                                             "strong-snapshot-isolation",
                                                             "strict-serializable"};

}  // namespace

std::string_view to_string(Guarantee id) { return kIds[static_cast<std::size_t>(id)]; }

std::optional<Guarantee> parse_guarantee(std::string_view text) {
  for (std::size_t at = 0; at < kIds.size(); ++at) {
    if (kIds[at] == text) return static_cast<Guarantee>(at);
  }
  return std::nullopt;
}

}  // namespace causalcheck::keys
