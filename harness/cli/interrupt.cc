#include "harness/cli/interrupt.h"

#include <array>
#include <chrono>
#include <csignal>

#include "harness/run/interrupted.h"

namespace causalcheck::cli {
namespace {

constexpr std::array<int, 3> kSignals{SIGINT, SIGTERM, SIGHUP};

// A signal handler can reach nothing else.
std::atomic<int> first_signal{0};
std::atomic<std::chrono::steady_clock::time_point> first_signal_at{
    std::chrono::steady_clock::time_point::max()};
std::atomic<bool> is_run_by_test{false};
static_assert(std::atomic<bool>::is_always_lock_free && std::atomic<int>::is_always_lock_free);

void on_signal(int number) {
  // `timeout` sends its signal twice at once: to the process, and to its group.
  constexpr std::chrono::milliseconds kSameInterrupt{300};
  const auto now = std::chrono::steady_clock::now();
  process_is_interrupted.store(true);
  if (int none = 0; first_signal.compare_exchange_strong(none, number)) {
    first_signal_at = now;
  } else if (!is_run_by_test && now - kSameInterrupt > first_signal_at.load()) {
    std::signal(number, SIG_DFL);
    std::raise(number);
  }
}

}  // namespace

InterruptGuard::InterruptGuard() {
  // Not SIG_IGN, which the programs that we start would inherit.
  std::signal(SIGPIPE, [](int) {});
  for (const int one : kSignals) {
    const auto before = std::signal(one, on_signal);
    if (one == SIGHUP && before == SIG_IGN) std::signal(one, SIG_IGN);
  }
}

void ignore_repeated_interrupts() { is_run_by_test = true; }

InterruptGuard::~InterruptGuard() {
  for (const int one : kSignals) {
    if (std::signal(one, SIG_DFL) == SIG_IGN) std::signal(one, SIG_IGN);
  }
}

const std::atomic<bool>& InterruptGuard::requested() const { return process_is_interrupted; }

ExitCode exit_code_of_interrupt() { return static_cast<ExitCode>(128 + first_signal.load()); }

std::string_view interrupted_by() {
  switch (first_signal.load()) {
    case SIGINT:
      return "interrupted by SIGINT";
    case SIGTERM:
      return "interrupted by SIGTERM";
    default:
      return "interrupted by SIGHUP";
  }
}

}  // namespace causalcheck::cli
