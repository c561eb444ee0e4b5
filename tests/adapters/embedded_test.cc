// RocksDB, LevelDB and LMDB: the log that is made of each, and what their settings keep when the
// process that holds them is killed, or its machine loses its power.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "adapters/adapters.h"
#include "harness/campaign/campaign.h"
#include "harness/store/backend_powers.h"
#include "tests/adapters/by_spec.h"
#include "tests/adapters/far_deadline.h"
#include "tests/adapters/loop_disk_here.h"
#include "tests/plain_runtime.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> stores() { return built_adapters({"leveldb", "lmdb", "rocksdb"}); }

class EmbeddedLog : public testing::TestWithParam<std::string> {
 protected:
  void make(const std::string& settings = "") {
    backend_.reset();
    auto made = make_backend(GetParam() + ":" + folder_ + settings);
    ASSERT_TRUE(made.has_value()) << made.error().text;
    backend_ = *std::move(made);
    ASSERT_TRUE(backend_->reset({"run", {"x", "y"}}).has_value());
  }
  std::unique_ptr<Session> open(const ResumeToken* resume = nullptr) {
    return backend_->open({0, "A", 1}, runtime_, resume).value();
  }
  Result<Ack> commit(Session& session, std::string_view payload, std::string_view topic = "x") {
    return session.commit({topic, payload, payload == "deleted"}, runtime_.now() + kFar);
  }
  std::string polled(Session& session, std::string_view topic = "x") {
    const auto answer = session.poll(topic, runtime_.now() + kFar);
    if (answer.has_error()) return answer.error().text;
    if (!answer->has_value()) return "nothing";
    const Entry& entry = **answer;
    return std::to_string(*entry.slot) + (entry.is_delete ? ":gone" : ":" + entry.payload);
  }
  std::vector<std::string> received(Session& session) {
    std::vector<std::string> lines;
    const auto batch = session.receive(runtime_.now() + std::chrono::milliseconds(1)).value();
    for (const Delivered& one : batch) {
      lines.push_back(one.topic + std::to_string(*one.entry.slot) + ":" + one.entry.payload);
    }
    return lines;
  }
  std::vector<std::string> drained(std::string_view topic = "x") {
    std::vector<std::string> lines;
    const auto entries = backend_->drain(topic, "", runtime_).value();
    for (const Entry& entry : entries) {
      lines.push_back(std::to_string(*entry.slot) + ":" + entry.payload);
    }
    return lines;
  }

  ScratchFolder scratch_{};
  std::string folder_ = scratch_ / "store";
  PlainRuntime runtime_{};
  std::unique_ptr<Backend> backend_{};
};

TEST_P(EmbeddedLog, SlotsAreThePositionsOfAllTopics) {
  make();
  const auto a = open();
  EXPECT_EQ(polled(*a), "nothing");
  EXPECT_EQ(commit(*a, "A1", "x")->slot, 0);
  EXPECT_EQ(commit(*a, "A2", "y")->slot, 1);
  EXPECT_EQ(commit(*a, "deleted", "x")->slot, 2);
  EXPECT_EQ(polled(*a, "x"), "2:gone");
  EXPECT_EQ(polled(*a, "y"), "1:A2");
  EXPECT_THAT(drained("x"), ElementsAre("0:A1", "2:deleted"));
  EXPECT_EQ(commit(*a, "A4", "z").error().code, ErrorCode::kRejected);
}

TEST_P(EmbeddedLog, AFeedGoesOnWhereItsTokenSays) {
  make("?reads=feed");
  auto a = open();
  ASSERT_TRUE(commit(*a, "A1", "x").has_value());
  ASSERT_TRUE(commit(*a, "A2", "y").has_value());
  EXPECT_THAT(received(*a), ElementsAre("x0:A1", "y1:A2"));
  EXPECT_THAT(received(*a), IsEmpty());
  const ResumeToken token = a->close().value();
  a = open(&token);
  ASSERT_TRUE(commit(*a, "A3", "x").has_value());
  EXPECT_THAT(received(*a), ElementsAre("x2:A3"));
  EXPECT_THAT(received(*open()), ElementsAre("x0:A1", "y1:A2", "x2:A3"));
  const ResumeToken bad{"three"};
  EXPECT_THAT(backend_->open({0, "A", 1}, runtime_, &bad).error().text, HasSubstr("three"));
}

TEST_P(EmbeddedLog, OthersGoOnBetweenTheHeadAndItsMessage) {
  make();
  const auto a = open();
  ASSERT_TRUE(commit(*a, "A1").has_value());
  const auto b = open();
  int yields = 0;
  runtime_.on_yield = [&] {
    if (++yields != 2) return;
    EXPECT_TRUE(commit(*b, "B1").has_value());
  };
  // What was the freshest one when the read looked.
  EXPECT_EQ(polled(*a), "0:A1");
  runtime_.on_yield = {};
  EXPECT_EQ(polled(*a), "1:B1");
}

