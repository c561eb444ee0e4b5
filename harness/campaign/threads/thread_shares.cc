#include "harness/campaign/threads/thread_shares.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/store/takes_turns.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {
namespace {

// Of each block of seeds the last quarter runs on plain threads. Turns come first, because what
// they find replays exactly.
constexpr std::uint64_t kSeedsPerBlock = 32;
constexpr std::uint32_t kQuarters = 4;
// With other faults than these, three quarters do: each of those faults has to hit some call.
constexpr FaultSet kFaultsInTurns{FaultKind::kCrash, FaultKind::kPowerLoss};

bool was_in_turns(const FoundViolation& found) {
  const auto mode = found.plan.environment.find(kThreadsVariable);
  return mode != found.plan.environment.end() && mode->second == kThreadsInTurns;
}

/// Which runs of a campaign take turns, for all of its jobs. Thread-safe.
class ThreadShares {
 public:
  ThreadShares(const CampaignOptions& options, TakesTurns::Maker make_in_turns)
      : plain(options), turns(options) {
    turns.make_backend = std::move(make_in_turns);
    turns.plan.environment[kThreadsVariable] = kThreadsInTurns;
    turns.plan.kind = to_string(KindOfRun::kCascade);
    turns.tries_again = true;  // which traces the steps of the shrunk run
    // A campaign's first seed runs in turns.
    turns.again.seed = [options](std::uint64_t seed) { return again_command(options, seed); };
    turns.plan.faults = names_of(faults_of(options.plan.faults) & kFaultsInTurns);
    if (has_only_other_faults()) return;
    plain.plan.environment[kThreadsVariable] = kPlainThreads;
    if (!options.again.seed) return;
    plain.again.seed = [command = options.again.seed](std::uint64_t seed) {
      return fmt::format("{}={} {}", kThreadsVariable, kPlainThreads, command(seed));
    };
  }

  [[nodiscard]] bool takes_turns(std::uint64_t seed) const {
    if (has_only_other_faults() || !why_lost().empty()) return false;
    const std::uint32_t plain_quarters = has_other_faults() ? kQuarters - 1 : 1;
    const std::uint32_t turn_quarters = kQuarters - plain_quarters;
    const bool is_late = plain.time && std::chrono::steady_clock::now() - began_ >
                                           *plain.time / kQuarters * turn_quarters;
    if (is_late && (plain_runs - script_runs) * turn_quarters < turn_runs * plain_quarters)
      return false;
    const std::uint64_t seeds = plain.runs.value_or(UINT64_MAX) / plain.shards;
    const std::uint64_t block = std::min(seeds, kSeedsPerBlock);
    if (block < 2) return true;
    const std::uint64_t place = (seed - plain.first_seed) / plain.shards % block;
    return place < block - std::max<std::uint64_t>(block * plain_quarters / kQuarters, 1);
  }

  /// True the first time.
  bool lose_turns(const std::string& why) {
    const std::lock_guard lock(mutex_);
    if (!why_lost_.empty()) return false;
    why_lost_ = why;
    return true;
  }

  /// For the summary of a campaign with so many runs.
  [[nodiscard]] std::string text(std::uint64_t runs) const {
    if (has_only_other_faults())
      return "these faults need plain threads, which may not replay exactly";
    // Runs of other shards, or from before a checkpoint, were not counted here.
    const bool has_counts = plain.shards == 1 && turn_runs + plain_runs == runs;
    std::string said = fmt::format(
        "{} had one thread at a time, which cannot interleave atomics; {} had plain threads, "
        "which may not replay exactly",
        has_counts           ? counted(turn_runs, "run")
        : has_other_faults() ? "about 1 run in 4"
                             : "up to 3 runs in 4",
        has_counts ? grouped(plain_runs) : "the others");
    if (has_differed) said += "; not every run in turns repeated";
    if (const std::string why = why_lost(); !why.empty()) said += "; turns were given up: " + why;
    return said;
  }

  CampaignOptions plain;
  CampaignOptions turns;
  std::atomic<std::uint64_t> plain_runs{0};
  std::atomic<std::uint64_t> script_runs{0};  // among them
  std::atomic<std::uint64_t> turn_runs{0};
  std::atomic<bool> has_differed{false};

