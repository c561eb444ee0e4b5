#include "harness/campaign/campaign.h"

#include <fmt/format.h>

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <filesystem>
#include <limits>
#include <map>
#include <mutex>
#include <thread>
#include <tuple>
#include <utility>

#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign_job.h"
#include "harness/campaign/intermission.h"
#include "harness/campaign/planner/run_planner.h"
#include "harness/campaign/remote_deadline.h"
#include "harness/campaign/seed_command.h"
#include "harness/campaign/subject.h"
#include "harness/report/summary/step_text.h"
#include "harness/run/inconclusive.h"
#include "harness/support/files/removal.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using Clock = std::chrono::steady_clock;

// One run that does not end in its time may be the machine's fault; so many in a row are not.
constexpr std::uint32_t kOverdueInARowMax = 3;

class Campaign {
 public:
  explicit Campaign(const CampaignOptions& options);
  CampaignResult run();

 private:
  using Job = CampaignJob;

  bool make_workers();
  bool join_later(std::uint32_t number);
  void go_on_from(const CampaignResult& earlier);
  void run_jobs(WatchList& watches);
  void work(std::uint32_t number, WatchList& watches);
  std::optional<std::uint64_t> take_seed(std::uint32_t number);
  void end_seed(std::uint32_t number, bool has_run);
  [[nodiscard]] bool has_no_run() const;
  bool run_seed(Job& job, Worker& worker, std::uint64_t index);
  std::optional<Verdict> run_one(Job& job, Worker& worker, std::uint64_t index);
  void count(Job& job, const Worker& worker, RunResult& result);
  void note_error(Job& job, Worker& worker, std::uint64_t index, const RunResult& result);
  void save(Job& job, Worker& worker, std::uint64_t index, const Report& report,
            FoundViolation& found);
  void keep_unknown(Job& job, Worker& worker, const std::string& why);
  void keep_last_run(Job& job, Worker& worker);
  void note_problem(Job& job, std::string problem);
  void note_leak(Job& job, const Worker& worker, std::string text, RunResult& repeated);
  void fail(std::uint64_t index, std::uint64_t seed, RunFailure failure);
  void wait();
  void report_progress() const;
  CampaignResult collect();

  [[nodiscard]] std::uint64_t seed_of(std::uint64_t index) const {
    return options_.first_seed + options_.shard + index * options_.shards;
  }
  [[nodiscard]] bool stopped() const {
    return options_.stop != nullptr && options_.stop->load(std::memory_order_relaxed);
  }
  [[nodiscard]] Clock::duration elapsed() const { return Clock::now() - began_; }
  // No index from `index` on is to begin any more.
  void lower_limit(std::uint64_t index) {
    has_ended_ = true;
    std::uint64_t limit = limit_.load();
    while (index < limit && !limit_.compare_exchange_weak(limit, index)) {
    }
  }

  const CampaignOptions& options_;
  const std::shared_ptr<Subject> subject_ = subject_of(options_);
  const bool guided_ = options_.guided || subject_->seeds();  // a seed stands for many runs
  Clock::time_point began_ = Clock::now();
  std::uint64_t count_ = 0;  // of indices
  std::atomic<std::uint64_t> next_{0};
  std::atomic<std::uint64_t> limit_{0};
  std::atomic<bool> has_ended_{false};  // before its budget was used up
  std::atomic<std::uint64_t> targeted_runs_{0};
  std::atomic<std::uint64_t> seeds_left_out_{0};
  WorkClock clock_{options_};
  RunPlanner planner_{options_, clock_, guided_};
  std::atomic<bool> interrupted_{false};
  std::atomic<std::uint32_t> finished_{0};    // jobs that make no more runs
  std::atomic<bool> has_error_{false};        // one job keeps one
  std::atomic<std::size_t> unknown_runs_{0};  // that were to be kept
  std::vector<std::unique_ptr<Job>> jobs_{};
  Workers workers_{};  // one for each job
  Intermission intermission_{options_.jobs, [this] { options_.so_far(collect()); }};

  std::mutex mutex_{};
  std::condition_variable done_{};
  std::uint32_t working_ = 0;
  std::vector<FileDescriptor> locks_{};  // of the folders of saved runs, until all are shrunk
  std::vector<std::string> unknown_folders_{};
  std::optional<RunFailure> failure_{};
  std::uint64_t failed_index_ = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t failed_seed_ = 0;
};

