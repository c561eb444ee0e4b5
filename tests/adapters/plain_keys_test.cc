// `keeps=latest`: the embedded stores as plain stores of keys.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "adapters/adapters.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/steady_runtime.h"
#include "tests/adapters/by_spec.h"
#include "tests/adapters/campaign_on.h"
#include "tests/adapters/far_deadline.h"
#include "tests/adapters/transacting.h"
#include "tests/plain_runtime.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> key_stores() {
  return built_adapters({"fs", "leveldb", "lmdb", "memory", "rocksdb", "sqlite"});
}

bool has_adapter(const std::string& name) {
  const std::vector<std::string> all = key_stores();
  return std::find(all.begin(), all.end(), name) != all.end();
}

class PlainKeys : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    auto made = make_backend(GetParam() + "?keeps=latest");
    ASSERT_TRUE(made.has_value()) << made.error().text;
    backend_ = *std::move(made);
    ASSERT_TRUE(backend_->reset({"run", {"x", "y"}}).has_value());
  }
  std::unique_ptr<Session> open() { return backend_->open({0, "A", 1}, runtime_, nullptr).value(); }
  Result<Ack> commit(Session& session, std::string_view payload, std::string_view topic = "x") {
    return session.commit({topic, payload, payload == "deleted"}, runtime_.now() + kFar);
  }
  std::optional<Entry> entry(Session& session, std::string_view topic = "x") {
    return session.poll(topic, runtime_.now() + kFar).value();
  }
  std::string polled(Session& session, std::string_view topic = "x") {
    const std::optional<Entry> found = entry(session, topic);
    return found ? found->payload : "nothing";
  }
  bool compares() { return GetParam() != "fs" && GetParam() != "leveldb"; }

  PlainRuntime runtime_{};
  std::unique_ptr<Backend> backend_{};
};

TEST_P(PlainKeys, AreOverwrittenAndDeleted) {
  const auto a = open();
  const auto b = open();
  EXPECT_EQ(polled(*a), "nothing");
  ASSERT_TRUE(commit(*a, "A1").has_value());
  ASSERT_TRUE(commit(*b, "B1").has_value());
  ASSERT_TRUE(commit(*a, "A2", "y").has_value());
  EXPECT_EQ(polled(*a), "B1");
  EXPECT_EQ(polled(*b, "y"), "A2");
  const std::vector<Entry> left = backend_->drain("x", "", runtime_).value();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].payload, "B1");
  ASSERT_TRUE(commit(*b, "deleted").has_value());
  ASSERT_TRUE(commit(*a, "deleted").has_value()) << "of what is not there";
  EXPECT_EQ(polled(*a), "nothing");
  EXPECT_THAT(backend_->drain("x", "", runtime_).value(), IsEmpty());
  EXPECT_EQ(polled(*a, "y"), "A2");
}

TEST_P(PlainKeys, AreGoneWithTheirRun) {
  ASSERT_TRUE(commit(*open(), "A1").has_value());
  ASSERT_TRUE(backend_->reset({"run2", {"x"}}).has_value());
  EXPECT_EQ(polled(*open()), "nothing");
  ASSERT_TRUE(backend_->reset({"run", {"x"}}).has_value());
  EXPECT_EQ(polled(*open()), "nothing");
}

TEST_P(PlainKeys, AreComparedAndSetWhereTheStoreCan) {
  const auto a = open();
  auto* const on_condition = powers_of(*a).conditional_writes;
  ASSERT_EQ(on_condition != nullptr, compares());
  if (on_condition == nullptr) return;
  const auto commit_if = [&](const std::optional<Entry>& expected, std::string_view payload) {
    const Result<Ack> ack = on_condition->commit_if({"x", payload, payload == "deleted"},
                                                    expected ? &*expected : nullptr, kFar);
    return ack.has_value() ? "ok" : std::string(to_string(ack.error().code));
  };
  EXPECT_EQ(commit_if({}, "A1"), "ok");
  EXPECT_EQ(commit_if({}, "A2"), "rejected");
  const std::optional<Entry> first = entry(*a);
  EXPECT_EQ(commit_if(first, "A3"), "ok");
  EXPECT_EQ(commit_if(first, "A4"), "rejected");
  EXPECT_EQ(commit_if(first, "deleted"), "rejected");
  EXPECT_EQ(polled(*a), "A3");
  EXPECT_EQ(commit_if(entry(*a), "deleted"), "ok");
  EXPECT_EQ(commit_if(first, "A7"), "rejected");
  EXPECT_EQ(commit_if({}, "deleted"), "ok") << "there was nothing, as it expects";
  EXPECT_EQ(polled(*a), "nothing");
}

