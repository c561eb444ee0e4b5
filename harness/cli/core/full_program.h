#pragma once

/// Builds the full program and replaces this process by it, with the same command line. If the
/// build fails, the process exits with ExitCode::kInternal. The name is not mangled because the
/// linker puts this function in the place of every one that the core program lacks.
extern "C" [[noreturn]] void causalcheck_run_full_program();
