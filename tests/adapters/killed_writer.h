#pragma once

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <string>

#include "adapters/adapters.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {

/// Has another process begin a run on `spec`, write a message to its topic "t", and be killed then:
/// SIGKILL, so that it removes nothing.
inline void write_and_be_killed(const std::string& spec) {
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe(pipe.data()), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    SteadyRuntime runtime;
    const auto backend = make_backend(spec);
    bool wrote = backend.has_value() && (*backend)->reset({"killed", {"t"}}).has_value();
    const auto session = wrote ? *(*backend)->open({0, "A", 1}, runtime, nullptr) : nullptr;
    const Time soon = runtime.now() + std::chrono::seconds(10);
    wrote = wrote && session->commit({"t", "left behind", false}, soon).has_value();
    const char answer = wrote ? 'y' : 'n';
    if (::write(pipe[1], &answer, 1) < 0) ::_exit(1);
    while (true) ::pause();
  }
  ::close(pipe[1]);
  char answer = 0;
  EXPECT_EQ(::read(pipe[0], &answer, 1), 1);
  EXPECT_EQ(answer, 'y') << "the other process wrote nothing";
  ::close(pipe[0]);
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
}

}  // namespace causalcheck
