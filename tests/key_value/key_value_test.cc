// Plain key-value stores: what becomes of one as a backend, and what campaigns find in wrong ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "adapters/stores/memory/memory_values.h"
#include "harness/campaign/campaign.h"
#include "harness/doctor/doctor.h"
#include "harness/faults/fault_powers.h"
#include "harness/key_value_transactions.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/record/session_powers.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/testing/backend_test.h"
#include "tests/plain_runtime.h"

namespace causalcheck {
namespace {

using testing::IsEmpty;

constexpr Time kFar = std::chrono::seconds(10);

/// What somebody writes for a store of theirs.
class PlainStore : public KeyValueStore {
 public:
  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    values_[std::string(key)] = value;
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    const auto found = values_.find(std::string(key));
    if (found == values_.end()) return std::nullopt;
    return Entry{found->second};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    values_.erase(std::string(key));
    return Ack{};
  }
  Result<void> forget(std::string_view prefix) override {
    std::erase_if(values_, [&](const auto& pair) { return pair.first.starts_with(prefix); });
    return {};
  }

 private:
  std::map<std::string, std::string> values_{};
};

/// Its versions are counted for each key, and begin anew when the key was removed.
class CountingStore : public PlainStore {
 public:
  Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                  Time deadline) override {
    static_cast<void>(PlainStore::put(key, value, runtime, deadline));
    return Ack{++versions_[std::string(key)]};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time deadline) override {
    Result<std::optional<Entry>> found = PlainStore::get(key, runtime, deadline);
    if (*found) (*found)->slot = versions_[std::string(key)];
    return found;
  }
  Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override {
    versions_.erase(std::string(key));
    return PlainStore::remove(key, runtime, deadline);
  }
  Result<void> forget(std::string_view prefix) override {
    versions_.clear();
    return PlainStore::forget(prefix);
  }
  [[nodiscard]] Revisions revisions() const override { return Revisions::kUntilDeleted; }

 private:
  std::map<std::string, Slot> versions_{};
};

/// Nobody comes between the steps of a transaction.
class TransactingStore final : public CountingStore, public TransactsKeys {
 public:
  Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps, Runtime& runtime,
                                           Time deadline) override {
    std::vector<StepAnswer> answers;
    for (const KeyStep& step : steps) {
      StepAnswer& answer = answers.emplace_back();
      if (step.does == KeyStep::Does::kGet) answer.entry = *get(step.key, runtime, deadline);
      if (step.does == KeyStep::Does::kPut)
        answer.ack = *put(step.key, step.value, runtime, deadline);
      if (step.does == KeyStep::Does::kRemove) answer.ack = *remove(step.key, runtime, deadline);
    }
    return answers;
  }
};

/// Answers some reads with what was there before the last change.
class StaleStore final : public PlainStore {
 public:
  Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                  Time deadline) override {
    before_[std::string(key)] = *get_now(key, runtime, deadline);
    return PlainStore::put(key, value, runtime, deadline);
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time deadline) override {
    const auto before = before_.find(std::string(key));
    if (before != before_.end() && before->second && runtime.choose(4) == 1) return before->second;
    return get_now(key, runtime, deadline);
  }
  Result<void> forget(std::string_view prefix) override {
    before_.clear();
    return PlainStore::forget(prefix);
  }

 private:
  Result<std::optional<Entry>> get_now(std::string_view key, Runtime& runtime, Time deadline) {
    return PlainStore::get(key, runtime, deadline);
  }
  std::map<std::string, std::optional<Entry>> before_{};
};

template <class Store>
std::unique_ptr<Store> make_store() {
  if constexpr (std::is_same_v<Store, MemoryValues>) {
    return std::make_unique<Store>(Execution::kDeterministic);
  } else {
    return std::make_unique<Store>();
  }
}

/// As the macros for tests make it of a store.
template <class Store>
Result<std::unique_ptr<Backend>> backend_of() {
  return backend_maker(&make_store<Store>)();
}

class KeyValueTest : public testing::Test {
 protected:
  template <class Store>
  void make() {
    backend_ = *backend_of<Store>();
    ASSERT_TRUE(backend_->reset({"run", {"x", "y/z"}}).has_value());
    session_ = backend_->open({0, "A", 1}, runtime_, nullptr).value();
  }
  Result<Ack> commit(std::string_view payload, std::string_view topic = "x") {
    return session_->commit({topic, payload, payload == "deleted"}, runtime_.now() + kFar);
  }
  Result<Ack> commit_if(const Entry* expected, std::string_view payload) {
    return powers_of(*session_).conditional_writes->commit_if({"x", payload, payload == "deleted"},
                                                              expected, runtime_.now() + kFar);
  }
  std::string polled(std::string_view topic = "x") {
    const auto answer = session_->poll(topic, runtime_.now() + kFar);
    if (answer.has_error()) return answer.error().text;
    return answer->has_value() ? (*answer)->payload : "nothing";
  }

  PlainRuntime runtime_{};
  std::unique_ptr<Backend> backend_{};
  std::unique_ptr<Session> session_{};
};

