#include "adapters/hosts/virtual_time/shared_page.h"

#include <elf.h>
#include <sys/shm.h>

#include <array>
#include <cassert>
#include <cstring>
#include <new>
#include <string_view>

#include "adapters/hosts/virtual_time/errors.h"

// The code of the vDSO. It is never run here, only copied. It finds a ClockData 4096 bytes after
// its own start. Without getcpu and getrandom in it, those become system calls.
asm(R"(
  .pushsection .rodata
  .globl causalcheck_vdso, causalcheck_vdso_gettimeofday, causalcheck_vdso_time, causalcheck_vdso_end
  .hidden causalcheck_vdso, causalcheck_vdso_gettimeofday, causalcheck_vdso_time, causalcheck_vdso_end
causalcheck_vdso:
.Lcausalcheck_clock_gettime:
  lea .Lcausalcheck_clock_gettime+4096(%rip), %r8
  mov %edi, %eax
  cmp $12, %eax
  jae 1f
  mov 24(%r8,%rax,8), %rax   # offsets[id]
  cmp $-1, %rax
  je 1f
  cmpq $0, 16(%r8)           # reads_left
  jle 1f
  decq 16(%r8)
  mov 8(%r8), %rcx           # monotonic += step
  add %rcx, (%r8)
  add (%r8), %rax
  xor %edx, %edx
  mov $1000000000, %ecx
  div %rcx
  mov %rax, (%rsi)
  mov %rdx, 8(%rsi)
  xor %eax, %eax
  ret
1:mov $228, %eax             # SYS_clock_gettime
  syscall
  ret
causalcheck_vdso_gettimeofday:
  test %rdi, %rdi
  jz 2f
  test %rsi, %rsi
  jnz 2f
  mov %rdi, %rsi
  xor %edi, %edi
  call .Lcausalcheck_clock_gettime
  mov 8(%rsi), %rax
  xor %edx, %edx
  mov $1000, %ecx
  div %rcx
  mov %rax, 8(%rsi)
  xor %eax, %eax
  ret
2:mov $96, %eax              # SYS_gettimeofday
  syscall
  ret
causalcheck_vdso_time:
  sub $24, %rsp
  mov %rdi, %r9
  mov %rsp, %rsi
  xor %edi, %edi
  call .Lcausalcheck_clock_gettime
  mov (%rsp), %rax
  add $24, %rsp
  test %r9, %r9
  jz 3f
  mov %rax, (%r9)
3:ret
causalcheck_vdso_end:
  .popsection
)");
extern "C" const char causalcheck_vdso[], causalcheck_vdso_gettimeofday[], causalcheck_vdso_time[],
    causalcheck_vdso_end[];

