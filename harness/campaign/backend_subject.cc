#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/explain/counterexample.h"
#include "checker/explain/explain_calls.h"
#include "harness/campaign/backend_worker.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/last_run.h"
#include "harness/campaign/levels/completed_chains.h"
#include "harness/campaign/node_logs.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/replay/look_again.h"
#include "harness/campaign/run_facts.h"
#include "harness/campaign/threads/thread_shares.h"
#include "harness/campaign/weaker_contract.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/store/server_logs.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

// "line 7 of the history: `...` the first time, `...` the second".
std::string first_difference(const std::string& first, const std::string& second) {
  const auto differs = std::ranges::mismatch(first, second).in1;
  const std::string_view same(first.begin(), differs);
  const std::size_t begin = same.rfind('\n') + 1;
  const auto line_of = [begin](const std::string& text) {
    return text.substr(begin, text.find('\n', begin) - begin);
  };
  return fmt::format("line {} of the history:\n  first  {}\n  second {}",
                     std::ranges::count(same, '\n') + 1, line_of(first), line_of(second));
}

}  // namespace

void BackendWorker::find_level(RunResult& result) {
  if (!result.failure) require_completed_chains(*backend_, runner().bare_history(), result);
  if (result.failure || result.report.cut_off || plan_.topics > kPlanTopicsMax ||
      faults_of(plan_.faults).contains(FaultKind::kCorruption)) {
    return;
  }
  const auto save_at = [&](std::string level, const Declaration& claims, const Report& report) {
    if (options_.out.empty() || result.report.verdict == Verdict::kBreaks) return std::string();
    HistoryFile file = runner().history_file(plan_);
    file.history.declared = claims;
    const auto make = [&](const std::string& folder) {
      return make_artifact(runner().explicit_plan(plan_), file, report, options_.grounding,
                           again_command(options_, folder) + '\n');
    };
    std::ranges::replace(level, ' ', '-');
    const Attempt<SavedRun> saved = save_run(
        options_.out + "/levels/" + level, artifact_name(options_.plan.backend, plan_.seed), make,
        [](const std::string&) { return std::vector<std::string>(); });
    if (!saved) problems_.push_back("a counterexample was not saved: " + saved.error().text);
    return saved ? saved->folder : std::string();
  };
  ladder_.add_run(runner(), result.report, save_at, result.coverage);
}

// Runs `again` and says where its history is not that of the run before.
std::optional<std::string> BackendWorker::difference(const Plan& again, RunResult& second) {
  // Values are compared: equal ones have equal bytes.
  History before = runner().bare_history();
  before.calls.clear();
  const std::vector<std::uint32_t> consumed = runner().consumed();
  const Simulated* const simulation = runner().simulation();
  const auto steps = simulation == nullptr ? std::vector<SimulatedStep>() : simulation->steps();
  second = watched([&] { return runner().run(again); });
  if (second.failure) return "that the second failed: " + second.failure->text;
  if (simulation != nullptr && simulation->traits().has_real_processes &&
      second.report.verdict != Verdict::kBreaks) {
    if (first_other_step(without_times(steps), without_times(simulation->steps())) &&
        !std::exchange(has_other_steps_, true))
      problems_.emplace_back(kOtherRequestsNote);
    return std::nullopt;
  }
  const bool has_same_history = [&] {
    if (runner().bare_history().calls.empty()) return runner().bare_history() == before;
    History after = runner().bare_history();
    after.calls.clear();
    return after == before;
  }();
  const bool is_same = has_same_history && runner().consumed() == consumed;
  if (auto step =
          simulation == nullptr ? std::nullopt : first_other_step(steps, simulation->steps())) {
    if (!is_same) return step;
    if (!std::exchange(has_other_steps_, true)) {
      problems_.push_back(fmt::format(
          "two runs of one plan have the same history, but differ in {}\n{}", *step, kLeakAdvice));
    }
  }
  if (is_same) return std::nullopt;
  if (has_same_history) return "the choices consumed; the histories are the same";
  // Under one header, so that the first line that differs is the first operation that does.
  HistoryFile file = runner().history_file(again);
  file.history.calls.clear();
  const std::string second_text = to_jsonl(file);
  file.history = before;
  return first_difference(to_jsonl(file), second_text);
}

// Runs a simulated failure again in a new process. Returns its steps, traced if that went well.
std::vector<SimulatedStep> BackendWorker::confirm(FoundViolation& found) {
  const std::vector<SimulatedStep>& steps = runner().simulation()->steps();
  Attempt<FreshReplays> fresh =
      replay_from_files(options_, {}, found.plan, nullptr, found.replays_as());
  if (!fresh) {
    problems_.push_back("the failure was not confirmed in a new process: " + fresh.error().text);
    return steps;
  }
  if (fresh->replays.tries == 0) return steps;  // the campaign was interrupted
  found.folder_replays = fresh->replays;
  if (runner().simulation()->traits().has_real_processes)
    return fresh->replays.fails > 0 ? fresh->steps : steps;
  const std::optional<std::string> step = first_other_step(steps, fresh->steps);
  if (!step) return std::move(fresh->steps);
  problems_.push_back(fmt::format("in a new process the failing run {} differs in {}\n{}",
                                  fresh->at_once ? "breaks again, but" : "does not break, and",
                                  *step, kLeakAdvice));
  return steps;
}

