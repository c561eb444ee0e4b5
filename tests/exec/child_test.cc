// A process that is killed gets no chance to save anything, and neither do those that it started.
#include "adapters/hosts/exec/child.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck {
namespace {

/// Empty at the end of its output.
std::string next_line_of(Child& child) {
  std::string line;
  EXPECT_NE(child.read_line(line, Child::Clock::now() + std::chrono::minutes(3)),
            Child::Got::kTooLate);
  return line;
}

// epoll reports its descriptors in the order in which they became ready.
TEST(ChildKill, ComesBeforeTheEndOfItsInput) {
  std::unique_ptr<Child> child = Child::start("echo ready; exec sleep 1000").value();
  ASSERT_EQ(next_line_of(*child), "ready");
  const FileDescriptor input(
      ::open(fmt::format("/proc/{}/fd/0", child->id()).c_str(), O_RDONLY | O_NONBLOCK));
  const FileDescriptor output(::dup(child->output()));
  const FileDescriptor ends(::epoll_create1(0));
  for (const int pipe : {input.get(), output.get()}) {
    epoll_event wanted{.events = EPOLLHUP, .data = {.fd = pipe}};
    ASSERT_EQ(::epoll_ctl(ends.get(), EPOLL_CTL_ADD, pipe, &wanted), 0);
  }
  child.reset();
  std::array<epoll_event, 2> ended{};
  ASSERT_EQ(::epoll_wait(ends.get(), ended.data(), 2, 0), 2);
  EXPECT_TRUE(ended[0].data.fd == output.get());
}

TEST(ChildKill, ReachesOtherGroupsAndSessions) {
  for (const char* const wrapper : {"setsid", "timeout 1000"}) {
    for (const bool crashes : {false, true}) {
      const std::unique_ptr<Child> child =
          Child::start(
              fmt::format("sleep 1000 | {} sh -c 'echo ready; read line; echo saved'", wrapper))
              .value();
      ASSERT_EQ(next_line_of(*child), "ready");
      crashes ? child->crash() : child->kill();
      EXPECT_EQ(next_line_of(*child), crashes ? "" : "saved") << wrapper;
    }
  }
}

}  // namespace
}  // namespace causalcheck
