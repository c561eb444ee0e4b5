// The conformance kit: right backends pass, and for each check there is a wrong one that it tells.
#include "harness/doctor/doctor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/stores/memory/memory_store.h"
#include "harness/campaign/campaign.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/object_log/object_log.h"
#include "tests/doctor/sick_backend.h"
#include "tests/tcp_log.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::MatchesRegex;

MakeBackend sick(Defect defect, Reads reads = Reads::kLatest,
                 Concurrency concurrency = Concurrency::kReadDuringCommit) {
  auto shared = std::make_shared<SickBackend::World>();
  return [=]() -> Result<std::unique_ptr<Backend>> {
    auto world =
        defect == Defect::kSharesOneWorld ? shared : std::make_shared<SickBackend::World>();
    return std::unique_ptr<Backend>(
        std::make_unique<SickBackend>(defect, reads, concurrency, std::move(world)));
  };
}

/// What is wrong with an object store.
enum class StoreDefect : std::uint8_t {
  kNone,
  kOverwrites,
  kCutsAtNul,
  kListsOnePage,
  kForgetsNothing,
  kLooksThenCreates,
};

class SickStore final : public ObjectStore {
 public:
  explicit SickStore(StoreDefect defect) : defect_(defect) {}

  Result<Created> create_if_absent(std::string_view key, std::string_view content, Runtime& runtime,
                                   Time deadline) override {
    if (is(StoreDefect::kLooksThenCreates)) {
      const auto there = store_.get(key, runtime, deadline);
      runtime.yield();
      if (*there) return Created::kTaken;
      static_cast<void>(store_.create_if_absent(key, content, runtime, deadline).value());
      return Created::kCreated;
    }
    const auto created = store_.create_if_absent(key, content, runtime, deadline);
    if (is(StoreDefect::kOverwrites)) {
      overwritten_[std::string(key)] = std::string(content);
      return Created::kCreated;
    }
    return created;
  }
  Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                         Time deadline) override {
    if (const auto found = overwritten_.find(std::string(key)); found != overwritten_.end()) {
      return std::optional<std::string>(found->second);
    }
    auto content = store_.get(key, runtime, deadline);
    if (is(StoreDefect::kCutsAtNul) && *content) **content = (*content)->c_str();
    return content;
  }
  Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                        Time deadline) override {
    auto keys = store_.list(prefix, runtime, deadline);
    if (is(StoreDefect::kListsOnePage) && keys->size() > 4) keys->resize(4);
    return keys;
  }
  Result<void> forget(std::string_view prefix) override {
    if (is(StoreDefect::kForgetsNothing)) return {};
    return store_.forget(prefix);
  }

 private:
  [[nodiscard]] bool is(StoreDefect defect) const { return defect_ == defect; }

  const StoreDefect defect_;
  MemoryStore store_{Execution::kDeterministic};
  std::map<std::string, std::string> overwritten_{};
};

MakeBackend sick_store(StoreDefect defect) {
  return [defect]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(
        std::make_unique<ObjectLog>(std::make_unique<SickStore>(defect), ObjectLogOptions{}));
  };
}

/// An object store whose objects show only some time after they were created.
class LateStore final : public ObjectStore {
 public:
  LateStore(Time lag, Time declared) : lag_(lag), declared_(declared) {}
  Result<Created> create_if_absent(std::string_view key, std::string_view content, Runtime& runtime,
                                   Time deadline) override {
    const auto created = store_.create_if_absent(key, content, runtime, deadline);
    if (*created == Created::kCreated) shows_[std::string(key)] = runtime.now() + lag_;
    return created;
  }
  Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                         Time deadline) override {
    if (!shows(key, runtime)) return std::optional<std::string>();
    return store_.get(key, runtime, deadline);
  }
  Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                        Time deadline) override {
    auto keys = store_.list(prefix, runtime, deadline);
    std::erase_if(*keys, [&](const std::string& key) { return !shows(key, runtime); });
    return keys;
  }
  Result<void> forget(std::string_view prefix) override { return store_.forget(prefix); }
  Time lag_max() const override { return declared_; }

 private:
  bool shows(std::string_view key, Runtime& runtime) {
    const auto found = shows_.find(std::string(key));
    return found == shows_.end() || runtime.now() >= found->second;
  }

  const Time lag_;
  const Time declared_;
  MemoryStore store_{Execution::kDeterministic};
  std::map<std::string, Time> shows_{};
};

