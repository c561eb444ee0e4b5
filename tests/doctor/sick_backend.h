#pragma once

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/store/conditional_writes.h"
#include "harness/store/reads_many.h"
#include "harness/transactions.h"

namespace causalcheck {

/// What is wrong with a SickBackend.
enum class Defect : std::uint8_t {
  kNone,
  kOffersUnclaimed,
  kAnswersBeforeTheFirst,
  kDrainsWithoutTheLast,
  kAnswersBothReads,
  kCutsAtNul,
  kCountsSlotsOverTopics,
  kWritesOnOpen,
  kForgetsDeletes,
  kIgnoresCase,
  kKeepsDataOverResets,
  kSharesOneWorld,
  kIgnoresTheToken,
  kKeepsPositionsOfTheDead,
  kHoldsALock,
  kFillsUp,
  kIsSlow,
  kEchoesLargeValuesSlowly,
  kTwoWinners,
  kNeverYields,
  kLags,
  kSkipsInTheFeed,
  kReordersThePipeline,
  kRollsItsOwnDice,
  kDeniesWhatItDid,
  kFailsOnTimeout,
  kReadsNothingOnTimeout,
  kDeniesWhatACrashInterrupts,
  kCrashDoesNothing,
  kPowerLossDoesNothing,
  kPauseDoesNothing,
  kCutDoesNothing,
  kRefusesWhatIsRight,
  kIgnoresConditions,
  kWritesWhatItRefuses,
  kComparesThenWrites,
  kAnswersInItsOwnOrder,
  kMixesUpSteps,
  kWritesPiecemeal,
};

/// A log in memory on two nodes, with every power there is, that has at most one defect.
class SickBackend final : public Backend,
                          public Crashable,
                          public PowerLosable,
                          public Pausable,
                          public Partitionable {
 public:
  using Log = std::vector<Entry>;
  /// The logs of both nodes, by node and topic.
  using World = std::map<std::pair<std::string, std::string>, Log>;

  SickBackend(Defect defect, Reads reads, Concurrency concurrency, std::shared_ptr<World> world)
      : defect_(defect), world_(std::move(world)) {
    declared_.promises.slots = Slots::kContiguous;
    declared_.promises.level = Level::kTotal;
    declared_.promises.reads = reads;
    declared_.promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
    declared_.concurrency = concurrency;
    declared_.interleaves = true;
    if (is(Defect::kOffersUnclaimed)) declared_.promises.offers.insert(Guarantee::kRealTime);
  }

  [[nodiscard]] BackendDeclaration declare() const override { return declared_; }
  [[nodiscard]] std::vector<std::string> nodes() const override { return {"n1", "n2"}; }

  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    topics_ = run.topics;
    ++resets_;
    if (is(Defect::kIsSlow)) std::this_thread::sleep_for(std::chrono::milliseconds(100));
    if (!is(Defect::kKeepsDataOverResets)) world_->clear();
    seen_.clear();
    cut_ = false;
    lock_ = nullptr;
    return {};
  }

  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override {
    auto session = std::make_unique<SickSession>(*this, runtime, topics_);
    if (resume != nullptr && is(Defect::kIgnoresTheToken)) session->is_blind = true;
    if (resume != nullptr && !is(Defect::kIgnoresTheToken)) session->take(resume->bytes);
    const std::string base = client.label.substr(0, client.label.find('~'));
    const bool was_here = !seen_.insert(base).second;
    if (is(Defect::kKeepsPositionsOfTheDead) && was_here) session->is_blind = true;
    if (is(Defect::kWritesOnOpen)) log("n2", "x").push_back({"hello", Slot{0}, false, false});
    return std::unique_ptr<Session>(std::move(session));
  }

  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime&) override {
    Log shown = log(node, topic);
    if (is(Defect::kDrainsWithoutTheLast) && !shown.empty()) shown.pop_back();
    return shown;
  }

  [[nodiscard]] Result<void> crash_and_restart(std::string_view, Runtime&) override {
    if (!is(Defect::kCrashDoesNothing)) ++boots_;
    return {};
  }
  [[nodiscard]] Result<void> lose_power(std::string_view, Runtime&) override {
    if (!is(Defect::kPowerLossDoesNothing)) ++boots_;
    return {};
  }
  [[nodiscard]] Result<void> pause(std::string_view) override {
    paused_ = !is(Defect::kPauseDoesNothing);
    return {};
  }
  [[nodiscard]] Result<void> resume(std::string_view) override {
    paused_ = false;
    return {};
  }
  [[nodiscard]] Result<void> cut(std::string_view) override {
    cut_ = !is(Defect::kCutDoesNothing);
    return {};
  }
  [[nodiscard]] Result<void> heal(std::string_view) override {
    cut_ = false;
    for (const std::string& topic : topics_) log("n2", topic) = log("n1", topic);
    return {};
  }

 private:
  class SickSession final : public Session,
                            public ConditionalWrites,
                            public ReadsMany,
                            public Transactions {
   public:
    SickSession(SickBackend& backend, Runtime& runtime, const std::vector<std::string>& topics)
        : backend_(backend), runtime_(runtime) {
      for (const std::string& topic : topics) next_[topic] = 0;
    }
    ~SickSession() override {
      if (backend_.lock_ == this) backend_.lock_ = nullptr;
    }

    [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override {
      SickBackend& b = backend_;
      has_written_ = true;
      if (runtime_.now() >= deadline) {
        if (b.is(Defect::kDeniesWhatItDid)) b.append(message);
        return Error(ErrorCode::kUnavailable, "no time left");
      }
      while (b.paused_ || (b.lock_ != nullptr && b.lock_ != this)) {
        if (runtime_.now() >= deadline) return Error(ErrorCode::kDeadline, "nobody answered");
        runtime_.sleep_until(runtime_.now() + std::chrono::milliseconds(1));
      }
      if (b.is(Defect::kHoldsALock)) b.lock_ = this;
      if (b.is(Defect::kRollsItsOwnDice) && ++b.dice_ % 4 == 0) pause();
      if (b.is(Defect::kReordersThePipeline)) pause();
      const std::uint64_t boots = b.boots_;
      Slot slot = 0;
      if (b.is(Defect::kTwoWinners)) {
        const std::size_t free = b.log("n1", message.topic).size();
        pause();
        slot = b.put(message, free);
      } else {
        slot = b.append(message);
      }
      pause();
      if (boots != b.boots_) {
        return Error(b.is(Defect::kDeniesWhatACrashInterrupts) ? ErrorCode::kRejected
                                                               : ErrorCode::kConnectionLost,
                     "the server went away");
      }
      if (runtime_.now() > deadline) {
        return Error(b.is(Defect::kFailsOnTimeout) ? ErrorCode::kRejected : ErrorCode::kDeadline,
                     "no answer in time");
      }
      return Ack{slot};
    }

    [[nodiscard]] Result<Ack> commit_if(const Message& message, const Entry* expected,
                                        Time) override {
      SickBackend& b = backend_;
      const Log& log = b.log("n1", message.topic);
      bool is_met = expected == nullptr ? log.empty()
                                        : !log.empty() && log.back().payload == expected->payload;
      if (b.is(Defect::kRefusesWhatIsRight) && expected != nullptr) is_met = false;
      if (b.is(Defect::kIgnoresConditions)) is_met = true;
      if (b.is(Defect::kWritesWhatItRefuses) && !is_met) b.append(message);
      if (!is_met) return Error(ErrorCode::kRejected, "something else is there");
      if (b.is(Defect::kComparesThenWrites)) pause();
      const Slot slot = b.append(message);
      pause();
      return Ack{slot};
    }

    [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
        const std::vector<std::string_view>& topics, Time) override {
      std::vector<std::string_view> order = topics;
      if (backend_.is(Defect::kAnswersInItsOwnOrder)) std::sort(order.begin(), order.end());
      std::vector<std::optional<Entry>> found;
      for (const std::string_view topic : order) {
        const Log& log = backend_.log("n1", topic);
        found.push_back(log.empty() ? std::nullopt : std::optional<Entry>(log.back()));
      }
      pause();
      return found;
    }

    [[nodiscard]] Result<std::vector<StepAnswer>> transact(
        const std::vector<TransactionStep>& steps, Time) override {
      std::vector<StepAnswer> answers;
      for (const TransactionStep& step : steps) {
        StepAnswer& answer = answers.emplace_back();
        if (step.write) {
          if (backend_.is(Defect::kWritesPiecemeal)) pause();
          answer.ack.slot = backend_.append(*step.write);
        } else if (const Log& log = backend_.log("n1", step.topic); !log.empty()) {
          answer.entry = log.back();
        }
      }
      if (backend_.is(Defect::kMixesUpSteps)) std::reverse(answers.begin(), answers.end());
      pause();
      return answers;
    }

    [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic,
                                                    Time deadline) override {
      if (backend_.is(Defect::kReadsNothingOnTimeout) && runtime_.now() >= deadline) {
        return std::optional<Entry>();
      }
      if (backend_.is_feed() && !backend_.is(Defect::kAnswersBothReads)) {
        return Error(ErrorCode::kRejected, "this is a feed");
      }
      pause();
      const Log& log = backend_.log("n1", topic);
      const bool is_full = backend_.is(Defect::kFillsUp) && backend_.resets_ > 300;
      std::size_t size = is_blind || is_full ? 0 : log.size();
      if (backend_.is(Defect::kLags) && size > 0 && ++backend_.dice_ % 2 == 0) --size;
      if (size == 0 && backend_.is(Defect::kAnswersBeforeTheFirst)) {
        return std::optional<Entry>(Entry{"", Slot{0}, false, false});
      }
      if (size == 0) return std::optional<Entry>();
      return std::optional<Entry>(log[size - 1]);
    }

    [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override {
      if (!backend_.is_feed() && !backend_.is(Defect::kAnswersBothReads)) {
        return Error(ErrorCode::kRejected, "this is no feed");
      }
      while (true) {
        pause();
        std::vector<Delivered> batch;
        for (auto& [topic, next] : next_) {
          const Log& log = backend_.log("n1", topic);
          if (backend_.is(Defect::kSkipsInTheFeed) && next == 2 && log.size() > 3) ++next;
          for (; next < log.size(); ++next) batch.push_back({topic, log[next]});
        }
        if (backend_.is(Defect::kEchoesLargeValuesSlowly) && has_written_ && !batch.empty() &&
            batch.back().entry.payload.size() > 100'000) {
          runtime_.sleep_until(runtime_.now() + std::chrono::seconds(5));
        }
        if (!batch.empty() || runtime_.now() >= deadline) return batch;
        runtime_.sleep_until(std::min(deadline, runtime_.now() + std::chrono::milliseconds(1)));
      }
    }

    [[nodiscard]] Result<ResumeToken> close() override {
      std::string bytes;
      for (const auto& [topic, next] : next_) bytes += std::to_string(next) + ",";
      return ResumeToken{bytes};
    }
    void take(const std::string& bytes) {
      std::size_t at = 0;
      for (auto& [topic, next] : next_) {
        next = std::stoul(bytes.substr(at));
        at = bytes.find(',', at) + 1;
      }
    }

    bool is_blind = false;

   private:
    void pause() {
      if (!backend_.is(Defect::kNeverYields)) runtime_.yield();
    }

    SickBackend& backend_;
    Runtime& runtime_;
    std::map<std::string, std::size_t> next_{};
    bool has_written_ = false;
  };

  [[nodiscard]] bool is(Defect defect) const { return defect_ == defect; }
  [[nodiscard]] bool is_feed() const { return declared_.promises.reads == Reads::kFeed; }

  Log& log(std::string_view node, std::string_view topic) {
    std::string name(topic);
    if (is(Defect::kIgnoresCase)) {
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    return (*world_)[{std::string(node), name}];
  }
  Slot append(const Message& message) { return put(message, log("n1", message.topic).size()); }
  Slot put(const Message& message, std::size_t at) {
    Entry entry{std::string(message.payload), static_cast<Slot>(at), message.is_delete, false};
    if (is(Defect::kForgetsDeletes)) entry.is_delete = false;
    if (is(Defect::kCutsAtNul)) entry.payload = entry.payload.c_str();
    if (is(Defect::kCountsSlotsOverTopics)) entry.slot = static_cast<Slot>(dice_++);
    for (const char* node : {"n1", "n2"}) {
      if (cut_ && std::string_view(node) == "n2") continue;
      Log& into = log(node, message.topic);
      if (into.size() <= at) into.resize(at + 1);
      into[at] = entry;
    }
    return *entry.slot;
  }

  const Defect defect_;
  std::shared_ptr<World> world_;
  BackendDeclaration declared_{};
  std::vector<std::string> topics_{};
  std::set<std::string> seen_{};
  std::uint64_t boots_ = 0;
  std::uint64_t resets_ = 0;
  std::uint64_t dice_ = 0;  // goes on over resets
  bool paused_ = false;
  bool cut_ = false;
  const Session* lock_ = nullptr;
};

}  // namespace causalcheck
