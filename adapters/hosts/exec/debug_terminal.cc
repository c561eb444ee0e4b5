#include "adapters/hosts/exec/debug_terminal.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>

namespace causalcheck {
namespace {

constexpr const char* kTerminalPath = "/dev/tty";

/// SIGTTOU would stop a process that does this from the background.
bool set_foreground(int terminal, pid_t group, const termios& settings) {
  sigset_t stop{};
  sigset_t before{};
  ::sigemptyset(&stop);
  ::sigaddset(&stop, SIGTTOU);
  ::pthread_sigmask(SIG_BLOCK, &stop, &before);
  const bool is_set = ::tcsetpgrp(terminal, group) == 0;
  ::tcsetattr(terminal, TCSANOW, &settings);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return is_set;
}

}  // namespace

DebugTerminal::DebugTerminal() : terminal_(::open(kTerminalPath, O_RDWR | O_CLOEXEC)) {}

DebugTerminal::~DebugTerminal() {
  if (lender_ == 0 || set_foreground(terminal_.get(), lender_, settings_)) return;
  set_foreground(terminal_.get(), ::getpgrp(),
                 settings_);  // the lender was an adapter, and is gone
}

std::string DebugTerminal::input_path() {
  const std::string own_input = "/proc/" + std::to_string(::getpid()) + "/fd/0";
  for (const char* const path : {kTerminalPath, own_input.c_str()}) {
    if (FileDescriptor(::open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)).is_open()) return path;
  }
  return "/dev/null";
}

int DebugTerminal::output() const { return terminal_.is_open() ? terminal_.get() : STDERR_FILENO; }

void DebugTerminal::lend_to(pid_t group) {
  const pid_t foreground = ::tcgetpgrp(terminal_.get());
  // A background job leaves the terminal to the shell.
  static const bool kIsOurs = foreground == ::getpgrp();
  if (!kIsOurs || ::tcgetattr(terminal_.get(), &settings_) != 0) return;
  if (set_foreground(terminal_.get(), group, settings_)) lender_ = foreground;
}

}  // namespace causalcheck