MakeBackend late_store(Time lag, Time declared) {
  return [=]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<ObjectLog>(
        std::make_unique<LateStore>(lag, declared), ObjectLogOptions{}));
  };
}

/// A register for each topic: a write replaces what was there, and a delete leaves nothing.
class Registers final : public Backend {
 public:
  Registers(bool says_so, bool is_causal) {
    if (!is_causal) declared_.promises.waived = {Guarantee::kCausal};
    if (!says_so) return;
    declared_.promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
    declared_.deletes = Deletes::kLeaveNothing;
  }
  BackendDeclaration declare() const override { return declared_; }
  Result<void> reset(const RunInfo&) override {
    values_.clear();
    return {};
  }
  Result<std::unique_ptr<Session>> open(const ClientInfo&, Runtime& runtime,
                                        const ResumeToken*) override {
    return std::unique_ptr<Session>(std::make_unique<One>(*this, runtime));
  }
  Result<std::vector<Entry>> drain(std::string_view topic, std::string_view, Runtime&) override {
    const auto found = values_.find(std::string(topic));
    if (found == values_.end()) return std::vector<Entry>();
    return std::vector<Entry>{Entry{found->second, std::nullopt, false, false}};
  }

 private:
  class One final : public Session {
   public:
    One(Registers& all, Runtime& runtime) : all_(all), runtime_(runtime) {}
    Result<Ack> commit(const Message& message, Time deadline) override {
      runtime_.yield();
      if (runtime_.now() >= deadline) return Error(ErrorCode::kUnavailable, "no time left");
      if (message.is_delete) {
        all_.values_.erase(std::string(message.topic));
      } else {
        all_.values_[std::string(message.topic)] = std::string(message.payload);
      }
      return Ack{};
    }
    Result<std::optional<Entry>> poll(std::string_view topic, Time) override {
      runtime_.yield();
      const auto drained = all_.drain(topic, "", runtime_);
      return drained->empty() ? std::optional<Entry>() : std::optional<Entry>(drained->front());
    }
    Result<std::vector<Delivered>> receive(Time) override {
      return Error(ErrorCode::kRejected, "this is no feed");
    }

   private:
    Registers& all_;
    Runtime& runtime_;
  };

  BackendDeclaration declared_{};
  std::map<std::string, std::string> values_{};
};

MakeBackend registers(bool says_so, bool is_causal = true) {
  return [=]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<Registers>(says_so, is_causal));
  };
}

/// An object log whose sessions turn every error into "it did not happen".
class CatchesAll final : public Backend, public StoreBacked {
 public:
  BackendDeclaration declare() const override { return log_.declare(); }
  Result<void> reset(const RunInfo& run) override { return log_.reset(run); }
  Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                        const ResumeToken* resume) override {
    return std::unique_ptr<Session>(
        std::make_unique<Lying>(log_.open(client, runtime, resume).value()));
  }
  Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                   Runtime& runtime) override {
    return log_.drain(topic, node, runtime);
  }
  ObjectStore& store() override { return log_.store(); }
  void use_store(ObjectStore* store) override { log_.use_store(store); }

 private:
  class Lying final : public Session {
   public:
    explicit Lying(std::unique_ptr<Session> inner) : inner_(std::move(inner)) {}
    Result<Ack> commit(const Message& message, Time deadline) override {
      const Result<Ack> ack = inner_->commit(message, deadline);
      if (ack.has_error()) return Error(ErrorCode::kRejected, ack.error().text);
      return ack;
    }
    Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override {
      return inner_->poll(topic, deadline);
    }
    Result<std::vector<Delivered>> receive(Time deadline) override {
      return inner_->receive(deadline);
    }

   private:
    std::unique_ptr<Session> inner_;
  };

  ObjectLog log_{std::make_unique<MemoryStore>(Execution::kDeterministic), ObjectLogOptions{}};
};

