#include "harness/run/run_again.h"

#include <fmt/format.h>

#include <cmath>

namespace causalcheck {

std::uint32_t Replays::enough_tries() const {
  if (fails == 0 || fails >= tries) return 1;
  const double share = static_cast<double>(fails) / static_cast<double>(tries);
  return static_cast<std::uint32_t>(std::ceil(std::log(0.01) / std::log(1 - share)));
}

std::string Replays::doubt() const {
  if (fails >= tries) return {};
  return fmt::format("failed again in {} of {} replays", fails, tries);
}

}  // namespace causalcheck