Campaign::Campaign(const CampaignOptions& options) : options_(options) {
  const std::uint64_t seeds_left = std::numeric_limits<std::uint64_t>::max() - options.first_seed;
  const std::uint64_t seeds =
      subject_->seeds().value_or(options.runs.value_or(options.time ? seeds_left : 1));
  if (seeds > options.shard) count_ = (seeds - options.shard - 1) / options.shards + 1;
  limit_ = count_;
}

bool Campaign::make_workers() {
  const std::uint32_t at_once = options_.jobs_for_load ? options_.jobs_for_load() : options_.jobs;
  for (std::uint32_t i = 0; i < options_.jobs; ++i) {
    const bool starts = i == 0 || (i < at_once && !has_shared_store(*workers_.front()));
    auto made = starts ? subject_->make_worker(options_) : std::unique_ptr<Worker>();
    if (made.has_error()) {
      fail(0, seed_of(0), {RunFailure::Kind::kBackend, std::move(made).error().text});
      return false;
    }
    jobs_.push_back(std::make_unique<Job>());
    workers_.push_back(*std::move(made));
    jobs_.back()->known = options_.known;
  }
  return true;
}

// Waits until the machine has room for the job, and makes its worker. False if that never happens.
bool Campaign::join_later(std::uint32_t number) {
  constexpr std::chrono::milliseconds kLoadPollInterval{100};
  if (!options_.jobs_for_load) return false;  // the store takes only one job
  while (options_.jobs_for_load() <= number) {
    const bool is_too_late = !options_.time || elapsed() > *options_.time * 3 / 4;
    if (has_ended_ || stopped() || is_too_late) return false;
    if (options_.so_far) intermission_.attend();
    std::unique_lock lock(mutex_);
    done_.wait_for(lock, kLoadPollInterval, [this] { return has_ended_.load(); });
  }
  auto made = subject_->make_worker(options_);
  if (made.has_error() && !stopped())
    note_problem(*jobs_[number], "a further job did not start: " + made.error().text);
  if (made.has_value()) workers_[number] = *std::move(made);
  return workers_[number] != nullptr;
}

void Campaign::go_on_from(const CampaignResult& earlier) {
  jobs_.front()->go_on_from(earlier);
  unknown_folders_ = earlier.unknown_folders;
  unknown_runs_ = unknown_folders_.size();
  has_error_ = !earlier.errors.empty();
  began_ -= earlier.elapsed;
  clock_.go_on_from(earlier.elapsed);
  planner_.go_on_from(earlier.time_by_kind);
  next_ = earlier.seeds_done;
  subject_->restore(earlier);
  if (!earlier.found.empty() && options_.on_violation == OnViolation::kStop) lower_limit(next_);
}

// Under a limit on memory or processes, a thread may fail to start or to allocate. The other jobs
// then stop, and the caller gets that exception.
void Campaign::run_jobs(WatchList& watches) {
  std::exception_ptr thrown;
  const auto run_job = [&](std::uint32_t number) {
    std::unique_lock lock(mutex_);
    if (working_ == 0) return;  // not all threads have started
    lock.unlock();
    std::exception_ptr error;
    try {
      work(number, watches);
    } catch (const std::exception&) {
      error = std::current_exception();
      has_ended_ = true;
    }
    if (workers_[number] != nullptr) workers_[number]->detach();
    if (options_.so_far) intermission_.leave();
    lock.lock();
    if (!thrown) thrown = error;
    --working_;
    done_.notify_all();
  };
  std::vector<std::jthread> threads;
  {
    const std::lock_guard start_together(mutex_);
    for (std::uint32_t i = 0; i < options_.jobs; ++i) threads.emplace_back(run_job, i);
    working_ = options_.jobs;
  }
  wait();
  if (thrown) std::rethrow_exception(thrown);
}

CampaignResult Campaign::run() {
  if (make_workers()) {
    if (options_.earlier != nullptr) go_on_from(*options_.earlier);
    Watchdog watchdog(run_limit(options_));
    run_jobs(watchdog.list());
  }
  CampaignResult result = collect();
  for (const auto& job : jobs_) {
    // A violation says more than the error, and mostly has the same cause.
    if (job->error && result.errors.empty() && !job->error->folder.empty()) {
      static_cast<void>(remove_tree(job->error->folder));
    }
  }
  const bool has_error = !result.errors.empty();
  const bool shrinks =
      result.failure ? subject_->shrinks_after_failure() : !result.found.empty() || has_error;
  if (!shrinks || result.overdue) return result;
  if (has_error) result.found.push_back(std::move(result.errors.front()));
  std::erase(workers_, nullptr);
  subject_->shrink(options_, workers_, result);
  if (has_error) {
    result.errors.front() = std::move(result.found.back());
    result.found.pop_back();
  }
  return result;
}

