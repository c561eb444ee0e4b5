#include "harness/testing/stop_signals.h"

#include <atomic>
#include <csignal>
#include <cstdio>
#include <ctime>

#include "harness/run/interrupted.h"

namespace causalcheck {
namespace {

std::atomic<int> stop_signal{0};
std::atomic<std::time_t> stop_time{0};

void note_stop_signal(int signal) {
  // `timeout` sends its signal twice at once: to the process, and to its group.
  if (stop_signal.exchange(signal) == 0) {
    stop_time = std::time(nullptr);
  } else if (stop_time != 0 && std::time(nullptr) > stop_time + 1) {
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }
  process_is_interrupted = true;
}

}  // namespace

StopSignals::StopSignals() {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    std::signal(signal, &note_stop_signal);
    caught_.push_back(signal);
  }
}

StopSignals::~StopSignals() {
  for (const int signal : caught_) std::signal(signal, SIG_DFL);
  if (caught_.empty() || stop_signal == 0) return;
  std::fflush(nullptr);
  std::raise(stop_signal);
}

}  // namespace causalcheck
