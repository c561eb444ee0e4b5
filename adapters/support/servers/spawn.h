#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

/// What a program may have for one of its standard streams, besides a descriptor of ours.
inline constexpr int kNullDevice = -1;
inline constexpr int kSameAsOurs = -2;

/// How a program is started.
struct SpawnOptions {
  int input = kNullDevice;
  int output = kNullDevice;
  int errors = kNullDevice;
  /// In a session of its own, so that a Ctrl-C is ours alone, and with no signal blocked or
  /// ignored.
  bool own_session = false;
  /// Otherwise in the process group with this leader, or with 0 in one of its own.
  std::optional<pid_t> group{};
  /// It inherits no descriptor beyond its standard streams.
  bool closes_others = false;
};

/// Starts the program at the path `words[0]` with the others as its arguments. Whoever calls waits
/// for its end (waitpid). Errors: kUnavailable, with the system's reason.
[[nodiscard]] Result<pid_t> spawn(std::vector<std::string> words, const SpawnOptions& options);

}  // namespace causalcheck
