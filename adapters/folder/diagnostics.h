#pragma once

// What the process of a C++ store does for the developer's tools.

namespace causalcheck {

/// Makes a fatal signal print the stack of its thread, unless the signal has a handler already.
void print_stack_at_fatal_signals();

// The process never exits normally, so these are called when a store has been closed. Each does
// nothing unless the program was linked with that tool.
void report_leaks();
void write_coverage();

}  // namespace causalcheck