TEST_F(KeyValueTest, ACommitReplacesAndADeleteLeavesNothing) {
  make<PlainStore>();
  EXPECT_EQ(polled(), "nothing");
  ASSERT_TRUE(commit("A1").has_value());
  ASSERT_TRUE(commit("A2").has_value());
  ASSERT_TRUE(commit("", "y/z").has_value());
  EXPECT_EQ(polled(), "A2");
  EXPECT_EQ(polled("y/z"), "");
  const std::vector<Entry> left = backend_->drain("x", "", runtime_).value();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].payload, "A2");
  ASSERT_TRUE(commit("deleted").has_value());
  EXPECT_EQ(polled(), "nothing");
  EXPECT_THAT(backend_->drain("x", "", runtime_).value(), IsEmpty());
  EXPECT_EQ(commit("A5", "z").error().code, ErrorCode::kRejected);
  EXPECT_EQ(session_->receive(kFar).error().code, ErrorCode::kRejected);
}

TEST_F(KeyValueTest, ARunLeavesNothingToTheNextAndGoesOnWithItself) {
  make<PlainStore>();
  ASSERT_TRUE(commit("A1").has_value());
  ASSERT_TRUE(backend_->reset({"run", {"x"}}).has_value());
  EXPECT_EQ(polled(), "A1");
  ASSERT_TRUE(backend_->reset({"run2", {"x"}}).has_value());
  EXPECT_EQ(polled(), "nothing");
  ASSERT_TRUE(backend_->reset({"run", {"x"}}).has_value());
  EXPECT_EQ(polled(), "nothing");
}

TEST_F(KeyValueTest, ASessionHasThePowersOfItsStore) {
  make<PlainStore>();
  EXPECT_EQ(powers_of(*session_).conditional_writes, nullptr);
  EXPECT_EQ(powers_of(*session_).reads_many, nullptr);
  make<MemoryValues>();
  EXPECT_NE(powers_of(*session_).conditional_writes, nullptr);
  EXPECT_NE(powers_of(*session_).reads_many, nullptr);
}

TEST_F(KeyValueTest, AConditionalWriteReplacesWhatItExpectsAlone) {
  make<MemoryValues>();
  ASSERT_TRUE(commit_if(nullptr, "A1").has_value());
  EXPECT_EQ(commit_if(nullptr, "A2").error().code, ErrorCode::kRejected);
  const Entry first = **session_->poll("x", kFar);
  ASSERT_TRUE(commit_if(&first, "A3").has_value());
  EXPECT_EQ(commit_if(&first, "A4").error().code, ErrorCode::kRejected);
  EXPECT_EQ(polled(), "A3");
  const Entry third = **session_->poll("x", kFar);
  ASSERT_TRUE(commit_if(&third, "deleted").has_value());
  EXPECT_EQ(commit_if(&third, "A6").error().code, ErrorCode::kRejected);
  EXPECT_EQ(polled(), "nothing");
}

TEST_F(KeyValueTest, SeveralKeysAreReadInTheirOrder) {
  make<MemoryValues>();
  ASSERT_TRUE(commit("A1", "y/z").has_value());
  auto& many = *powers_of(*session_).reads_many;
  const auto found = many.poll_all({"y/z", "x"}, kFar).value();
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0]->payload, "A1");
  EXPECT_FALSE(found[1].has_value());
  EXPECT_EQ(many.poll_all({"x", "z"}, kFar).error().code, ErrorCode::kRejected);
}

TEST_F(KeyValueTest, ATransactionAnswersEachStep) {
  make<PlainStore>();
  EXPECT_EQ(powers_of(*session_).transactions, nullptr);
  make<TransactingStore>();
  Transactions& transactions = *powers_of(*session_).transactions;
  ASSERT_TRUE(commit("A1", "y/z").has_value());
  const Message put{"x", "A2", false};
  const Message removal{"y/z", "", true};
  const auto both = transactions.transact({{"y/z", {}}, {"x", put}}, kFar).value();
  ASSERT_EQ(both.size(), 2U);
  EXPECT_EQ(both[0].entry->payload, "A1");
  EXPECT_EQ(both[1].ack.slot, 1);
  const auto writes = transactions.transact({{"x", put}, {"y/z", removal}}, kFar).value();
  EXPECT_EQ(writes[0].ack.slot, 2);
  EXPECT_EQ(writes[1].ack.slot, 0) << "every acknowledgement of a run with slots has one";
  EXPECT_EQ(polled("y/z"), "nothing");
  EXPECT_EQ(transactions.transact({{"x", {}}, {"z", put}}, kFar).error().code,
            ErrorCode::kRejected);
  EXPECT_EQ(transactions.transact({{"x", put}}, runtime_.now()).error().code,
            ErrorCode::kUnavailable);
}

