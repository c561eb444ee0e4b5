#pragma once

#include "adapters/hosts/virtual_time/simulation.h"

// Instructions that would show the machine: rdtsc tells the time, and cpuid the core and that
// there is rdrand. Both can be made to raise SIGSEGV, but cpuid not on every processor.
namespace causalcheck::virtual_time {

/// Traps them in this process too while it lives, since each switch to a thread would otherwise
/// write a control register. If this process reads a clock, as the allocator of a sanitizer does,
/// it loses that saving.
class InstructionTraps {
 public:
  /// Throws Unsupported.
  InstructionTraps();
  ~InstructionTraps();
  InstructionTraps(const InstructionTraps&) = delete;
  InstructionTraps& operator=(const InstructionTraps&) = delete;
};

/// In the calling process. Returns what prctl does.
int trap_rdtsc();

/// Children inherit the traps, but execve ends that of cpuid. `instruction` is as in
/// Tracee::run_at.
void trap_cpuid(Thread& thread, Word instruction);

/// For a thread that has raised SIGSEGV. False if that had another cause.
[[nodiscard]] bool emulate_instruction(Simulation& simulation, Thread& thread);

}  // namespace causalcheck::virtual_time
