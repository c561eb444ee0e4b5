#pragma once

#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <thread>

#include "harness/run/interrupted.h"

namespace causalcheck::cli {

/// Interrupts this process when its parent ends, as after a test runner's timeout. It polls,
/// because PR_SET_PDEATHSIG also fires when only the thread that started us ends.
class ParentWatch {
  std::jthread thread_{[parent = ::getppid()](const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any wake;
    std::unique_lock lock(mutex);
    while (!stop.stop_requested() && ::getppid() == parent) {
      wake.wait_for(lock, stop, std::chrono::milliseconds(100), [] { return false; });
    }
    if (!stop.stop_requested() && !process_is_interrupted) ::kill(::getpid(), SIGTERM);
  }};
};

}  // namespace causalcheck::cli