namespace causalcheck::virtual_time {
namespace {

constexpr std::size_t kPageBytes = 4096;

struct ClockData {
  Nanos monotonic = 0;
  Nanos step = 0;
  std::int64_t reads_left = 0;
  std::array<Nanos, CLOCK_TAI + 1> offsets{};  // by clock id; -1 leaves it to the system call
};

/// The least that the loaders of glibc, musl and Go accept: a symbol table with one hash bucket,
/// and one version.
struct VdsoHeaders {
  static constexpr std::uint32_t kSymbols = 4;                // the first is null
  static constexpr std::uint32_t kHashOfVersion = 0x3AE75F6;  // of "LINUX_2.6"
  Elf64_Ehdr file{};
  std::array<Elf64_Phdr, 2> segments{};
  std::array<Elf64_Dyn, 9> dynamic{};
  std::array<Elf64_Sym, kSymbols> symbols{};
  std::array<std::uint32_t, 3 + kSymbols> hash{1, kSymbols, 1, 0, 2, 3, 0};
  std::array<Elf64_Versym, kSymbols> versions_of_symbols{0, 2, 2, 2};
  Elf64_Verdef version{VER_DEF_CURRENT, 0, 2, 1, kHashOfVersion, sizeof(Elf64_Verdef), 0};
  Elf64_Verdaux version_name{};
  std::array<char, 128> names{};
};

std::size_t offset_in_vdso(const char* code) {
  return reinterpret_cast<std::uintptr_t>(code) -
         reinterpret_cast<std::uintptr_t>(causalcheck_vdso);
}

/// For code in the page after them.
VdsoHeaders vdso_headers() {
  VdsoHeaders made;
  std::uint32_t used = 1;
  const auto add_name = [&](std::string_view name) {
    name.copy(&made.names.at(used), name.size());
    return std::exchange(used, used + static_cast<std::uint32_t>(name.size()) + 1);
  };
  const auto function = [&](std::string_view name, const char* code) {
    return Elf64_Sym{add_name(name),
                     ELF64_ST_INFO(STB_GLOBAL, STT_FUNC),
                     0,
                     1,
                     kPageBytes + offset_in_vdso(code),
                     0};
  };
  made.symbols[1] = function("__vdso_clock_gettime", causalcheck_vdso);
  made.symbols[2] = function("__vdso_gettimeofday", causalcheck_vdso_gettimeofday);
  made.symbols[3] = function("__vdso_time", causalcheck_vdso_time);
  made.version_name.vda_name = add_name("LINUX_2.6");
  made.dynamic = {{{DT_SONAME, {add_name("linux-vdso.so.1")}},
                   {DT_HASH, {offsetof(VdsoHeaders, hash)}},
                   {DT_STRTAB, {offsetof(VdsoHeaders, names)}},
                   {DT_SYMTAB, {offsetof(VdsoHeaders, symbols)}},
                   {DT_VERDEF, {offsetof(VdsoHeaders, version)}},
                   {DT_VERSYM, {offsetof(VdsoHeaders, versions_of_symbols)}},
                   {DT_STRSZ, {sizeof made.names}},
                   {DT_SYMENT, {sizeof(Elf64_Sym)}},
                   {DT_NULL, {0}}}};
  // glibc would relocate a writable dynamic section, in every process anew.
  constexpr std::size_t kDynamic = offsetof(VdsoHeaders, dynamic);
  made.segments = {{{PT_LOAD, PF_R | PF_X, 0, 0, 0, 2 * kPageBytes, 2 * kPageBytes, kPageBytes},
                    {PT_DYNAMIC, PF_R, kDynamic, kDynamic, kDynamic, sizeof made.dynamic,
                     sizeof made.dynamic, alignof(Elf64_Dyn)}}};
  made.file = {{ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
               ET_DYN,
               EM_X86_64,
               EV_CURRENT,
               0,
               offsetof(VdsoHeaders, segments),
               0,
               0,
               sizeof(Elf64_Ehdr),
               sizeof(Elf64_Phdr),
               2,
               sizeof(Elf64_Shdr),
               0,
               0};
  return made;
}

}  // namespace

struct SharedPage::Layout {
  VdsoHeaders headers = vdso_headers();
  alignas(kPageBytes) std::array<char, kPageBytes> code{};
  ClockData clocks{};
  alignas(kPageBytes) std::array<char, kPageBytes> lent{};
};

SharedPage::SharedPage()
    : segment_(checked(::shmget(IPC_PRIVATE, sizeof(Layout), 0777), "make shared memory")) {
  void* const memory = ::shmat(segment_, nullptr, 0);
  checked(reinterpret_cast<std::intptr_t>(memory), "map shared memory");
  layout_ = new (memory) Layout();
  std::memcpy(layout_->code.data(), causalcheck_vdso, offset_in_vdso(causalcheck_vdso_end));
}

SharedPage::~SharedPage() { ::shmdt(layout_); }

void SharedPage::show(const HostClock& clock, Nanos now, Nanos limit, Nanos read_time) {
  read_time_ = read_time;
  ClockData& data = layout_->clocks;
  data.monotonic = clock.read(ClockKind::kMonotonic, now);
  data.step = clock.scaled(read_time);
  data.reads_left = reads_granted_ = std::max<Nanos>(limit - now, 0) / read_time;
  for (std::size_t id = 0; id < data.offsets.size(); ++id) {
    const ClockKind kind = kind_of_clock(static_cast<int>(id)).value_or(ClockKind::kProcessor);
    data.offsets[id] = kind == ClockKind::kProcessor ? -1 : clock.offset_of(kind);
  }
}

std::int64_t SharedPage::reads_made() const { return reads_granted_ - layout_->clocks.reads_left; }

Nanos SharedPage::take_time_of_reads() {
  const std::int64_t made = reads_made();
  reads_granted_ -= made;
  return made * read_time_;
}

std::uint64_t SharedPage::lend(const void* bytes, std::size_t size) {
  assert(size <= layout_->lent.size());
  std::memcpy(layout_->lent.data(), bytes, size);
  return kAddress + offsetof(Layout, lent);
}

}  // namespace causalcheck::virtual_time
