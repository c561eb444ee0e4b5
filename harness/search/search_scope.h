#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/workload/plan/program.h"

namespace causalcheck {

/// What a search goes through, beside the clients, topics and faults of its campaign.
struct SearchScope {
  std::uint32_t calls = 4;      // of all clients together, at most
  std::string kinds = "wr";     // of calls, as a program writes them
  CallProgram only{};           // where not empty: this program, and no other
  std::uint32_t surprises = 1;  // see ExplorerOptions
  bool ignore_touches = false;  // a plain enumeration
  /// A search that ends early leaves a bookmark among the artifacts, and the next one goes on
  /// there.
  bool resumes = true;
  std::optional<std::uint64_t> runs_max{};
  /// A program is left unfinished after so many runs, and the next one begins.
  std::optional<std::uint64_t> runs_per_program{};
  std::string only_race{};  // where not empty: this race of a table's methods, and no other
};

}  // namespace causalcheck
