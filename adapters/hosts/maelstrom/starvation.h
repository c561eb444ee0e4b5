#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace causalcheck {

/// Measures how long processes wait for a processor, from the kernel's scheduler statistics.
class Starvation {
 public:
  /// The longest that a thread of `processes` or their descendants has waited since the last call.
  /// Zero if the kernel does not tell.
  [[nodiscard]] std::chrono::nanoseconds longest_wait(std::vector<pid_t> processes);

 private:
  std::map<std::string, std::int64_t> waited_ns_{};  // by thread
};

}  // namespace causalcheck
