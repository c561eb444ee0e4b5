#include "adapters/folder/diagnostics.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>

#include "adapters/hosts/exec/crash_text.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/files.h"

extern "C" {
[[gnu::weak]] int causalcheck_leak_check() __asm__("__lsan_do_recoverable_leak_check");
[[gnu::weak]] void causalcheck_gcov_dump() __asm__("__gcov_dump");
[[gnu::weak]] void causalcheck_gcov_reset() __asm__("__gcov_reset");
}

namespace causalcheck {
namespace {

// All of this runs in a signal handler, perhaps with a corrupt heap, and so allocates nothing.

void print_parts(std::initializer_list<std::string_view> parts) {
  for (const std::string_view part : parts) static_cast<void>(write_all(STDERR_FILENO, part));
}

/// It stays mapped. Empty if it cannot be read.
std::string_view mapped_file(const char* path) {
  const FileDescriptor file(::open(path, O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0) return {};
  const auto size = static_cast<std::size_t>(status.st_size);
  const void* const bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0);
  return bytes == MAP_FAILED ? std::string_view()
                             : std::string_view(static_cast<const char*>(bytes), size);
}

template <class Row>
std::span<const Row> elf_table(std::string_view elf, std::size_t offset, std::size_t rows) {
  if (offset > elf.size() || rows > (elf.size() - offset) / sizeof(Row)) return {};
  return {reinterpret_cast<const Row*>(elf.data() + offset), rows};
}

/// The mangled name of the function at `address`, or null. dladdr knows only exported ones.
const char* function_in(std::string_view elf, std::uintptr_t address) {
  const auto header = elf_table<ElfW(Ehdr)>(elf, 0, 1);
  if (header.empty()) return nullptr;
  const auto sections = elf_table<ElfW(Shdr)>(elf, header[0].e_shoff, header[0].e_shnum);
  for (const auto& section : sections) {
    if (section.sh_type != SHT_SYMTAB || section.sh_link >= sections.size()) continue;
    for (const auto& symbol :
         elf_table<ElfW(Sym)>(elf, section.sh_offset, section.sh_size / sizeof(ElfW(Sym)))) {
      const std::size_t name = sections[section.sh_link].sh_offset + symbol.st_name;
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && address - symbol.st_value < symbol.st_size &&
          name < elf.size()) {
        return elf.data() + name;
      }
    }
  }
  return nullptr;
}

/// As the thread sanitizer does: "#1 FUNCTION MODULE".
void print_frame(int number, const char* code) {
  Dl_info found{};
  void* extra = nullptr;
  if (::dladdr1(code, &found, &extra, RTLD_DL_LINKMAP) == 0) return;
  const auto* const library = static_cast<const link_map*>(extra);
  const char* name = found.dli_sname;
  if (name == nullptr) {
    name = function_in(mapped_file(library->l_name[0] == '\0' ? "/proc/self/exe" : library->l_name),
                       reinterpret_cast<std::uintptr_t>(code) - library->l_addr);
  }
  if (name == nullptr) return;
  const std::string_view path = found.dli_fname;
  const std::array digits{static_cast<char>('0' + number / 10),
                          static_cast<char>('0' + number % 10)};
  print_parts({"    #",
               {digits.data(), digits.size()},
               " ",
               name,
               " .../",
               path.substr(path.rfind('/') + 1),
               "\n"});
}

void print_stack_and_die(int signal) {
  constexpr int kFramesMax = 24;
  constexpr int kOwnFrames = 2;  // this function, and the return from a handler
  static std::atomic_flag is_printing;
  if (is_printing.test_and_set()) {
    ::sleep(1);  // another thread is about to end the process
  } else {
    std::array<void*, kFramesMax> stack{};
    const int depth = ::backtrace(stack.data(), kFramesMax);
    print_parts({kFatalSignalLine, "\n"});
    for (int i = kOwnFrames; i < depth; ++i) {
      // A return address may already lie in the next function.
      print_frame(i - kOwnFrames, static_cast<const char*>(stack[static_cast<std::size_t>(i)]) -
                                      (i > kOwnFrames ? 1 : 0));
    }
  }
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

}  // namespace

void print_stack_at_fatal_signals() {
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // its first call loads a library
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP}) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = &print_stack_and_die;
    ::sigaction(signal, &action, nullptr);
  }
}

void report_leaks() {
  if (&causalcheck_leak_check != nullptr) causalcheck_leak_check();
}

void write_coverage() {
  if (&causalcheck_gcov_dump == nullptr || &causalcheck_gcov_reset == nullptr) return;
  causalcheck_gcov_dump();
  causalcheck_gcov_reset();
}

}  // namespace causalcheck