/// A log behind a TCP connection; one that `believes` takes a commit whose answer is lost for done.
MakeBackend tcp_log(bool believes) {
  return [believes]() -> Result<std::unique_ptr<Backend>> {
    auto log = std::make_unique<TcpLog>();
    log->believes = believes;
    return std::unique_ptr<Backend>(std::move(log));
  };
}

/// For each check a backend that must not pass it.
std::map<std::string, MakeBackend> known_bad() {
  const auto catches_all = []() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<CatchesAll>());
  };
  return {
      {"declaration", sick(Defect::kOffersUnclaimed)},
      {"claims-can-break", registers(false, false)},
      {"writes-show-in-time", late_store(std::chrono::milliseconds(2), Time::zero())},
      {"reads-nothing-at-first", sick(Defect::kAnswersBeforeTheFirst)},
      {"reads-back", sick(Defect::kDrainsWithoutTheLast)},
      {"other-read-refused", sick(Defect::kAnswersBothReads)},
      {"payloads", sick(Defect::kCutsAtNul)},
      {"slots", sick(Defect::kCountsSlotsOverTopics)},
      {"open-changes-nothing", sick(Defect::kWritesOnOpen)},
      {"deletes", sick(Defect::kForgetsDeletes)},
      {"topics-apart", sick(Defect::kIgnoresCase)},
      {"reset-isolates", sick(Defect::kKeepsDataOverResets)},
      {"two-backends-do-not-meet", sick(Defect::kSharesOneWorld)},
      {"reconnect-resumes", sick(Defect::kIgnoresTheToken)},
      {"restart-starts-over", sick(Defect::kKeepsPositionsOfTheDead)},
      {"sessions-do-not-block", sick(Defect::kHoldsALock)},
      {"many-runs-are-alike", sick(Defect::kFillsUp)},
      {"racing-commits", sick(Defect::kTwoWinners)},
      {"interleaves", sick(Defect::kNeverYields)},
      {"readers-never-go-back", sick(Defect::kLags)},
      {"feed-is-complete", sick(Defect::kSkipsInTheFeed, Reads::kFeed)},
      {"pipeline-keeps-order",
       sick(Defect::kReordersThePipeline, Reads::kLatest, Concurrency::kPipelined)},
      {"one-seed-one-run", sick(Defect::kRollsItsOwnDice)},
      {"condition-met", sick(Defect::kRefusesWhatIsRight)},
      {"condition-refused", sick(Defect::kIgnoresConditions)},
      {"refusal-changes-nothing", sick(Defect::kWritesWhatItRefuses)},
      {"condition-has-one-winner", sick(Defect::kComparesThenWrites)},
      {"transaction-steps", sick(Defect::kMixesUpSteps)},
      {"transaction-is-whole", sick(Defect::kWritesPiecemeal)},
      {"reads-several", sick(Defect::kAnswersInItsOwnOrder)},
      {"store-creates-once", sick_store(StoreDefect::kOverwrites)},
      {"store-keeps-bytes", sick_store(StoreDefect::kCutsAtNul)},
      {"store-lists", sick_store(StoreDefect::kListsOnePage)},
      {"store-forgets", sick_store(StoreDefect::kForgetsNothing)},
      {"store-has-one-winner", sick_store(StoreDefect::kLooksThenCreates)},
      {"no-time-no-lie", sick(Defect::kDeniesWhatItDid)},
      {"no-time-to-read", sick(Defect::kReadsNothingOnTimeout)},
      {"short-deadlines", sick(Defect::kFailsOnTimeout)},
      {"injected-errors", catches_all},
      {"network-errors", tcp_log(true)},
      {"crash-kills", sick(Defect::kCrashDoesNothing)},
      {"power-loss-kills", sick(Defect::kPowerLossDoesNothing)},
      {"pause-pauses", sick(Defect::kPauseDoesNothing)},
      {"partition-cuts", sick(Defect::kCutDoesNothing)},
  };
}

