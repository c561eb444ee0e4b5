#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

namespace causalcheck {

/// Lets a test program survive the crash of a store that runs inside it.
///
/// The constructor forks a copy of the process, which sleeps. Usually the destructor ends it. But
/// on a fatal signal, a sanitizer's report, a stuck run or `exit`, the copy returns from the
/// constructor and goes on as the program. The original waits for it, and exits with 0 or 1, as it
/// does.
///
/// Under a debugger, and while another such object lives, it does nothing.
class SpareProcess {
 public:
  struct Crash {
    std::string what{};                   // "crashed with signal 11"
    std::optional<std::uint64_t> seed{};  // the last one of `note_seed`
    bool has_lost_threads = false;        // the original had others, which a fork does not copy
  };

  SpareProcess();
  ~SpareProcess();
  SpareProcess(const SpareProcess&) = delete;
  SpareProcess& operator=(const SpareProcess&) = delete;

  /// Set only in the copy.
  [[nodiscard]] const std::optional<Crash>& crash() const { return crash_; }
  static void note_seed(std::uint64_t seed);

 private:
  pid_t copy_ = 0;
  std::optional<Crash> crash_{};
};

}  // namespace causalcheck
