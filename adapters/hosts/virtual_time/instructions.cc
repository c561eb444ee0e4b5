#include "adapters/hosts/virtual_time/instructions.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <csignal>
#include <map>
#include <string_view>

#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

struct CpuidResult {
  unsigned eax = 0;
  unsigned ebx = 0;
  unsigned ecx = 0;
  unsigned edx = 0;
};

struct sigaction earlier_on_fault {};

void allow_rdtsc() {
  ::prctl(PR_SET_TSC, PR_TSC_ENABLE);
  ::sigaction(SIGSEGV, &earlier_on_fault, nullptr);
}

void allow_cpuid(bool allows) { ::syscall(SYS_arch_prctl, ARCH_SET_CPUID, allows ? 1 : 0); }

/// That of the processor, without the number of the core, and without instructions whose results
/// or durations are chance.
CpuidResult masked_cpuid(unsigned leaf, unsigned subleaf) {
  constexpr unsigned kFeatures = 1;
  constexpr unsigned kMoreFeatures = 7;
  constexpr unsigned kTopology = 0xB;
  constexpr unsigned kLongerTopology = 0x1F;
  constexpr unsigned kTopologyOfAmd = 0x8000'001E;
  constexpr unsigned kCoreNumber = 0xFFU << 24U;
  CpuidResult result;
  allow_cpuid(true);
  __cpuid_count(leaf, subleaf, result.eax, result.ebx, result.ecx, result.edx);
  allow_cpuid(false);
  if (leaf == kFeatures) {
    result.ebx &= ~kCoreNumber;
    result.ecx &= ~unsigned{bit_RDRND};
  }
  if (leaf == kMoreFeatures && subleaf == 0) {
    result.ebx &= ~unsigned{bit_RDSEED | bit_RTM};
    result.ecx &= ~unsigned{bit_RDPID | bit_WAITPKG};
  }
  if (leaf == kTopology || leaf == kLongerTopology) result.edx = 0;
  return leaf == kTopologyOfAmd ? CpuidResult{} : result;
}

void emulate_cpuid(user_regs_struct& registers) {
  static std::map<std::pair<unsigned, unsigned>, CpuidResult> known;
  const std::pair key(static_cast<unsigned>(registers.rax), static_cast<unsigned>(registers.rcx));
  const auto [entry, is_new] = known.try_emplace(key);
  if (is_new) entry->second = masked_cpuid(key.first, key.second);
  registers.rax = entry->second.eax;
  registers.rbx = entry->second.ebx;
  registers.rcx = entry->second.ecx;
  registers.rdx = entry->second.edx;
}

}  // namespace

InstructionTraps::InstructionTraps() {
  // The instruction runs again after the handler, so any other fault reaches the earlier one.
  struct sigaction on_fault {};
  on_fault.sa_handler = [](int) { allow_rdtsc(); };
  on_fault.sa_flags = SA_ONSTACK;
  checked(::sigaction(SIGSEGV, &on_fault, &earlier_on_fault), "handle a signal");
  checked(trap_rdtsc(), "trap the time stamp counter");
  allow_cpuid(false);
}

InstructionTraps::~InstructionTraps() {
  allow_rdtsc();
  allow_cpuid(true);
}

int trap_rdtsc() { return ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV); }

void trap_cpuid(Thread& thread, Word instruction) {
  static const bool kIsPossible = ::syscall(SYS_arch_prctl, ARCH_GET_CPUID, 0) == 0;
  if (kIsPossible)
    static_cast<void>(thread.run_at(instruction, SYS_arch_prctl, {{0, ARCH_SET_CPUID}, {1, 0}}));
}

bool emulate_instruction(Simulation& simulation, Thread& thread) {
  constexpr std::string_view kCpuid = "\x0F\xA2";
  constexpr std::string_view kRdtsc = "\x0F\x31";
  constexpr std::string_view kRdtscp = "\x0F\x01\xF9";
  constexpr Word kTicksOfANanosecond = 2;
  user_regs_struct& registers = thread.load_registers();
  std::array<char, kRdtscp.size()> bytes{};
  const std::string_view code(bytes.data(),
                              thread.read_some(registers.rip, bytes.data(), bytes.size()));
  if (code.starts_with(kCpuid)) {
    emulate_cpuid(registers);
  } else if (code.starts_with(kRdtsc) || code == kRdtscp) {
    // Longer than a read of the clock, since each round of a loop that waits for it is a stop.
    simulation.timeline.advance(10 * SharedPage::kClockReadTime);
    const Word ticks = kTicksOfANanosecond *
                       static_cast<Word>(simulation.read_clock(thread, ClockKind::kMonotonic));
    registers.rax = ticks & UINT32_MAX;
    registers.rdx = ticks >> 32U;
    if (code == kRdtscp) registers.rcx = 0;
  } else {
    return false;
  }
  registers.rip += code == kRdtscp ? kRdtscp.size() : kRdtsc.size();
  thread.store_registers();
  return true;
}

}  // namespace causalcheck::virtual_time