TEST_P(PlainKeys, OfThoseThatExpectTheSameOneIsSet) {
  if (!compares()) GTEST_SKIP();  // it has no compare-and-set
  backend_ = make_backend(GetParam() + "?keeps=latest&execution=threads").value();
  ASSERT_TRUE(backend_->reset({"run", {"x"}}).has_value());
  constexpr int kRounds = 20;
  constexpr std::size_t kClients = 4;
  SteadyRuntime clock;
  std::vector<int> set(kClients, 0);
  std::vector<std::thread> threads;
  for (std::size_t client = 0; client < kClients; ++client) {
    threads.emplace_back([&, client] {
      const auto session = backend_->open({0, "A", 1}, clock, nullptr).value();
      auto& on_condition = *powers_of(*session).conditional_writes;
      // Counts up, whoever comes first.
      for (int next = 0; next < kRounds;) {
        const std::optional<Entry> found = session->poll("x", clock.now() + kFar).value();
        next = found ? std::stoi(found->payload) + 1 : 0;
        if (next >= kRounds) break;
        const Result<Ack> ack = on_condition.commit_if(
            {"x", std::to_string(next), false}, found ? &*found : nullptr, clock.now() + kFar);
        if (ack.has_value()) ++set[client];
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(std::accumulate(set.begin(), set.end(), 0), kRounds);
}

TEST_P(PlainKeys, AreReadTogetherWhereTheStoreCan) {
  const auto a = open();
  auto* const many = powers_of(*a).reads_many;
  ASSERT_EQ(many != nullptr, GetParam() != "fs");
  if (many == nullptr) return;
  ASSERT_TRUE(commit(*a, "A1", "y").has_value());
  const auto found = many->poll_all({"y", "x", "y"}, kFar).value();
  ASSERT_EQ(found.size(), 3U);
  EXPECT_EQ(found[0]->payload, "A1");
  EXPECT_FALSE(found[1].has_value());
  EXPECT_EQ(found[2]->payload, "A1");
}

TEST_P(PlainKeys, AreWrittenAndReadAsOneWhereTheStoreCan) {
  const auto a = open();
  auto* const transactions = powers_of(*a).transactions;
  ASSERT_EQ(transactions != nullptr, GetParam() != "fs");
  if (transactions == nullptr) return;
  ASSERT_TRUE(commit(*a, "A1").has_value());
  const Message put{"y", "A2", false};
  const Message removal{"x", "", true};
  ASSERT_TRUE(transactions->transact({{"y", put}, {"x", removal}}, kFar).has_value());
  const auto found = transactions->transact({{"x"}, {"y"}}, kFar).value();
  ASSERT_EQ(found.size(), 2U);
  EXPECT_FALSE(found[0].entry.has_value());
  EXPECT_EQ(found[1].entry->payload, "A2");

  const auto threads = make_backend(GetParam() + "?keeps=latest&execution=threads").value();
  EXPECT_EQ(read_while_both_are_written(*threads, 300).torn, 0);
}

TEST_P(PlainKeys, AreReadOneByOneWhereTransactionsAreApart) {
  if (GetParam() == "fs") GTEST_SKIP();  // it has no transactions
  for (const std::string steps : {"whole", "apart"}) {
    backend_ = make_backend(GetParam() + "?keeps=latest&transactions=" + steps).value();
    ASSERT_TRUE(backend_->reset({"run", {"x", "y"}}).has_value());
    const auto a = open();
    const auto b = open();
    // Whenever A lets others go on, B writes the same to both.
    runtime_.on_yield = [&, writes = 0]() mutable {
      const std::string value = std::to_string(++writes);
      EXPECT_TRUE(commit(*b, value).has_value());
      EXPECT_TRUE(commit(*b, value, "y").has_value());
    };
    const auto found = powers_of(*a).transactions->transact({{"x"}, {"y"}}, kFar).value();
    const bool equal = found.at(0).entry.value().payload == found.at(1).entry.value().payload;
    EXPECT_EQ(equal, steps == "whole");
    runtime_.on_yield = {};
  }
}

TEST_P(PlainKeys, AreWrittenAsTheyWereReadOrNotAtAll) {
  const auto a = open();
  const auto b = open();
  auto* const transactions = powers_of(*a).transactions;
  if (transactions == nullptr) return;
  const Message put{"y", "A1", false};
  if (!transactions->kinds().both) {
    EXPECT_EQ(transactions->transact({{"x"}, {"y", put}}, kFar).error().code, ErrorCode::kRejected);
    EXPECT_EQ(polled(*a, "y"), "nothing");
    return;
  }
  // Somebody writes x while A reads it and writes y, if the store lets him.
  runtime_.on_yield = [&, yields = 0]() mutable {
    if (++yields == 2) {
      EXPECT_TRUE(commit(*b, "B1").has_value());
    }
  };
  const auto done = transactions->transact({{"x"}, {"y", put}}, kFar);
  EXPECT_EQ(polled(*a), "B1");
  EXPECT_EQ(polled(*a, "y"), done.has_value() ? "A1" : "nothing");
  if (done.has_error()) {
    EXPECT_EQ(done.error().code, ErrorCode::kRejected);
  }
}

TEST_P(PlainKeys, HaveNoFeed) {
  const auto made = make_backend(GetParam() + "?keeps=latest&reads=feed");
  ASSERT_TRUE(made.has_error());
  EXPECT_THAT(made.error().text, HasSubstr("keeps=log"));
}

TEST_P(PlainKeys, HoldUnderLightFaults) {
  const CampaignResult result = campaign_on(GetParam() + "?keeps=latest", 10, {"drop-answer"});
  EXPECT_THAT(result.found, IsEmpty()) << result.found[0].explanation;
}

INSTANTIATE_TEST_SUITE_P(Stores, PlainKeys, testing::ValuesIn(key_stores()),
                         [](const auto& store) { return store.param; });

CampaignResult after_losses(const std::string& spec, const std::string& fault, std::uint64_t runs) {
  const CampaignResult result = campaign_on(spec, runs, {fault});
  EXPECT_GT(result.summary[*parse_fault_kind(fault)].hit, 0U);
  return result;
}

TEST(PlainFiles, AreLostWithThePowerWhereTheyWereNotSynced) {
  const std::string spec = "fs?files=simulated&keeps=latest";
  for (const std::string fault : {"power-loss", "crash"}) {
    const CampaignResult kept = after_losses(spec, fault, 300);
    EXPECT_THAT(kept.found, IsEmpty()) << kept.found[0].explanation;
  }
  // Acknowledged, and then something older is there.
  const CampaignResult lost = after_losses(spec + "&sync=file", "power-loss", 100);
  EXPECT_TRUE(broke(lost, Guarantee::kReadYourWrites) || broke(lost, Guarantee::kMonotonicReads));
  // A new name for a content that was never written: the old value is gone, and the new one torn.
  EXPECT_TRUE(broke(after_losses(spec + "&sync=folder", "power-loss", 100), Guarantee::kIntegrity));
}

TEST(PlainKeysOfRocksDb, AKeyThatChangesAfterItWasComparedIsNotSet) {
  if (!has_adapter("rocksdb")) GTEST_SKIP() << "there is no rocksdb here; install librocksdb-dev";
  PlainRuntime runtime;
  const auto backend = make_backend("rocksdb?keeps=latest").value();
  ASSERT_TRUE(backend->reset({"run", {"x"}}).has_value());
  const auto a = backend->open({0, "A", 1}, runtime, nullptr).value();
  const auto b = backend->open({1, "B", 1}, runtime, nullptr).value();
  int yields = 0;
  runtime.on_yield = [&] {
    if (++yields != 2) return;
    EXPECT_TRUE(b->commit({"x", "B1", false}, kFar).has_value());
  };
  const Result<Ack> ack =
      powers_of(*a).conditional_writes->commit_if({"x", "A1", false}, nullptr, kFar);
  EXPECT_EQ(ack.error().code, ErrorCode::kRejected);
  EXPECT_EQ(b->poll("x", kFar).value()->payload, "B1");
}

TEST(PlainKeysOfRocksDb, AreLostWithTheirProcessWhereThereIsNoLog) {
  if (!has_adapter("rocksdb")) GTEST_SKIP() << "there is no rocksdb here; install librocksdb-dev";
  const std::string spec = "rocksdb?keeps=latest&process=child";
  const CampaignResult kept = after_losses(spec, "crash", 3);
  EXPECT_THAT(kept.found, IsEmpty()) << kept.found[0].explanation;
  EXPECT_THAT(after_losses(spec + "&write=no-wal", "crash", 5).found, testing::Not(IsEmpty()));
}

}  // namespace
}  // namespace causalcheck
