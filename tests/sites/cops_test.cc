// COPS step by step: the scenario of docs/reference/protocols.md, and reads of several keys.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/adapters.h"
#include "harness/backend.h"
#include "harness/run/record/hold_events.h"
#include "harness/transactions.h"
#include "tests/sites/scripted_runtime.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

constexpr Time kCopsPatience = 1s;

/// A store, and a session at each of its sites: A at d0, B at d1, C at d2.
class CopsTest : public testing::Test {
 protected:
  void open(const std::string& settings) {
    backend_ = make_backend("cops?loss=0&duplicate=0&partition=0&" + settings).value();
    ASSERT_FALSE(backend_->reset({"run", {"photo", "comment"}}).has_error());
    for (ClientId id = 0; id < 3; ++id) {
      sessions_.push_back(
          backend_->open({id, std::string(1, static_cast<char>('A' + id)), 1}, runtime_, nullptr)
              .value());
    }
  }
  void write(ClientId client, std::string_view key, std::string_view value) {
    ASSERT_TRUE(
        sessions_[client]->commit({key, value}, runtime_.now() + kCopsPatience).has_value());
  }
  std::string read(ClientId client, std::string_view key) {
    return text(sessions_[client]->poll(key, runtime_.now() + kCopsPatience).value());
  }
  static std::string text(const std::optional<Entry>& entry) {
    return entry ? entry->payload : "nothing";
  }

  ScriptedRuntime runtime_;
  std::unique_ptr<Backend> backend_{};
  std::vector<std::unique_ptr<Session>> sessions_{};
};

// docs/reference/protocols.md, "A comment before its photo"
TEST_F(CopsTest, ACommentWaitsForItsPhoto) {
  open("delay=1000..50000&local=0");
  runtime_.choices = {0, 999};  // how long the photo takes to d1 and to d2
  write(0, "photo", "sunset");
  runtime_.sleep_until(1ms);
  EXPECT_EQ(read(1, "photo"), "sunset");
  write(1, "comment", "lovely");
  runtime_.sleep_until(2ms);
  EXPECT_EQ(read(0, "comment"), "lovely");
  EXPECT_EQ(read(2, "comment"), "nothing");  // it is there, and waits
  runtime_.sleep_until(50ms);
  EXPECT_EQ(read(2, "comment"), "lovely");
  EXPECT_EQ(read(2, "photo"), "sunset");

  const std::vector<HoldEvent> told = dynamic_cast<HoldReporter&>(*backend_).take_hold_events();
  ASSERT_EQ(told.size(), 2U);
  EXPECT_EQ(told[0].kind, HoldEvent::Kind::kHeld);
  EXPECT_EQ(stall_text(told[0]), "d2 holds lovely: needs photo 3, has photo 0");
  EXPECT_EQ(told[1].kind, HoldEvent::Kind::kReleased);
  EXPECT_EQ(told[1].released_by, "sunset");
  EXPECT_EQ(told[1].when - told[1].since, 48ms);
}

// A request that lands late comes over a connection of its own.
TEST_F(CopsTest, EveryConnectionOfAClientKnowsWhatItDependsOn) {
  open("delay=1000..50000&local=0");
  runtime_.choices = {0, 999};
  write(0, "photo", "sunset");
  const auto another = backend_->open({0, "A", 1}, runtime_, nullptr).value();
  ASSERT_TRUE(another->commit({"comment", "mine"}, runtime_.now() + kCopsPatience).has_value());
  runtime_.sleep_until(2ms);
  EXPECT_EQ(read(1, "comment"), "mine");
  EXPECT_EQ(read(2, "comment"), "nothing");
}

// The first round finds the photo as it was before, and a comment on the new one.
TEST_F(CopsTest, ReadsSeveralKeysAsOfOneMoment) {
  open("delay=1000&local=0..10");
  write(0, "photo", "old");
  runtime_.sleep_until(100ms);
  runtime_.choices = {0, 10};  // the ways to the two nodes: the photo is read first
  bool acted = false;
  runtime_.on_sleep = [&] {
    if (acted || runtime_.now() == 100ms) return;
    acted = true;
    write(0, "photo", "new");
    write(0, "comment", "on the new one");
  };
  auto& many = dynamic_cast<Transactions&>(*sessions_[0]);
  const auto answers =
      many.transact({{"photo"}, {"comment"}}, runtime_.now() + kCopsPatience).value();
  EXPECT_TRUE(acted);
  EXPECT_EQ(text(answers[0].entry), "new");
  EXPECT_EQ(text(answers[1].entry), "on the new one");
}

TEST_F(CopsTest, RefusesATransactionThatWrites) {
  open("local=0");
  auto& many = dynamic_cast<Transactions&>(*sessions_[0]);
  const Message message{"photo", "x"};
  const auto answer = many.transact({{"photo", message}}, kCopsPatience);
  ASSERT_TRUE(answer.has_error());
  EXPECT_EQ(answer.error().code, ErrorCode::kRejected);
  EXPECT_EQ(read(0, "photo"), "nothing");
}

}  // namespace
}  // namespace causalcheck
