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
  /// How long the calling thread has waited since the last call.
  [[nodiscard]] std::chrono::nanoseconds own_wait();
  /// The longest that a thread of `processes` or their descendants has waited since the last call,
  /// or `interval` if one has waited throughout. Zero if the kernel does not tell.
  [[nodiscard]] std::chrono::nanoseconds longest_wait(std::vector<pid_t> processes,
                                                      std::chrono::nanoseconds interval);
  /// Whether that call found a thread in a wait, whose length the kernel tells only at its end.
  [[nodiscard]] bool has_open_wait() const { return has_open_wait_; }

 private:
  struct Thread {
    std::int64_t ran_ns = 0;
    std::int64_t waited_ns = 0;
    bool is_runnable = false;
  };
  [[nodiscard]] static Thread read_thread(const std::string& path);

  std::map<std::string, Thread> threads_{};  // by their paths in /proc
  Thread own_ = read_thread("/proc/thread-self");
  bool has_open_wait_ = false;
};

}  // namespace causalcheck
