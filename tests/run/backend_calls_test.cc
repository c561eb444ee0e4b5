#include "harness/run/backend_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/run/record/call_session.h"
#include "tests/toy_registers.h"

namespace causalcheck {
namespace {

class MockScheduler : public Scheduler {
 public:
  MOCK_METHOD(FiberId, spawn, (std::uint32_t, std::string, std::function<void()>), (override));
  MOCK_METHOD(void, run, (), (override));
  MOCK_METHOD(Runtime&, runtime_of, (std::uint32_t, Time), (override));
  MOCK_METHOD(Choices&, choices_of, (std::uint32_t, ChoiceUse), (override));
  MOCK_METHOD(void, park, (const char*), (override));
  MOCK_METHOD(void, wake, (FiberId), (override));
  MOCK_METHOD(FiberId, current, (), (const, override));
  MOCK_METHOD(void, enter, (const BackendCall&), (override));
  MOCK_METHOD(void, leave, (CallKind), (override));
  MOCK_METHOD(bool, pause_call, (), (override));
  MOCK_METHOD(bool, resume_call, (), (override));
  MOCK_METHOD(std::uint64_t, switches_inside, (), (const, override));
  MOCK_METHOD(std::uint64_t, steps, (), (const, override));
  MOCK_METHOD(Time, now, (), (const, override));
  MOCK_METHOD(std::string, status, (), (const, override));
};

struct CountedReads final : ReadsMany {
  Result<std::vector<std::optional<Entry>>> poll_all(const std::vector<std::string_view>& topics,
                                                     Time) override {
    ++calls;
    return std::vector<std::optional<Entry>>(topics.size());
  }
  int calls = 0;
};

// On threads the lock is released in `enter`. A call that then went to the client's next session
// could meet its close, which aborted the program.
TEST(BackendCalls, StayWithTheirSessionWhenTheClientRestartsMeanwhile) {
  CountedReads old_session;
  CountedReads new_session;
  SessionPowers powers{.reads_many = &old_session};
  testing::NiceMock<MockScheduler> scheduler;
  EXPECT_CALL(scheduler, enter).WillOnce([&](const BackendCall&) {
    powers.reads_many = &new_session;
  });
  ToyRegisters backend;
  BackendCalls calls(backend, scheduler);
  calls.begin(nullptr);

  EXPECT_TRUE(calls
                  .perform(no_session(), powers, {.call = read_call(Verb::kGetMany, {"t0", "t1"})},
                           Time::max())
                  .has_value());
  EXPECT_EQ(old_session.calls, 1);
  EXPECT_EQ(new_session.calls, 0);
}

}  // namespace
}  // namespace causalcheck
