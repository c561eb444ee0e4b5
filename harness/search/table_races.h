#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// A small program of a table's methods. After an optional write, each client makes one call, and
/// all of those overlap. The last client may then read while the others are still in their calls.
struct TableRace {
  std::vector<Invocation> racers{};
  bool has_first_write = false;
  bool has_read = false;

  [[nodiscard]] std::uint32_t calls() const {
    return static_cast<std::uint32_t>(racers.size()) + (has_first_write ? 1 : 0) +
           (has_read ? 1 : 0);
  }
  /// As --program takes it: "new:increment,increment" or "written:delete,has+get".
  [[nodiscard]] std::string text() const;
};

/// All races of two to `clients` clients with at most `calls` calls, of which one writes.
/// Errors: there are more than kProgramsMax.
[[nodiscard]] Attempt<std::vector<TableRace>> all_races(const ApiMenu& menu, std::uint32_t clients,
                                                        std::uint32_t calls);

/// The calls of `race` on so many `keys`, with fixed arguments, and then reads of the store.
[[nodiscard]] CallScript script_of(const TableRace& race, const ApiMenu& menu, std::uint32_t keys);

}  // namespace causalcheck
