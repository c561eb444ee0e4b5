#include "harness/run/schedule/stack_guard.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <mutex>
#include <vector>

namespace causalcheck {
namespace {

// A signal handler reads these. Guards beyond the table's size are not named.
std::array<std::atomic<std::uintptr_t>, 4096> stack_guards{};
std::array<char, 400> overflow_text{};
std::size_t overflow_text_size = 0;
struct sigaction earlier_fault_action {};

void on_memory_fault(int signal, siginfo_t* info, void*) {
  const auto address = reinterpret_cast<std::uintptr_t>(info->si_addr);
  for (const std::atomic<std::uintptr_t>& slot : stack_guards) {
    const std::uintptr_t guard = slot.load(std::memory_order_relaxed);
    if (guard == 0 || address < guard || address - guard >= kStackGuardBytes) continue;
    [[maybe_unused]] const ssize_t written =
        ::write(STDERR_FILENO, overflow_text.data(), overflow_text_size);
    break;
  }
  // The instruction faults again on return, and whoever handled that before gets it.
  ::sigaction(signal, &earlier_fault_action, nullptr);
  if (info->si_code <= 0) ::raise(signal);  // it was sent, and no instruction will repeat it
}

void install_overflow_handler(std::size_t stack_bytes) {
  const std::string text = fmt::format(
      "causalcheck: stack overflow: a call used more than the {} KiB of its client's fiber. "
      "Keep large buffers off the stack, or run the clients on threads: .execution = "
      "Execution::kThreads in the test's options or the backend's declaration\n",
      stack_bytes >> 10U);
  overflow_text_size = text.copy(overflow_text.data(), overflow_text.size());
  struct sigaction action {};
  action.sa_sigaction = &on_memory_fault;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  ::sigaction(SIGSEGV, &action, &earlier_fault_action);
}

class SignalStack {
 public:
  SignalStack() {
    constexpr std::size_t kBytes = 64U << 10U;
    stack_t stack{};
    if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
    bytes_.resize(kBytes);
    stack = {bytes_.data(), 0, bytes_.size()};
    ::sigaltstack(&stack, nullptr);
  }
  ~SignalStack() {
    const stack_t none{nullptr, SS_DISABLE, 0};
    if (!bytes_.empty()) ::sigaltstack(&none, nullptr);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  std::vector<char> bytes_{};
};

void replace_stack_guard(std::uintptr_t old, std::uintptr_t by) {
  for (std::atomic<std::uintptr_t>& slot : stack_guards) {
    std::uintptr_t expected = old;
    if (slot.load(std::memory_order_relaxed) == old && slot.compare_exchange_strong(expected, by)) {
      return;
    }
  }
}

}  // namespace

void watch_stack_guard(const void* guard, std::size_t stack_bytes) {
  static std::once_flag installed;
  std::call_once(installed, &install_overflow_handler, stack_bytes);
  replace_stack_guard(0, reinterpret_cast<std::uintptr_t>(guard));
}

void forget_stack_guard(const void* guard) {
  replace_stack_guard(reinterpret_cast<std::uintptr_t>(guard), 0);
}

bool has_default_action(int signal) {
  struct sigaction action {};
  ::sigaction(signal, nullptr, &action);
  return (action.sa_sigaction == &on_memory_fault ? earlier_fault_action : action).sa_handler ==
         SIG_DFL;
}

void prepare_thread_for_overflow() { static thread_local const SignalStack stack; }

}  // namespace causalcheck
