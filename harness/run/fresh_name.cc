#include "harness/run/fresh_name.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <random>

namespace causalcheck {

std::string fresh_name(std::string_view name) {
  return fmt::format("{}-{:x}-{:x}", name, getpid(),
                     std::chrono::system_clock::now().time_since_epoch().count());
}

std::uint64_t fresh_seed() { return std::random_device{}() % 1'000'000'000; }

}  // namespace causalcheck
