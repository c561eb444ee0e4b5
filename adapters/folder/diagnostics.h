#pragma once

#include <array>
#include <csignal>

// What the process of a C++ store does for the developer's tools.

namespace causalcheck {

inline constexpr std::array kFatalSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP};

/// Makes a fatal signal print the stack of its thread, unless the signal has a handler already.
void print_stack_at_fatal_signals();

// The process is often killed, so these are called when a store has been closed. Each does
// nothing unless the program was linked with that tool.
void report_leaks();
void write_coverage();
/// For a process that ends without its exit handlers. It needs no further linker flags.
void write_last_coverage();

}  // namespace causalcheck
