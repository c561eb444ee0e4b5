#pragma once

#include <cstdint>

namespace causalcheck {

/// What the scripts of a table have to know of its host. These are the values for a process.
struct HostShares {
  std::uint32_t readers = 0;  // the clients that make the final reads; 0: all
  std::uint32_t runs_per_overlap = 3;
  std::uint32_t runs_per_varied_values = 1;
  std::uint32_t few_keys_max = 16;
  bool takes_many_keys = true;
  /// Otherwise the host adds its own faults and waits to the finished script.
  bool takes_faults_and_waits = true;
  bool always_settles = false;  // each run ends with the final reads of all readers
  bool may_leave_calls_open = false;
};

}  // namespace causalcheck
