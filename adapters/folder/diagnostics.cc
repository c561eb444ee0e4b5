#include "adapters/folder/diagnostics.h"

#include <execinfo.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <charconv>
#include <csignal>
#include <initializer_list>
#include <string_view>

#include "adapters/hosts/exec/crash_text.h"
#include "harness/store/table/call_stack.h"
#include "harness/support/files/files.h"

extern "C" {
[[gnu::weak]] int causalcheck_leak_check() __asm__("__lsan_do_recoverable_leak_check");
[[gnu::weak]] void causalcheck_gcov_dump() __asm__("__gcov_dump");
[[gnu::weak]] void causalcheck_gcov_reset() __asm__("__gcov_reset");
[[gnu::weak]] void causalcheck_gcov_exit() __asm__("__gcov_exit");
[[gnu::weak]] int causalcheck_profile_write() __asm__("__llvm_profile_write_file");
}

namespace causalcheck {
namespace {

// All of this runs in a signal handler, perhaps with a corrupt heap, and so allocates nothing.

void print_parts(std::initializer_list<std::string_view> parts) {
  for (const std::string_view part : parts) static_cast<void>(write_all(STDERR_FILENO, part));
}

/// As the thread sanitizer does: "#1 FUNCTION MODULE".
void print_frame(int number, const char* code) {
  const CodePlace place = place_of_code(code);
  if (place.function == nullptr) return;
  const bool has_address = frames_have_addresses && place.is_in_program;
  const std::array digits{static_cast<char>('0' + number / 10),
                          static_cast<char>('0' + number % 10)};
  print_parts({"    #",
               {digits.data(), digits.size()},
               " ",
               place.function,
               " .../",
               has_address ? kProgramInFrames : place.file});
  if (has_address) {
    std::array<char, 2 * sizeof(place.address)> hex{};
    print_parts(
        {":0x", {hex.data(), std::to_chars(hex.begin(), hex.end(), place.address, 16).ptr}});
  }
  print_parts({"\n"});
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
  for (const int signal : kFatalSignals) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = &print_stack_and_die;
    action.sa_flags = SA_ONSTACK;
    ::sigaction(signal, &action, nullptr);
  }
}

void report_leaks() {
  if (&causalcheck_leak_check != nullptr) causalcheck_leak_check();
}

void write_last_coverage() {
  write_coverage();
  if (&causalcheck_gcov_exit != nullptr) causalcheck_gcov_exit();
  if (&causalcheck_profile_write != nullptr) causalcheck_profile_write();
}

void write_coverage() {
  if (&causalcheck_gcov_dump == nullptr || &causalcheck_gcov_reset == nullptr) return;
  causalcheck_gcov_dump();
  causalcheck_gcov_reset();
}

}  // namespace causalcheck
