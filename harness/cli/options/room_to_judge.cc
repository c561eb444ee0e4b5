#include "harness/cli/options/room_to_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "harness/support/machine_limits.h"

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

}  // namespace

std::optional<Refusal> no_room_to_judge(const History& history) {
  const std::uint64_t needs = needed(history);
  const std::uint64_t has = usable_memory();
  if (needs <= has) return std::nullopt;
  constexpr std::uint64_t kMega = 1024 * 1024;
  return Refusal::because(
      fmt::format("checking {} messages of {} clients takes {} MB of memory or more, and there are "
                  "{}; check it in parts, a few topics at a time",
                  history.messages.size(), history.clients.size(), needs / kMega + 1, has / kMega));
}

}  // namespace causalcheck::cli