Attempt<SavedRun> BackendWorker::save(const Report& report, FoundViolation& found) {
  const bool deterministic = declared().execution == Execution::kDeterministic;
  found.calls = calls_before_;
  found.strategy = plan_.strategy.kind;
  found.explanation = explain_violations(report, runner().history());
  found.counterexample = failure_text(report, runner().history());
  found.headline = failure_headline(report, runner().history());
  found.thrown_at = thrown_at_;
  found.report = std::make_shared<const Report>(report);
  if (const RecordedCall* error =
          found.is_error ? first_unexplained_error(runner().history()) : nullptr) {
    found.sentence = error_sentence(*error, runner().history());
  }
  found.plan = runner().explicit_plan(plan_);
  found.notes = workload_notes(found.plan, runner().history(), report);
  found.notes.append_range(
      notes_on_weaker_contract({found.plan, runner().history(), report}, options_, *backend_));
  const auto steps = may_leak() ? confirm(found) : std::vector<SimulatedStep>();
  add_step_notes(steps, found.notes);
  const HistoryFile file = runner().history_file(plan_);
  found.plan_hash = file.header.plan_hash;
  if (!deterministic) found.plan_run = file;
  if (options_.out.empty()) return SavedRun{};

  Attempt<SavedRun> saved = write_run(options_.out, found.plan, file, report, found.command, steps);
  if (!saved || !deterministic || may_leak()) return saved;
  const Attempt<Recorded> read_back = recorded_at(saved->folder);
  RunResult second;
  if (!read_back) {
    saved->problems.push_back("the saved run cannot be replayed: " + read_back.error().text);
  } else if (const auto differs = difference(read_back->plan, second);
             differs && !options_.stopped()) {
    saved->problems.push_back(fmt::format(
        "seed {} does not run in the same way from its saved plan; they differ first in {}\n{}",
        plan_.seed, *differs, kNondeterminismAdvice));
  }
  return saved;
}

Attempt<SavedRun> BackendWorker::save_unknown(const std::string& out, const std::string& why,
                                              const std::string& command) {
  Report report = check(runner().history(), options_.grounding);
  if (!why.empty()) doubt(why, report);
  return write_run(out, runner().explicit_plan(plan_), runner().history_file(plan_), report,
                   command,
                   may_leak() ? runner().simulation()->steps() : std::vector<SimulatedStep>());
}

Attempt<SavedRun> BackendWorker::write_run(const std::string& out, const Plan& plan,
                                           const HistoryFile& file, const Report& report,
                                           const std::string& command,
                                           const std::vector<SimulatedStep>& steps) {
  return save_last_run(
      {runner(), *backend_, plan, file, report, options_.grounding, steps}, out,
      artifact_name(options_.plan.backend, plan_.seed), command,
      [this](const std::string& folder) { return again_command(options_, folder); });
}

Result<std::unique_ptr<Worker>> BackendSubject::make_worker(const CampaignOptions& options) {
  Result<std::unique_ptr<Backend>> made = options.make_backend();
  if (!made) return made.error();
  return worker_on(options, *std::move(made));
}

std::unique_ptr<Worker> BackendSubject::worker_on(const CampaignOptions& options,
                                                  std::unique_ptr<Backend> backend) {
  using enum KnownCauses::Avoids;
  const bool goes_on = options.on_violation == OnViolation::kKeepGoing;
  if (causes_ == nullptr && (goes_on || !options.known_file.empty())) {
    causes_ = std::make_shared<KnownCauses>(goes_on ? kForAWhile : kAlways);
  }
  // With a number of runs, what a job does must not depend on the speed of the others.
  if (sites_ == nullptr || options.runs) sites_ = std::make_shared<SiteLedger>();
  return std::make_unique<BackendWorker>(options, guided_, std::move(backend), causes_, sites_);
}

void BackendSubject::conclude(CampaignResult& result) {
  if (causes_ == nullptr) return;
  for (const auto& [what, runs] : causes_->repeated().drawn_less())
    result.summary.drawn_less[what] += runs;
}

void BackendSubject::shrink(const CampaignOptions& options, Workers& workers,
                            CampaignResult& result) {
  if (guided_) return;  // a search meets the smallest program first
  // A cluster takes long to start, and so does a replay of all its faults.
  CampaignOptions on_running = options;
  std::unique_ptr<Backend> cluster;
  if (options.tries_again && options.shrink && !workers.empty()) {
    cluster = static_cast<BackendWorker&>(*workers.front()).release_cluster();
  }
  const bool has_cluster = cluster != nullptr;
  on_running.make_backend =
      first_then(std::move(cluster), [&options] { return options.make_backend(); });
  if (options.tries_again) workers.clear();  // two backends of one kind may conflict
  // If each run has a new store, earlier runs cannot matter, and a shrunk run that fails says all.
  const bool shrinks_first = options.shrink && (result.declared.starts_afresh || has_cluster);
  if (options.tries_again && !shrinks_first) look_again(options, result);
  if (options.shrink) {
    Backend* const backend = workers.empty() ? nullptr : workers.front()->backend();
    shrink_found(on_running, backend, result);
  }
  if (options.tries_again && shrinks_first) look_again(options, result);
  for (FoundViolation& found : result.found) {
    add_node_log_notes(found);
    // A run that never reproduced is of no use to the corpus.
    if (!found.shrunk_comes_first() && found.folder_replays.fails == 0) found.plan_run.reset();
  }
}

std::function<Result<std::unique_ptr<Backend>>()> first_then(
    std::unique_ptr<Backend> first, std::function<Result<std::unique_ptr<Backend>>()> make) {
  const auto kept = std::make_shared<std::unique_ptr<Backend>>(std::move(first));
  return [kept, make = std::move(make)]() -> Result<std::unique_ptr<Backend>> {
    if (*kept != nullptr) return std::exchange(*kept, nullptr);
    return make();
  };
}

std::shared_ptr<Subject> subject_of(const CampaignOptions& options) {
  if (options.subject != nullptr) return options.subject;
  if (!options.guided) return make_seeded_subject();
  return std::make_shared<BackendSubject>(options.guided);
}

}  // namespace causalcheck
