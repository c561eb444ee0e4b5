#include "harness/cli/options/room_to_judge.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <limits>
#include <string>

namespace causalcheck::cli {
namespace {

/// What the checker needs at least, in bytes: a row of numbers for each message's past and for who
/// saw it, with an entry for each client as long as there are few (checker/rows/number_rows.h).
std::uint64_t needed(const History& history) {
  constexpr std::uint64_t kMessage = 80;
  constexpr std::uint64_t kOperation = 8;
  constexpr std::uint64_t kClientsInFull = 128;
  const std::uint64_t row = 4 * std::min<std::uint64_t>(history.clients.size(), kClientsInFull);
  return history.messages.size() * (kMessage + 2 * row) + history.operations.size() * kOperation;
}

/// What the system can still give to this process, in bytes.
std::uint64_t available() {
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  std::ifstream memory("/proc/meminfo");
  for (std::string name; memory >> name; memory.ignore(80, '\n')) {
    std::uint64_t kilobytes = 0;
    if (name == "MemAvailable:" && memory >> kilobytes) least = kilobytes * 1024;
  }
  rlimit limit{};
  std::uint64_t pages = 0;
  if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY &&
      std::ifstream("/proc/self/statm") >> pages) {
    const std::uint64_t taken = pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
    least = std::min(least, limit.rlim_cur - std::min<std::uint64_t>(limit.rlim_cur, taken));
  }
  return least;
}

}  // namespace

std::optional<Refusal> no_room_to_judge(const History& history) {
  const std::uint64_t needs = needed(history);
  const std::uint64_t has = available();
  if (needs <= has) return std::nullopt;
  constexpr std::uint64_t kMega = 1024 * 1024;
  return Refusal::because(
      fmt::format("checking {} messages of {} clients takes {} MB of memory or more, and there are "
                  "{}; check it in parts, a few topics at a time",
                  history.messages.size(), history.clients.size(), needs / kMega + 1, has / kMega));
}

}  // namespace causalcheck::cli
