// The causal shim step by step: the scenario of docs/reference/protocols.md, and what a crash
// leaves.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/adapters.h"
#include "harness/backend.h"
#include "harness/run/record/hold_events.h"
#include "tests/sites/scripted_runtime.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

constexpr Time kPatience = 1s;

/// A store, and a session at each of its sites: A at d0, B at d1, C at d2.
class BoltOnTest : public testing::Test {
 protected:
  void SetUp() override {
    backend_ =
        make_backend("bolt-on?loss=0&duplicate=0&partition=0&look=0&delay=1000..50000").value();
    ASSERT_FALSE(backend_->reset({"run", {"photo", "comment"}}).has_error());
    for (ClientId id = 0; id < 3; ++id) {
      sessions_.push_back(
          backend_->open({id, std::string(1, static_cast<char>('A' + id)), 1}, runtime_, nullptr)
              .value());
    }
  }
  void write(ClientId client, std::string_view key, std::string_view value) {
    ASSERT_TRUE(sessions_[client]->commit({key, value}, runtime_.now() + kPatience).has_value());
  }
  std::string read(ClientId client, std::string_view key) {
    const auto entry = sessions_[client]->poll(key, runtime_.now() + kPatience).value();
    return entry ? entry->payload : "nothing";
  }

  ScriptedRuntime runtime_;
  std::unique_ptr<Backend> backend_{};
  std::vector<std::unique_ptr<Session>> sessions_{};
};

// docs/reference/protocols.md, "A photo that is replaced"
TEST_F(BoltOnTest, ShowsWhatItHasOnceTheCutIsClosed) {
  runtime_.choices = {0, 999};  // how long the photo takes to d1 and to d2
  write(0, "photo", "sunset");
  runtime_.sleep_until(1ms);
  EXPECT_EQ(read(1, "photo"), "sunset");
  write(1, "comment", "lovely");
  runtime_.sleep_until(2ms);
  EXPECT_EQ(read(2, "comment"), "nothing");  // the store of d2 has it, the cut does not
  write(1, "photo", "sunrise");
  runtime_.sleep_until(3ms);
  EXPECT_EQ(read(2, "photo"), "sunrise");  // newer than what the comment depends on, which will do
  EXPECT_EQ(read(2, "comment"), "lovely");

  const std::vector<HoldEvent> told = dynamic_cast<HoldReporter&>(*backend_).take_hold_events();
  ASSERT_EQ(told.size(), 2U);
  EXPECT_EQ(stall_text(told[0]), "d2 holds lovely: needs photo 3, has photo 0");
  EXPECT_EQ(told[1].released_by, "sunrise");
}

TEST_F(BoltOnTest, WaitsAfterACrashForWhatTheClientKnows) {
  auto& crashes = dynamic_cast<Crashable&>(*backend_);
  write(0, "photo", "sunset");
  runtime_.sleep_until(1ms);
  EXPECT_EQ(read(2, "photo"), "sunset");
  // The store of d2 gets a newer photo, and not yet the comment that it depends on.
  runtime_.choices = {0, 999, 0, 0};
  write(0, "comment", "wait for the next one");
  write(0, "photo", "sunrise");
  runtime_.sleep_until(2ms);
  EXPECT_EQ(read(2, "photo"), "sunset");
  ASSERT_FALSE(crashes.crash_and_restart("d2", runtime_).has_error());
  EXPECT_EQ(read(2, "photo"), "sunrise");
  EXPECT_GE(runtime_.now(), 51ms);
  EXPECT_EQ(read(2, "comment"), "wait for the next one");
}

}  // namespace
}  // namespace causalcheck