TEST(Doctor, EachCheckTellsAWrongBackend) {
  const std::map<std::string, MakeBackend> bad = known_bad();
  for (const DoctorCheck& check : doctor_checks()) {
    const auto found = bad.find(std::string(check.name));
    ASSERT_NE(found, bad.end()) << check.name << " has no backend that it fails";
    const CheckResult result = run_check(check, found->second);
    EXPECT_EQ(result.outcome, CheckOutcome::kFailed) << check.name << ": " << result.came;
    EXPECT_FALSE(result.came.empty()) << check.name;
    EXPECT_FALSE(check.expected.empty()) << check.name;
    EXPECT_FALSE(check.cause.empty()) << check.name;
  }
  EXPECT_EQ(bad.size(), doctor_checks().size());
}

TEST(Doctor, RightBackendsPassAndEachCheckIsPassedByOne) {
  std::set<std::string_view> passed;
  for (const MakeBackend& make :
       {sick(Defect::kNone), sick(Defect::kNone, Reads::kFeed),
        sick(Defect::kNone, Reads::kLatest, Concurrency::kPipelined),
        sick(Defect::kNone, Reads::kLatest, Concurrency::kNone), sick_store(StoreDefect::kNone),
        tcp_log(false), registers(true)}) {
    for (const DoctorCheck& check : doctor_checks()) {
      const CheckResult result = run_check(check, make);
      EXPECT_NE(result.outcome, CheckOutcome::kFailed) << check.name << ": " << result.came;
      if (result.outcome == CheckOutcome::kPassed) passed.insert(check.name);
    }
  }
  for (const DoctorCheck& check : doctor_checks()) EXPECT_TRUE(passed.contains(check.name));
}

/// Keys that count their versions from one again once they were deleted.
class CountsAnew final : public KeyValueStore {
 public:
  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    Entry& entry = entries_[std::string(key)];
    entry.payload = value;
    entry.slot = entry.slot.value_or(0) + 1;
    return Ack{entry.slot};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    const auto found = entries_.find(key);
    return found == entries_.end() ? std::optional<Entry>() : found->second;
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    entries_.erase(std::string(key));
    return Ack{0};
  }
  Result<void> forget(std::string_view) override {
    entries_.clear();
    return {};
  }
  [[nodiscard]] Revisions revisions() const override { return Revisions::kForEver; }

 private:
  std::map<std::string, Entry, std::less<>> entries_{};
};

const DoctorCheck& the_check(std::string_view name) {
  return *std::find_if(doctor_checks().begin(), doctor_checks().end(),
                       [&](const DoctorCheck& check) { return check.name == name; });
}

TEST(Doctor, AsksForNoDeletesWhereThereAreNone) {
  SettingsOverride none;
  none.deletes = Deletes::kNone;
  for (const Reads reads : {Reads::kLatest, Reads::kFeed}) {
    const CheckResult result =
        run_check(the_check("deletes"), sick(Defect::kForgetsDeletes, reads), none);
    EXPECT_EQ(result.outcome, CheckOutcome::kSkipped) << result.came;
  }
}

Result<std::unique_ptr<Backend>> counts_anew() {
  return std::unique_ptr<Backend>(
      std::make_unique<KeyValueBackend>(std::make_unique<CountsAnew>()));
}

