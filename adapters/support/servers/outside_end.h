#pragma once

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>

#include "harness/run/interrupted.h"

// Ends of a process that say nothing about its code. No host blames a store for them.
namespace causalcheck {

/// Whether a user, a resource limit or the out-of-memory killer has ended a process that died of
/// `signal`, or else exited with `code`.
[[nodiscard]] inline bool is_end_from_outside(int signal, std::optional<int> code) {
  // A service manager signals all processes at once, and a handler may exit with any code.
  if (process_is_interrupted && (signal != 0 || code)) return true;
  constexpr int kShellSignalBase = 128;
  const int by = signal != 0 ? signal : code.value_or(0) - kShellSignalBase;
  return by == SIGXCPU || by == SIGXFSZ || by == SIGKILL || by == SIGTERM || by == SIGINT ||
         by == SIGHUP;
}

/// Stores keep their files there. A program that exits may have removed a few of them.
[[nodiscard]] inline bool is_temporary_disk_full() {
  constexpr std::uintmax_t kBytesLeast = 256U << 10U;
  std::error_code error;
  const std::filesystem::space_info space =
      std::filesystem::space(std::filesystem::temp_directory_path(error), error);
  return !error && space.capacity > 0 && space.available < kBytesLeast;
}

inline constexpr const char* kFullDisk = "the disk of temporary files (TMPDIR) is full";

}  // namespace causalcheck