/// What a client reads of x and y in one transaction while another one writes both.
std::string read_across_a_write(TransactionSteps steps) {
  KeyValueBackend backend(std::make_unique<TransactingStore>(),
                          {Execution::kDeterministic, {}, steps});
  EXPECT_TRUE(backend.reset({"run", {"x", "y"}}).has_value());
  PlainRuntime runtime;
  const auto reader = backend.open({0, "A", 1}, runtime, nullptr).value();
  const auto writer = backend.open({1, "B", 1}, runtime, nullptr).value();
  const auto write = [&](std::string_view value) {
    const Message x{"x", value, false};
    const Message y{"y", value, false};
    const auto done = powers_of(*writer).transactions->transact({{"x", x}, {"y", y}}, kFar);
    EXPECT_TRUE(done.has_value());
  };
  write("1");
  runtime.on_yield = [&, yields = 0]() mutable {
    if (++yields == 2) write("2");
  };
  const auto found = powers_of(*reader).transactions->transact({{"x"}, {"y"}}, kFar).value();
  return found.at(0).entry->payload + found.at(1).entry->payload;
}

TEST(Transactions, LetOthersInBetweenWhereTheirStepsAreApart) {
  EXPECT_EQ(read_across_a_write(TransactionSteps::kWhole), "11");
  EXPECT_EQ(read_across_a_write(TransactionSteps::kApart), "12");
}

TEST(Transactions, WhoseLaterStepIsRefusedMayHaveWritten) {
  class FullStore final : public PlainStore {
    Result<Ack> remove(std::string_view, Runtime&, Time) override {
      return Error(ErrorCode::kRejected, "full");
    }
  };
  FullStore store;
  PlainRuntime runtime;
  const KeyStep put{KeyStep::Does::kPut, "x", "1"};
  const KeyStep look{KeyStep::Does::kGet, "x", {}};
  const KeyStep removal{KeyStep::Does::kRemove, "y", {}};
  const auto failure = [&](const std::vector<KeyStep>& steps) {
    return run_apart(store, steps, runtime, kFar).error();
  };
  EXPECT_EQ(failure({look, removal}).code, ErrorCode::kRejected);
  EXPECT_EQ(failure({put, removal}).code, ErrorCode::kConnectionLost);
  EXPECT_EQ(failure({put, removal}).text, "after 1 of 2 steps: full");
}

TEST_F(KeyValueTest, NumbersOfVersionsAreTheSlots) {
  make<CountingStore>();
  EXPECT_EQ(commit("A1")->slot, 1);
  EXPECT_EQ(commit("A2")->slot, 2);
  // Every acknowledgement of a run with slots has one.
  EXPECT_EQ(commit("deleted")->slot, 0);
  EXPECT_EQ(commit("A4")->slot, 1);
  EXPECT_EQ(backend_->declare().promises.revisions, Revisions::kUntilDeleted);
  make<PlainStore>();
  EXPECT_EQ(backend_->declare().promises.slots, Slots::kNone);
}

CampaignResult campaign(const MakeBackend& make, std::string_view faults = "none") {
  CampaignOptions options;
  options.plan.faults = *choose_faults(faults, **make());
  options.make_backend = make;
  options.runs = 400;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  return result;
}

template <bool kIsDurable>
class CrashingStore : public PlainStore, public Crashable {
 public:
  Result<void> crash_and_restart(std::string_view, Runtime&) override {
    return kIsDurable ? Result<void>() : forget("");
  }
};

TEST(WrongStore, IsCrashedThroughItsWrappers) {
  const CampaignResult result = campaign(&backend_of<CrashingStore<false>>, "crash");
  EXPECT_FALSE(result.found.empty());
  const std::unique_ptr<Backend> backend = backend_of<CrashingStore<false>>().value();
  CheckedBackend checked(*backend);
  EXPECT_NE(powers_of(checked).crash, nullptr);
  EXPECT_EQ(powers_of(checked).pause, nullptr);
}

template <class Store>
class CorrectStore : public testing::Test {};
using CorrectStores = testing::Types<PlainStore, CountingStore, MemoryValues, CrashingStore<true>>;
TYPED_TEST_SUITE(CorrectStore, CorrectStores);

TYPED_TEST(CorrectStore, IsNeverAccused) {
  for (const std::string faults : {"none", "heavy"}) {
    const CampaignResult result = campaign(&backend_of<TypeParam>, faults);
    EXPECT_THAT(result.found, IsEmpty()) << result.found[0].explanation;
    const CampaignVerdict verdict = judge_campaign(result.summary, true, 3);
    EXPECT_EQ(verdict.verdict, Verdict::kHolds) << faults << ": " << verdict.why;
  }
}

TYPED_TEST(CorrectStore, HasNothingForTheDoctor) {
  for (const DoctorCheck& check : doctor_checks()) {
    const CheckResult result = run_check(check, &backend_of<TypeParam>);
    EXPECT_NE(result.outcome, CheckOutcome::kFailed) << check.name << ": " << result.came;
  }
}

TEST(WrongStore, IsToldByAnAnswerThatWentBack) {
  const CampaignResult result = campaign(&backend_of<StaleStore>);
  EXPECT_GT(result.summary[Guarantee::kMonotonicReads].runs_broken +
                result.summary[Guarantee::kReadYourWrites].runs_broken,
            0U);
}

}  // namespace
}  // namespace causalcheck