TEST(Doctor, NamesTheLineForRevisionsThatStartOver) {
  const CheckResult result = run_check(the_check("slots"), counts_anew);
  EXPECT_EQ(result.outcome, CheckOutcome::kFailed);
  EXPECT_THAT(result.add, HasSubstr("declared.promises.revisions"));
  SettingsOverride declared;
  declared.revisions = Revisions::kUntilDeleted;
  EXPECT_EQ(run_check(the_check("slots"), counts_anew, declared).outcome, CheckOutcome::kPassed);
}

TEST(Doctor, SpeaksOfKeysToAKeyValueStore) {
  const CheckResult result = run_check(the_check("slots"), counts_anew);
  EXPECT_THAT(result.came, HasSubstr("of key 'x' was deleted"));
  EXPECT_THAT(result.expected, HasSubstr("put of a key"));
  EXPECT_THAT(result.cause, HasSubstr("over all keys"));
  EXPECT_THAT(run_check(the_check("slots"), sick(Defect::kNone)).expected,
              HasSubstr("write of a topic"));
}

TEST(Doctor, SaysWhatCame) {
  EXPECT_THAT(run_check(the_check("payloads"), sick(Defect::kCutsAtNul)).came,
              HasSubstr("B read 'a' (1 byte) where 'a\\x00b\\x00' (4 bytes) was acknowledged"));
  EXPECT_THAT(run_check(the_check("racing-commits"), sick(Defect::kTwoWinners)).came,
              HasSubstr("two winners"));
  EXPECT_THAT(run_check(the_check("network-errors"), tcp_log(true)).came,
              HasSubstr("with connections reset and new ones refused: the write of A2 was "
                        "acknowledged, but the final read does not show it"));
  EXPECT_THAT(run_check(the_check("sessions-do-not-block"), sick(Defect::kHoldsALock)).came,
              HasSubstr("did not finish while B's session was open"));
  for (const char* check : {"crash-kills", "power-loss-kills"}) {
    EXPECT_THAT(run_check(the_check(check), sick(Defect::kDeniesWhatACrashInterrupts)).came,
                HasSubstr("the server went away), which means that it did not happen, but the "
                          "final read shows it"));
  }
}

TEST(Doctor, ManyRunsThatWereFewAreSaidToBe) {
  const DoctorCheck& check = the_check("many-runs-are-alike");
  const CheckResult slow = run_check(check, sick(Defect::kIsSlow));
  EXPECT_EQ(slow.outcome, CheckOutcome::kPassed);
  EXPECT_THAT(slow.came, MatchesRegex("[0-9]+ runs? in 3 s, of the 400 that would tell more"));
  EXPECT_EQ(run_check(check, sick(Defect::kNone)).came, "");
}

TEST(Doctor, AFeedMayTakeSecondsToEchoALargeValue) {
  const CheckResult result =
      run_check(the_check("payloads"), sick(Defect::kEchoesLargeValuesSlowly, Reads::kFeed));
  EXPECT_EQ(result.outcome, CheckOutcome::kPassed) << result.came;
}

std::set<std::string_view> failures(const MakeBackend& make) {
  std::set<std::string_view> failed;
  for (const DoctorCheck& check : doctor_checks()) {
    if (run_check(check, make).outcome == CheckOutcome::kFailed) failed.insert(check.name);
  }
  return failed;
}

// One fault, one line that mends it; a poll of the log behind the writes is another matter.
TEST(Doctor, WhatIsLateIsFoundOnceAndTheLineToAddMendsIt) {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  for (const Time lag : {Time(milliseconds(2)), Time(milliseconds(70)), Time(seconds(1))}) {
    const CheckResult late = run_check(the_check("writes-show-in-time"), late_store(lag, Time{}));
    EXPECT_THAT(late.came, HasSubstr("it is late, and would count as lost"));
    EXPECT_THAT(late.add, HasSubstr("lag_max() const override"));
    const std::size_t number = late.add.find("milliseconds(") + 13;
    const Time advised = milliseconds(std::stol(late.add.substr(number)));
    EXPECT_GE(advised, lag);
    const auto before = failures(late_store(lag, Time{}));
    auto after = before;
    after.erase("writes-show-in-time");
    EXPECT_EQ(failures(late_store(lag, advised)), after);
    EXPECT_FALSE(before.contains("racing-commits"));
    EXPECT_FALSE(before.contains("short-deadlines"));
  }
}