// Until all jobs are done; reports progress meanwhile.
void Campaign::wait() {
  std::unique_lock lock(mutex_);
  while (!done_.wait_for(lock, options_.progress_interval, [this] { return working_ == 0; })) {
    lock.unlock();
    report_progress();
    lock.lock();
  }
  lock.unlock();
  report_progress();
}

void Campaign::report_progress() const {
  if (!options_.progress) return;
  CampaignProgress progress;
  for (const auto& job : jobs_) {
    progress.runs += job->runs.load(std::memory_order_relaxed);
    progress.events += job->events.load(std::memory_order_relaxed);
    progress.broke += job->broke.load(std::memory_order_relaxed);
    progress.faults += job->faults.load(std::memory_order_relaxed);
  }
  progress.elapsed = Clock::now() - began_;
  progress.stage = subject_->stage();
  const std::uint64_t seeds = progress.runs - std::min(progress.runs, targeted_runs_.load());
  if (options_.runs && seeds > 0 && !guided_) {
    const std::uint64_t to_run = count_ - std::min(count_, seeds);
    progress.left = std::chrono::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(progress.elapsed.count()) *
                                  static_cast<double>(to_run) / static_cast<double>(seeds)));
  }
  if (options_.time) {
    const std::chrono::nanoseconds left =
        std::max(std::chrono::nanoseconds{}, *options_.time - clock_.work());
    progress.left = std::min(left, progress.left.value_or(left));
  }
  // Runs go on after the budget for as long as something is untested.
  if (progress.left == std::chrono::nanoseconds{} && finished_ < options_.jobs)
    progress.left.reset();
  options_.progress(progress);
}

void Campaign::work(std::uint32_t number, WatchList& watches) {
  if (workers_[number] == nullptr && !join_later(number)) {
    ++finished_;
    return;
  }
  Job& job = *jobs_[number];
  Worker& worker = *workers_[number];
  worker.attach(fmt::format("job{}", number), watches);
  job.declared = worker.declared();
  job.summary.ask_faults(options_.plan.faults);
  while (true) {
    if (options_.so_far) intermission_.attend();
    const std::optional<std::uint64_t> index = take_seed(number);
    if (!index) break;
    const std::uint64_t runs_before = job.summary.runs;
    const bool goes_on = run_seed(job, worker, *index);
    end_seed(number, job.summary.runs > runs_before);
    if (!goes_on) break;
  }
  if (++finished_ == options_.jobs) keep_last_run(job, worker);
}

// Gives a job its next seed, and returns the index. None if the job is done. A targeted seed has no
// index of its own, and gets that of the next ordinary one.
std::optional<std::uint64_t> Campaign::take_seed(std::uint32_t number) {
  using enum RunPlanner::Step::Action;
  Job& job = *jobs_[number];
  if (has_ended_) return std::nullopt;
  const PlannedWorker worker = workers_[number]->planned();
  const RunPlanner::Step step =
      planner_.next(number, worker, next_.load() < limit_.load(), job.summary);
  if (step.action == kEnd || step.action == kOutOfTime) {
    job.summary.ran_out_of_time =
        step.action == kOutOfTime && options_.plans_evidence && !guided_ && options_.runs != 1;
    return std::nullopt;
  }
  if (stopped()) {
    interrupted_ = true;
    return std::nullopt;
  }
  if (step.action == kTargetedRun) {
    ++targeted_runs_;
    job.seed = step.targeted_seed;
    return std::min(next_.load(), count_);
  }
  for (std::uint64_t index = next_++; index < limit_.load(); index = next_++) {
    job.seed = seed_of(index);
    if (!step.kind || step.deck->kind_of(job.seed) == step.kind) return index;
    ++seeds_left_out_;
  }
  end_seed(number, false);
  return take_seed(number);  // another job took the last one
}