 private:
  [[nodiscard]] bool has_other_faults() const {
    return turns.plan.faults.size() < plain.plan.faults.size();
  }
  [[nodiscard]] bool has_only_other_faults() const {
    return has_other_faults() && turns.plan.faults.empty();
  }
  [[nodiscard]] std::string why_lost() const {
    const std::lock_guard lock(mutex_);
    return why_lost_;
  }

  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  mutable std::mutex mutex_{};
  std::string why_lost_{};
};

/// Hands each seed to a worker on plain threads, or to one in turns that it starts when needed.
class SharingWorker final : public Worker {
 public:
  using MakeWorker =
      std::function<std::unique_ptr<Worker>(const CampaignOptions&, std::unique_ptr<Backend>)>;

  SharingWorker(ThreadShares& shares, MakeWorker make, std::unique_ptr<Backend> backend)
      : shares_(shares), make_(std::move(make)), plain_(make_(shares.plain, std::move(backend))) {}

  [[nodiscard]] BackendDeclaration declared() const override { return current_->declared(); }
  [[nodiscard]] PlannedWorker planned() override { return plain_->planned(); }
  [[nodiscard]] std::string kind() const override { return current_->kind(); }
  void attach(const std::string& name, WatchList& watches) override {
    name_ = name;
    watches_ = &watches;
    plain_->attach(name, watches);
  }
  void detach() override {
    end_turns();
    plain_->detach();
  }

  bool select(std::uint64_t seed) override {
    seed_ = seed;
    current_ =
        !has_script() && shares_.takes_turns(seed) && start_turns() ? turns_.get() : plain_.get();
    return current_->select(seed);
  }
  // The corpus sets the environment of an entry that ran in turns, and so gets another worker.
  Attempt<std::uint32_t> select(const CorpusEntry& entry) override {
    current_ = plain_.get();
    return plain_->select(entry);
  }

  RunResult run() override {
    RunResult result = current_->run();
    const bool is_lost =
        result.failure || (result.report.cut_off && result.report.verdict != Verdict::kBreaks);
    if (current_ == turns_.get() && is_lost) {
      give_up_turns(result.failure ? result.failure->text : result.report.why);
      static_cast<void>(plain_->select(seed_));  // every seed has a run
      result = plain_->run();
    }
    ++(current_ == turns_.get() ? shares_.turn_runs : shares_.plain_runs);
    if (current_ == plain_.get() && has_script()) ++shares_.script_runs;
    return result;
  }
  Attempt<bool> has_more(Verdict verdict) override { return current_->has_more(verdict); }
  void count(CampaignSummary& summary) const override {
    plain_->count(summary);
    if (turns_ != nullptr) turns_->count(summary);
  }
  void count_between_runs(CampaignSummary& summary) override {
    plain_->count_between_runs(summary);
  }

  // A store with randomness of its own is still judged correctly, as on plain threads.
  std::optional<std::string> repeat(RunResult& second) override {
    std::optional<std::string> differs = current_->repeat(second);
    if (!differs || (!second.failure && second.report.verdict == Verdict::kBreaks)) return differs;
    if (!shares_.has_differed.exchange(true)) {
      problems_.push_back(fmt::format(
          "seed {} did not repeat with one thread at a time, so a failure may not replay. Does the "
          "store use random numbers or its process id? The runs differ first in {}",
          seed_, *differs));
    }
    return std::nullopt;
  }

  [[nodiscard]] bool abandoned() const override { return current_->abandoned(); }
  [[nodiscard]] bool may_leak() const override { return current_->may_leak(); }
  std::vector<std::string> take_problems() override {
    for (std::string& problem : current_->take_problems()) problems_.push_back(std::move(problem));
    return std::exchange(problems_, {});
  }
  [[nodiscard]] std::string history_text() const override { return current_->history_text(); }
  [[nodiscard]] BrokenGuarantee describe(const Violation& violation) const override {
    return current_->describe(violation);
  }
  Attempt<SavedRun> save(const Report& report, FoundViolation& found) override {
    if (current_ == plain_.get() && !found.command.empty())
      found.command = again_command(shares_.plain, seed_);
    return current_->save(report, found);
  }
  Attempt<SavedRun> save_unknown(const std::string& out, const std::string& why,
                                 const std::string& command) override {
    const bool is_plain = current_ == plain_.get() && !command.empty();
    return current_->save_unknown(out, why,
                                  is_plain ? again_command(shares_.plain, seed_) : command);
  }