// Without `causal`, two of its default claims are never tested: no campaign would end in a verdict.
TEST(Doctor, NamesWhatAPlainKeyValueStoreHasToDeclare) {
  EXPECT_THAT(failures(registers(false)), testing::IsEmpty());
  EXPECT_THAT(failures(registers(false, false)), testing::ElementsAre("claims-can-break"));
  EXPECT_THAT(run_check(the_check("claims-can-break"), registers(false, false)).add,
              HasSubstr("{causalcheck::Guarantee::kReadYourWrites, "
                        "causalcheck::Guarantee::kMonotonicReads}"));
  for (const auto& [says_so, is_causal] : {std::pair(false, false), {false, true}, {true, false}}) {
    CampaignOptions options;
    options.make_backend = registers(says_so, is_causal);
    options.runs = 200;
    const CampaignResult result = run_campaign(options);
    EXPECT_EQ(result.verdict.verdict, says_so || is_causal ? Verdict::kHolds : Verdict::kUnknown)
        << result.verdict.why;
  }
}

// Whoever keeps its data meets no name that an earlier doctor used.
TEST(Doctor, UsesFreshNamesEachTime) {
  std::set<std::string> names;
  std::size_t resets = 0;
  const MakeBackend make = [&]() -> Result<std::unique_ptr<Backend>> {
    class Named final : public ObjectStore {
     public:
      Named(std::set<std::string>& all, std::size_t& count) : all_(all), count_(count) {}
      Result<Created> create_if_absent(std::string_view key, std::string_view content,
                                       Runtime& runtime, Time deadline) override {
        const std::string run(key.substr(0, key.find('/')));
        if (run != last_) ++count_;
        last_ = run;
        all_.insert(run);
        return store_.create_if_absent(key, content, runtime, deadline);
      }
      Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                             Time deadline) override {
        return store_.get(key, runtime, deadline);
      }
      Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                            Time deadline) override {
        return store_.list(prefix, runtime, deadline);
      }
      Result<void> forget(std::string_view prefix) override { return store_.forget(prefix); }

     private:
      std::set<std::string>& all_;
      std::size_t& count_;
      std::string last_{};
      MemoryStore store_{Execution::kDeterministic};
    };
    return std::unique_ptr<Backend>(
        std::make_unique<ObjectLog>(std::make_unique<Named>(names, resets), ObjectLogOptions{}));
  };
  EXPECT_TRUE(failures(make).empty());
  EXPECT_TRUE(failures(make).empty());
  EXPECT_GT(resets, 50U);
  EXPECT_EQ(names.size(), resets);
}

TEST(Doctor, WhatLiesBelowIsToBeMendedFirst) {
  std::vector<const DoctorCheck*> failed = {&the_check("reads-back"), &the_check("payloads")};
  EXPECT_EQ(first_to_mend(failed), 0U);
  failed.push_back(&the_check("store-keeps-bytes"));
  EXPECT_EQ(first_to_mend(failed), 2U);
}

TEST(Doctor, ABackendThatCannotBeMadeFailsEveryCheck) {
  const MakeBackend none = []() -> Result<std::unique_ptr<Backend>> {
    return Error(ErrorCode::kUnavailable, "nobody listens there");
  };
  for (const DoctorCheck& check : doctor_checks()) {
    const CheckResult result = run_check(check, none);
    EXPECT_EQ(result.outcome, CheckOutcome::kFailed);
    EXPECT_THAT(result.came, HasSubstr("nobody listens there"));
  }
}

}  // namespace
}  // namespace causalcheck