void Campaign::end_seed(std::uint32_t number, bool has_run) {
  Worker& worker = *workers_[number];
  const PlannedWorker planned = worker.planned();
  planner_.end_step(number, planned, has_run);
  const std::string kind = worker.kind();
  if (planned.pace == nullptr || kind.empty()) return;
  std::map<std::string, Time>& times = jobs_[number]->time_by_kind;
  if (has_run) times[kind] += planned.pace->spent_on_seed();
  if (const Time trials = planned.pace->trials_of_seed(); trials > Time())
    times[kTrialCalls] += trials;
}

bool Campaign::has_no_run() const {
  return std::ranges::none_of(jobs_, [](const std::unique_ptr<Job>& job) { return job->runs > 0; });
}

// False when the campaign cannot go on.
bool Campaign::run_seed(Job& job, Worker& worker, std::uint64_t index) {
  if (options_.before_run) options_.before_run(job.seed);
  if (const RemoteDeadline end(worker, options_, began_, has_no_run()); !worker.select(job.seed))
    return true;
  while (true) {
    const std::optional<Verdict> verdict = run_one(job, worker, index);
    for (std::string& problem : worker.take_problems()) note_problem(job, std::move(problem));
    if (!verdict) return false;
    const Attempt<bool> more = worker.has_more(*verdict);
    worker.count_between_runs(job.summary);
    if (!more) {
      fail(index, job.seed, {RunFailure::Kind::kMisuse, more.error().text});
      return false;
    }
    // A sweep of nodes that follows the last seed has the index after it.
    const bool is_cut_off =
        index >= limit_.load() && (has_ended_ || target_of(job.seed) != Target{KindOfRun::kSweep});
    if (!*more || (guided_ && planner_.is_late()) || is_cut_off) return true;
    if (stopped()) {
      interrupted_ = true;
      return true;
    }
    // Only a subject that keeps its own position can be saved in the middle of a seed.
    if (options_.so_far && subject_->seeds()) intermission_.attend();
  }
}

// None when the campaign cannot go on.
std::optional<Verdict> Campaign::run_one(Job& job, Worker& worker, std::uint64_t index) {
  std::optional<RemoteDeadline> end(std::in_place, worker, options_, began_, has_no_run());
  RunResult result = worker.run();
  const bool overdue = result.failure && result.failure->kind == RunFailure::Kind::kOverdue;
  if (overdue && end->has_passed() && !has_no_run()) {
    note_problem(job, fmt::format("seed {} was not tested: {}", job.seed, result.failure->text));
    return Verdict::kUnknown;  // and it is not counted, as if it had not begun
  }
  end.reset();
  job.overdue = overdue ? job.overdue + 1 : 0;
  if (overdue && !stopped() && !worker.abandoned() && job.overdue < kOverdueInARowMax) {
    // All its clients came back in the end: it has no verdict, and the next one may fare better.
    cut_off_by(fmt::format("seed {}: {}", job.seed, result.failure->text), result.report);
    result.failure.reset();
  }
  job.last_seed = job.seed;
  if (result.failure) {
    if (overdue || result.failure->kind == RunFailure::Kind::kBackend) {
      keep_unknown(job, worker, result.failure->text);
    }
    fail(index, job.seed, std::move(*result.failure));
    return std::nullopt;
  }
  count(job, worker, result);
  if (std::string* const first = options_.first_history.get();
      first != nullptr && !guided_ && job.seed == options_.first_seed && first->empty()) {
    *first = worker.history_text();
  }
  if (const Report& report = result.report;
      report.verdict != Verdict::kBreaks && (report.cut_off || report.contaminated)) {
    keep_unknown(job, worker, report.why);
  }
  if (!result.errors.empty() && result.report.verdict != Verdict::kBreaks) {
    note_error(job, worker, index, result);
    // Each further hang would take a whole timeout, and nothing bounds their sum.
    if (result.has_hung && !options_.time && options_.on_violation == OnViolation::kStop)
      lower_limit(index);
  }
  const std::uint64_t number =
      guided_ || target_of(job.seed) || seeds_left_out_ > 0 ? job.summary.runs - 1 : index;
  const bool compares =
      number % kCompareOneIn == 0 && worker.declared().execution == Execution::kDeterministic;
  // A run that breaks is saved before any other replaces its history; saving it repeats it.
  if (compares && result.report.verdict != Verdict::kBreaks) {
    RunResult second;
    if (const std::optional<std::string> differs = worker.repeat(second)) {
      std::string text = fmt::format("two runs of one plan differ, first in {}\n{}", *differs,
                                     worker.may_leak() ? kLeakAdvice : kNondeterminismAdvice);
      if (worker.may_leak() && !second.failure && second.report.verdict != Verdict::kBreaks) {
        note_leak(job, worker, std::move(text), second);
        return result.report.verdict;
      }
      if (!second.failure && second.report.verdict == Verdict::kBreaks) count(job, worker, second);
      if (second.failure || second.report.verdict != Verdict::kBreaks) {
        fail(index, job.seed, {RunFailure::Kind::kInternal, std::move(text)});
        return std::nullopt;
      }
      note_problem(job, std::move(text));
      result = std::move(second);
    } else {
      ++job.summary.compared;
    }
  }
  if (result.report.verdict != Verdict::kBreaks) return result.report.verdict;
  if (options_.on_violation == OnViolation::kStop) lower_limit(index);
  if (FoundViolation* const found = job.add_violation(options_, worker, result.report))
    save(job, worker, index, result.report, *found);
  return Verdict::kBreaks;
}