 private:
  /// Such seeds need plain threads, and come on top of their share.
  [[nodiscard]] bool has_script() const {
    const KindDeck* const deck = plain_->planned().deck;
    return target_of(seed_) || (deck != nullptr && (deck->cards().empty() ||
                                                    deck->kind_of(seed_) != KindOfRun::kCascade));
  }

  bool start_turns() {
    if (turns_ != nullptr) return true;
    Result<std::unique_ptr<Backend>> backend = shares_.turns.make_backend();
    if (!backend) {
      give_up_turns(backend.error().text);
      return false;
    }
    turns_ = make_(shares_.turns, *std::move(backend));
    turns_->attach(name_, *watches_);
    return true;
  }

  void end_turns() {
    current_ = plain_.get();
    if (turns_ != nullptr) std::exchange(turns_, nullptr)->detach();
  }

  void give_up_turns(const std::string& error) {
    const std::string why = error.substr(0, error.find('\n'));
    end_turns();
    if (!shares_.lose_turns(why)) return;
    problems_.push_back(
        fmt::format("from seed {} on, the campaign uses plain threads: {}", seed_, why));
  }

  ThreadShares& shares_;
  const MakeWorker make_;
  const std::unique_ptr<Worker> plain_;
  std::unique_ptr<Worker> turns_{};
  Worker* current_ = plain_.get();
  std::string name_{};
  WatchList* watches_ = nullptr;
  std::uint64_t seed_ = 0;
  std::vector<std::string> problems_{};
};

class SeededSubject final : public BackendSubject {
 public:
  Result<std::unique_ptr<Worker>> make_worker(const CampaignOptions& options) override {
    Result<std::unique_ptr<Backend>> made = options.make_backend();
    if (!made) return made.error();
    TakesTurns::Maker in_turns = maker_with_threads(**made, kThreadsInTurns);
    if (!in_turns || options.plan.environment.contains(kThreadsVariable)) {
      return worker_on(options, *std::move(made));
    }
    if (!shares_) shares_.emplace(options, std::move(in_turns));
    return std::unique_ptr<Worker>(std::make_unique<SharingWorker>(
        *shares_, std::bind_front(&SeededSubject::worker_on, this), *std::move(made)));
  }

  void shrink(const CampaignOptions& options, Workers& workers, CampaignResult& result) override {
    if (!shares_) return BackendSubject::shrink(options, workers, result);
    workers.clear();
    for (FoundViolation& found : result.found) {
      const bool in_turns = was_in_turns(found);
      CampaignResult one{.found = {found}, .declared = result.declared};
      one.declared.execution = in_turns ? Execution::kDeterministic : Execution::kThreads;
      BackendSubject::shrink(in_turns ? shares_->turns : shares_->plain, workers, one);
      found = std::move(one.found.front());
      result.problems.insert(result.problems.end(), one.problems.begin(), one.problems.end());
      result.interrupted = result.interrupted || one.interrupted;
    }
  }

  void conclude(CampaignResult& result) override {
    BackendSubject::conclude(result);
    if (!shares_) return;
    std::string& limit = result.declared.limit;
    limit += (limit.empty() ? "" : "; ") + shares_->text(result.summary.runs);
    if (shares_->turn_runs > 0 && std::ranges::all_of(result.found, &was_in_turns)) {
      result.declared.execution = Execution::kDeterministic;
    }
  }

 private:
  std::optional<ThreadShares> shares_{};
};

}  // namespace

std::shared_ptr<Subject> make_seeded_subject() { return std::make_shared<SeededSubject>(); }

}  // namespace causalcheck
