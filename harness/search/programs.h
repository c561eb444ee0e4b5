#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/support/refusal.h"
#include "harness/workload/plan/program.h"

namespace causalcheck {

/// Which programs there are.
struct ProgramSpace {
  std::uint32_t clients = 2;
  std::uint32_t calls = 4;  // of all clients together, at most
  std::vector<ListedCall> alphabet{};
  /// Of programs that differ only in the names of their clients, one is enough.
  bool clients_alike = false;
};

inline constexpr std::size_t kProgramsMax = 500'000;

/// All of them that write something: those with fewer calls first, and among equals those in which
/// fewer clients make any. Errors: there are more than kProgramsMax.
[[nodiscard]] Attempt<std::vector<CallProgram>> all_programs(const ProgramSpace& space);

/// How many clients of `program` make a call.
[[nodiscard]] std::uint32_t callers_in(const CallProgram& program);

}  // namespace causalcheck
