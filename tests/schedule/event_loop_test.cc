#include "harness/run/schedule/loop/event_loop.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <stdexcept>
#include <string>
#include <thread>

#include "harness/run/schedule/threads_scheduler.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

class OnOneThread : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(::pipe(pipe_.data()), 0); }
  void TearDown() override {
    for (const int end : pipe_) ::close(end);
  }
  static Runtime& begin(ThreadsScheduler& scheduler) {
    scheduler.begin(Plan{});
    scheduler.share_one_thread();
    return scheduler.runtime_of(0, Time::zero());
  }
  bool is_answered_within(Time limit) {
    const OperationScope away(scheduler_, {CallKind::kOperation, "a poll", "t0", limit});
    return wait_for_descriptor(pipe_[0], POLLIN, EventLoop::Clock::now() + limit);
  }

  std::array<int, 2> pipe_{};
  ThreadsScheduler scheduler_{};
};

TEST_F(OnOneThread, OthersGoOnWhileACallWaitsForItsAnswer) {
  Runtime& runtime = begin(scheduler_);
  const std::thread::id here = std::this_thread::get_id();
  std::string order;
  const FiberId parked = scheduler_.spawn(0, "parked", [&] {
    scheduler_.park("the answer");
    order += 'c';
  });
  scheduler_.spawn(1, "caller", [&] {
    EXPECT_TRUE(is_answered_within(20s));
    EXPECT_EQ(std::this_thread::get_id(), here);
    order += 'b';
    scheduler_.wake(parked);
  });
  scheduler_.spawn(2, "server", [&] {
    runtime.sleep_until(2ms);
    EXPECT_GE(runtime.now(), 2ms);
    order += 'a';
    EXPECT_EQ(::write(pipe_[1], "!", 1), 1);
  });
  scheduler_.run();
  EXPECT_EQ(order, "abc");
}

TEST_F(OnOneThread, ACallWithoutAnAnswerEndsAsOnThreads) {
  for (const bool shares : {true, false, true}) {
    scheduler_.begin(Plan{});
    if (shares) scheduler_.share_one_thread();
    bool answered = true;
    scheduler_.spawn(0, "caller", [&] { answered = is_answered_within(2ms); });
    scheduler_.run();
    EXPECT_FALSE(answered);
  }
}

TEST_F(OnOneThread, WhatABodyThrowsEndsTheOthers) {
  Runtime& runtime = begin(scheduler_);
  scheduler_.spawn(0, "sleeper", [&] { runtime.sleep_until(1h); });
  scheduler_.spawn(1, "parked", [&] { scheduler_.park("nobody"); });
  scheduler_.spawn(2, "thrower", [] { throw std::domain_error("mine"); });
  EXPECT_THROW(scheduler_.run(), std::domain_error);
}

TEST_F(OnOneThread, NoRunLastsForEver) {
  begin(scheduler_);
  scheduler_.spawn(0, "parked", [&] { scheduler_.park("nobody"); });
  EXPECT_THROW(scheduler_.run(), SchedulerError);

  ThreadsScheduler hasty({.run = 20ms});
  Runtime& runtime = begin(hasty);
  hasty.spawn(0, "sleeper", [&] { runtime.sleep_until(1h); });
  EXPECT_THROW(hasty.run(), RunOverdue);
}

}  // namespace
}  // namespace causalcheck
