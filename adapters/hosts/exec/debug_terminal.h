#pragma once

#include <sys/types.h>
#include <termios.h>

#include <string>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// Lends the user's terminal to an adapter under a debugger. It is opened by name, because test
/// runners capture the standard streams. Without a terminal, ours take its place.
class DebugTerminal {
 public:
  DebugTerminal();
  /// Takes the terminal back, with the settings that it had.
  ~DebugTerminal();
  DebugTerminal(const DebugTerminal&) = delete;
  DebugTerminal& operator=(const DebugTerminal&) = delete;

  /// The file from which a debugger reads its commands.
  [[nodiscard]] static std::string input_path();
  [[nodiscard]] int output() const;
  /// Puts `group` into the foreground, so that it may read, and gets Ctrl-C.
  void lend_to(pid_t group);

 private:
  FileDescriptor terminal_;
  termios settings_{};
  pid_t lender_ = 0;  // the group that was in the foreground; 0 unless the terminal is lent
};

}  // namespace causalcheck