// Takes the known failures out of `result`, and adds it to the job's counts.
void Campaign::count(Job& job, const Worker& worker, RunResult& result) {
  accept_known(job.known, result.report, job.seed,
               [&worker](const Violation& one) { return worker.describe(one).sentence; });
  if (result.report[Guarantee::kAvailability].known) {  // it explains the calls that failed
    result.errors.clear();
    result.calls = {};
  }
  job.summary.add(result);
  if (const std::string kind = worker.kind(); !kind.empty()) {
    KindTally& tally = job.summary.kinds[kind];
    ++tally.runs;
    tally.calls += result.events;
  }
  worker.count(job.summary);
  const auto add = [](std::atomic<std::uint64_t>& counter, std::uint64_t by) {
    counter.store(counter.load(std::memory_order_relaxed) + by, std::memory_order_relaxed);
  };
  add(job.runs, 1);
  add(job.events, result.events);
  add(job.broke, result.report.verdict == Verdict::kBreaks ? 1 : 0);
  for (const FaultCount& fault : result.faults) add(job.faults, fault.fired);
}

void Campaign::note_error(Job& job, Worker& worker, std::uint64_t index, const RunResult& result) {
  if (!options_.keeps_unknown_runs || guided_ || has_error_) return;
  if (!job.found.empty() && result.coverage.api_calls.empty()) return;
  // An optional method that never works may be one with another meaning.
  const UnexplainedError& error = result.errors.front();
  const auto row = std::ranges::find(kVerbs, error.method, &VerbRow::name);
  const bool has_never_worked =
      !result.report.cut_off && row != kVerbs.end() && is_optional_method(row->type) &&
      job.summary.calls[static_cast<std::size_t>(row->type)].succeeded == 0;
  if (has_never_worked || has_error_.exchange(true)) return;
  job.error = {.fingerprint = error.fingerprint,
               .runs = 1,
               .is_error = true,
               .went_down = result.went_down,
               .has_hung = result.has_hung};
  Report report = result.report;
  doubt(kUnexplainedError, report);
  save(job, worker, index, report, *job.error);
}

void Campaign::save(Job& job, Worker& worker, std::uint64_t index, const Report& report,
                    FoundViolation& found) {
  const std::uint64_t seed = job.seed;
  intermission_.call();
  found.seed = seed;
  found.plan_events = options_.plan.events;
  const std::uint64_t seeds = index + (job.seed == seed_of(index) ? 1 : 0);
  found.run =
      guided_ ? job.summary.runs : seeds - std::min(seeds, seeds_left_out_.load()) + targeted_runs_;
  found.after = Clock::now() - began_;
  found.command = seed_command(options_, job.summary, seed);
  Attempt<SavedRun> saved = worker.save(report, found);
  if (!saved) {
    return note_problem(job, fmt::format("seed {} was not saved: {}", seed, saved.error().text));
  }
  found.folder = saved->folder;
  if (found.command.empty() && !found.folder.empty())
    found.command = again_command(options_, found.folder);
  if (options_.on_found) options_.on_found(found);
  for (std::string& problem : saved->problems) note_problem(job, std::move(problem));
  const std::lock_guard lock(mutex_);
  locks_.push_back(std::move(saved->lock));
}

