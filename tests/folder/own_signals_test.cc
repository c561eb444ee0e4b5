// Which signals count as having interrupted a watched file call.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <string_view>
#include <thread>

#include "adapters/support/servers/process_tree.h"
#include "tests/folder/watched_child.h"

namespace causalcheck {
namespace {

/// A store whose threads make file calls for ever. It handles SIGUSR1 without SA_RESTART.
class OwnSignals : public ::testing::Test {
 protected:
  static constexpr int kThreads = 3;

  void SetUp() override {
    if (!folder().why_unwatched().empty()) GTEST_SKIP() << folder().why_unwatched();
    child_ = children_.start([] {
      struct sigaction action {};
      action.sa_handler = [](int) {};
      ::sigaction(SIGUSR1, &action, nullptr);
      const auto make_calls = [] {
        while (true) ::mkdir("d", S_IRWXU);
      };
      ::mkdir("d", S_IRWXU);
      for (int i = 1; i < kThreads; ++i) std::thread(make_calls).detach();
      make_calls();
    });
    await_threads("RSD", kThreads);
  }
  void TearDown() override {
    if (child_ <= 0) return;
    ::kill(child_, SIGKILL);
    EXPECT_FALSE(child_succeeds(child_));
  }

  WatchedFolder& folder() { return children_.folder(); }

  [[nodiscard]] std::map<pid_t, process_tree::Status> threads() const {
    return process_tree::statuses_in(process_tree::threads_folder(child_));
  }
  void await_threads(std::string_view states, int least) const {
    const auto matches = [&](const auto& one) {
      return states.find(one.second.state) != states.npos;
    };
    while (std::ranges::count_if(threads(), matches) < least) ::usleep(1000);
  }

  /// Sends SIGSTOP or SIGKILL while the listener is busy, so that it withdraws a waiting call.
  void signal_waiting_calls(int signal) {
    folder().with_model([&](DiskModel&) {
      await_threads("SD", kThreads);
      // The thread whose call the listener has received would not take it.
      for (const auto& [thread, status] : threads()) ::syscall(SYS_tgkill, child_, thread, signal);
      signal == SIGSTOP ? await_threads("T", kThreads - 1) : await_threads("Z", 1);
    });
    siginfo_t effect{};
    ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(child_), &effect, WSTOPPED | WEXITED | WNOWAIT), 0);
  }
  void stop() {
    folder().send(OwnSignal::kStop, [this] { signal_waiting_calls(SIGSTOP); });
  }
  void resume() {
    folder().send(OwnSignal::kContinue, [this] { ::kill(child_, SIGCONT); });
  }

  WatchedChildren children_{};
  pid_t child_ = 0;
};

TEST_F(OwnSignals, AStopAndAKillInterruptNothing) {
  stop();
  resume();
  folder().send(OwnSignal::kKill, [this] { signal_waiting_calls(SIGKILL); });
  EXPECT_EQ(folder().interruption(), std::nullopt);
}

TEST_F(OwnSignals, ASignalThatCameDuringAStopInterrupts) {
  stop();
  ::kill(child_, SIGUSR1);
  resume();
  EXPECT_NE(folder().interruption(), std::nullopt);
}

TEST_F(OwnSignals, OneOfSomebodyElseIsNoticedAlthoughOursFollows) {
  signal_waiting_calls(SIGSTOP);
  folder().send(OwnSignal::kKill, [this] { ::kill(child_, SIGKILL); });
  EXPECT_NE(folder().interruption(), std::nullopt);
}

TEST_F(OwnSignals, TheExitThatWeHaveAskedForInterruptsNothing) {
  stop();
  resume();
  folder().send(OwnSignal::kTerminate, [] {});
  signal_waiting_calls(SIGKILL);
  EXPECT_EQ(folder().interruption(), std::nullopt);
}

}  // namespace
}  // namespace causalcheck