TEST_P(EmbeddedLog, RunsDoNotMeetAndLeaveNothing) {
  make();
  ASSERT_TRUE(commit(*open(), "A1").has_value());
  ASSERT_TRUE(backend_->reset({"run2", {"x"}}).has_value());
  EXPECT_EQ(polled(*open()), "nothing");
  EXPECT_EQ(commit(*open(), "A1")->slot, 0);
  ASSERT_TRUE(backend_->reset({"run", {"x"}}).has_value());
  EXPECT_THAT(drained(), IsEmpty());
}

TEST_P(EmbeddedLog, TheSameRunGoesOnWithWhatIsThere) {
  make();
  ASSERT_TRUE(commit(*open(), "A1").has_value());
  ASSERT_TRUE(backend_->reset({"run", {"x", "y"}}).has_value());
  EXPECT_EQ(commit(*open(), "A2")->slot, 1);
  EXPECT_THAT(drained(), ElementsAre("0:A1", "1:A2"));
}

TEST_P(EmbeddedLog, TwoOfOneFolderDoNotMeet) {
  make();
  const auto first = open();
  ASSERT_TRUE(commit(*first, "A1").has_value());
  const auto second = make_backend(GetParam() + ":" + folder_).value();
  ASSERT_TRUE(second->reset({"run", {"x", "y"}}).has_value());
  EXPECT_THAT(second->drain("x", "", runtime_).value(), IsEmpty());
  EXPECT_EQ(polled(*first), "0:A1");
}

TEST_P(EmbeddedLog, SaysWhichFolderItCannotUse) {
  scratch_.write("file", "");
  for (const std::string name : {"file", "nowhere/store"}) {
    const auto made = make_backend(GetParam() + ":" + (scratch_ / name));
    ASSERT_TRUE(made.has_error()) << name;
    EXPECT_EQ(made.error().code, ErrorCode::kUnavailable);
    EXPECT_THAT(made.error().text, HasSubstr(name));
  }
}

INSTANTIATE_TEST_SUITE_P(Stores, EmbeddedLog, testing::ValuesIn(stores()),
                         [](const auto& store) { return store.param; });

class EmbeddedStore : public testing::TestWithParam<std::string> {};

TEST_P(EmbeddedStore, RefusesSettingsThatContradictEachOther) {
  const std::string& name = GetParam();
  EXPECT_THAT(refusal(name + "?disk=loop&process=own"), HasSubstr("process=own"));
  EXPECT_THAT(refusal(name + ":/tmp/x?disk=loop"), HasSubstr("address"));
  EXPECT_THAT(refusal(name + "?process=child&execution=deterministic"),
              HasSubstr("execution=deterministic"));
}

TEST(FileStoreInAChild, HasRealFilesAndItsOwnTime) {
  EXPECT_THAT(refusal("fs?files=simulated&process=child"), HasSubstr("files=simulated"));
  EXPECT_THAT(refusal("fs?files=simulated&execution=threads"), HasSubstr("files=simulated"));
}

TEST_P(EmbeddedStore, IsCrashableInAChildOnly) {
  const auto own = make_backend(GetParam()).value();
  EXPECT_EQ(dynamic_cast<Crashable*>(own.get()), nullptr);
  const auto child = make_backend(GetParam() + "?process=child").value();
  EXPECT_NE(dynamic_cast<Crashable*>(child.get()), nullptr);
  EXPECT_EQ(powers_of(*child).power, nullptr);
  EXPECT_EQ(child->declare().execution, Execution::kThreads);
  EXPECT_TRUE(child->declare().promises.claims == own->declare().promises.claims);
}

TEST_P(EmbeddedStore, ASessionEndsWithItsProcessAndTheRunGoesOn) {
  PlainRuntime runtime;
  const auto child = make_backend(GetParam() + "?process=child").value();
  ASSERT_TRUE(child->reset({"run", {"x"}}).has_value());
  const auto before = child->open({0, "A", 1}, runtime, nullptr).value();
  ASSERT_EQ(before->commit({"x", "A1", false}, kFar)->slot, 0);
  ASSERT_TRUE(dynamic_cast<Crashable&>(*child).crash_and_restart("", runtime).has_value());
  EXPECT_EQ(before->commit({"x", "A2", false}, kFar).error().code, ErrorCode::kConnectionLost);
  const auto after = child->open({0, "A", 1}, runtime, nullptr).value();
  EXPECT_EQ(after->commit({"x", "A3", false}, kFar)->slot, 1);
  const std::vector<Entry> log = child->drain("x", "", runtime).value();
  ASSERT_EQ(log.size(), 2U);
  EXPECT_EQ(log[0].payload, "A1");
  EXPECT_EQ(log[1].payload, "A3");
}