void Campaign::keep_unknown(Job& job, Worker& worker, const std::string& why) {
  if (!options_.keeps_unknown_runs || options_.out.empty() || stopped()) return;
  if (unknown_runs_++ >= kUnknownRunsKept) return;
  const std::uint64_t seed = job.seed;
  // A campaign of the last run's seed would be unknown again.
  const std::string command = why.empty() ? "" : seed_command(options_, job.summary, seed);
  Attempt<SavedRun> saved =
      worker.save_unknown(std::filesystem::path(options_.out) / kUnknownRunsFolder, why, command);
  if (!saved) {
    return note_problem(job, fmt::format("seed {} was not saved: {}", seed, saved.error().text));
  }
  for (std::string& problem : saved->problems) note_problem(job, std::move(problem));
  const std::lock_guard lock(mutex_);
  if (!saved->folder.empty()) unknown_folders_.push_back(saved->folder);
}

// A campaign can be unknown although each run has a verdict. No other job runs any more.
void Campaign::keep_last_run(Job& job, Worker& worker) {
  if (!options_.keeps_unknown_runs || !job.last_seed || unknown_runs_ > 0 || failure_) return;
  if (guided_) return;  // a search has a verdict of its own
  CampaignSummary summary;
  for (const auto& one : jobs_) summary.merge(one->summary);
  if (judge_campaign(summary).verdict == Verdict::kUnknown) {
    job.seed = *job.last_seed;
    keep_unknown(job, worker, {});  // it keeps its own verdict, which a replay gives
  }
}

// The campaign goes on, because it may still find a violation. But it can no longer hold.
void Campaign::note_leak(Job& job, const Worker& worker, std::string text, RunResult& repeated) {
  cut_off_by(text, repeated.report);
  count(job, worker, repeated);
  if (!std::exchange(job.has_leaked, true)) note_problem(job, std::move(text));
}

void Campaign::note_problem(Job& job, std::string problem) {
  if (options_.on_problem) options_.on_problem(problem);
  job.problems.push_back(std::move(problem));
}

void Campaign::fail(std::uint64_t index, std::uint64_t seed, RunFailure failure) {
  const std::lock_guard lock(mutex_);
  lower_limit(index);
  if (stopped()) {  // the signal may have ended the store, too
    interrupted_ = true;
    return;
  }
  if (failure_ && failed_index_ <= index) return;
  failure_ = std::move(failure);
  failed_index_ = index;
  failed_seed_ = seed;
}

CampaignResult Campaign::collect() {
  CampaignResult result;
  result.known = options_.known;
  for (const auto& job : jobs_) job->add_to(result);
  if (!jobs_.empty()) result.declared = jobs_.front()->declared;
  std::ranges::sort(result.found, {},
                    [](const FoundViolation& one) { return std::tie(one.seed, one.fingerprint); });
  for (const auto& job : jobs_) {
    if (!job->error) continue;
    // Runs of the whole API avoid known causes, so there an error has a cause of its own.
    const bool is_apart =
        options_.on_violation == OnViolation::kKeepGoing && is_of_api(job->error->plan.script);
    if (result.found.empty() || is_apart) result.errors.push_back(*job->error);
  }
  result.verdict = judge_campaign(result.summary);
  result.unknown_folders = unknown_folders_;
  result.interrupted = interrupted_;
  result.seeds_done = std::min(next_.load(), limit_.load());
  result.elapsed = elapsed();
  if (!failure_) estimate_time_needed(result, result.elapsed - planner_.time_in_trials());
  if (failure_ && failure_->kind == RunFailure::Kind::kOverdue) {
    // Bounded, reported, and no verdict: what broke before stands all the same.
    std::string why = fmt::format("seed {}: {}", failed_seed_, failure_->text);
    if (result.verdict.verdict == Verdict::kBreaks) result.problems.push_back(why);
    doubt(std::move(why), result.verdict);
    result.overdue = true;
  } else if (failure_) {
    result.failure = failure_;
    result.failed_seed = failed_seed_;
    doubt(fmt::format("the campaign ended at seed {}, which has no verdict", result.failed_seed),
          result.verdict);
  }
  subject_->conclude(result);
  return result;
}

}  // namespace

CampaignResult run_campaign(const CampaignOptions& options) { return Campaign(options).run(); }

}  // namespace causalcheck