INSTANTIATE_TEST_SUITE_P(Stores, EmbeddedStore, testing::ValuesIn(stores()),
                         [](const auto& store) { return store.param; });

bool has(const std::string& name) {
  const std::vector<std::string> all = stores();
  return std::find(all.begin(), all.end(), name) != all.end();
}

TEST(EmbeddedOffers, AreWhatAKilledProcessLeaves) {
  const GuaranteeSet not_much{Guarantee::kOutcome, Guarantee::kIntegrity};
  if (has("rocksdb")) {
    for (const std::string kept : {"rocksdb", "rocksdb?write=sync"}) {
      EXPECT_TRUE(offers(kept).contains(Guarantee::kNoLostWrites)) << kept;
    }
    EXPECT_EQ(offers("rocksdb?write=no-wal"), not_much);
    EXPECT_EQ(offers("rocksdb?write=manual-flush"), not_much);
    EXPECT_EQ(offers("rocksdb?write=no-wal&process=child"), not_much);
  }
  if (has("leveldb")) {
    EXPECT_TRUE(offers("leveldb").contains(Guarantee::kNoLostWrites));
  }
  if (has("lmdb")) {
    EXPECT_TRUE(offers("lmdb?sync=mapasync").contains(Guarantee::kNoLostWrites));
  }
}

TEST(EmbeddedOffers, AreLessWhereTheDiskLosesItsPower) {
  NEEDS_A_LOOP_DISK();
  const GuaranteeSet not_much{Guarantee::kOutcome, Guarantee::kIntegrity};
  if (has("rocksdb")) {
    EXPECT_EQ(offers("rocksdb?disk=loop"), not_much);
    EXPECT_TRUE(offers("rocksdb?write=sync&disk=loop").contains(Guarantee::kNoLostWrites));
  }
  if (has("leveldb")) {
    EXPECT_EQ(offers("leveldb?disk=loop"), not_much);
  }
  if (has("lmdb")) {
    EXPECT_EQ(offers("lmdb?sync=nosync&disk=loop"), GuaranteeSet{Guarantee::kOutcome});
  }
}

/// What breaks of `spec` under `fault` within `runs` runs.
CampaignResult under(const std::string& fault, const std::string& spec, std::uint64_t runs) {
  CampaignOptions options;
  options.plan.backend = spec;
  options.plan.faults = {fault};
  options.make_backend = [spec] { return make_backend(spec); };
  options.runs = runs;
  return run_campaign(options);
}

void expect_broken(const CampaignResult& result) {
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  ASSERT_FALSE(result.found.empty());
  EXPECT_EQ(result.found[0].guarantee, Guarantee::kNoLostWrites) << result.found[0].sentence;
}

void expect_kept(const CampaignResult& result, FaultKind fault) {
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_TRUE(result.found.empty()) << result.found[0].explanation;
  EXPECT_GT(result.summary[fault].hit, 0U);
}

TEST(RocksDbUnderAKill, LosesWhatItHoldsInTheProcess) {
  if (!has("rocksdb")) GTEST_SKIP() << "there is no rocksdb here; install librocksdb-dev";
  expect_broken(under("crash", "rocksdb?write=no-wal&process=child", 3));
  expect_broken(under("crash", "rocksdb?write=manual-flush&process=child", 3));
  expect_kept(under("crash", "rocksdb?process=child", 3), FaultKind::kCrash);
}

TEST(EmbeddedWithoutPower, LosesWhatWasNotSynced) {
  NEEDS_A_LOOP_DISK();
  expect_broken(under("power-loss", "fs?sync=none&disk=loop", 3));
  expect_kept(under("power-loss", "fs?disk=loop", 2), FaultKind::kPowerLoss);
  if (has("rocksdb")) {
    expect_broken(under("power-loss", "rocksdb?disk=loop", 3));
    expect_kept(under("power-loss", "rocksdb?write=sync&disk=loop", 2), FaultKind::kPowerLoss);
  }
  if (has("leveldb")) {
    expect_broken(under("power-loss", "leveldb?disk=loop", 3));
    expect_kept(under("power-loss", "leveldb?sync=yes&disk=loop", 2), FaultKind::kPowerLoss);
  }
  if (has("lmdb")) {
    expect_broken(under("power-loss", "lmdb?sync=nosync&disk=loop", 3));
    expect_kept(under("power-loss", "lmdb?disk=loop", 2), FaultKind::kPowerLoss);
  }
}

}  // namespace
}  // namespace causalcheck
