#include "harness/cli/documents/sync_subject.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/subject.h"
#include "harness/cli/documents/engine_of.h"
#include "harness/cli/documents/results.h"
#include "harness/formats/json/json_codec.h"
#include "harness/run/inconclusive.h"
#include "harness/shrink/budget.h"
#include "harness/support/text/hex_hash.h"
#include "harness/sync/explain.h"
#include "harness/sync/files.h"
#include "harness/sync/shrink.h"

namespace causalcheck::cli {
namespace {

Guarantee id_of(documents::Guarantee id) { return parse_guarantee(name_of(id)).value(); }

/// The kind of write that a view goes against tells apart a defect of deletes from one of puts.
Violation violation_of(const documents::Finding& finding, const documents::History& history) {
  Violation violation{.guarantee = id_of(finding.guarantee)};
  if (finding.write) violation.cause = name_of(history.events[*finding.write].act);
  return violation;
}

/// The result of `run` in the form that every campaign counts.
Report common_report(const documents::Run& run) {
  Report report{.verdict = run.report.verdict, .why = run.report.why};
  report.vacuous = report.verdict == Verdict::kUnknown;
  for (Judgement& judgement : report.guarantees) judgement.why = kNotAskedFor;
  // A claim that does not apply to this document still has to be tested by some run.
  std::map<documents::Guarantee, std::uint64_t> judged = run.report.judged;
  for (const documents::Guarantee id : run.history.promises.claims) judged.try_emplace(id);
  for (const auto& [id, times] : judged) {
    report[id_of(id)] = {.answer = Answer::kHolds, .judged = times, .claimed = true};
  }
  for (const documents::Finding& finding : run.report.findings) {
    Judgement& judgement = report[id_of(finding.guarantee)];
    judgement.answer = Answer::kBreaks;
    judgement.broken = 1;
    judgement.violation = violation_of(finding, run.history);
  }
  return report;
}

/// What the engine offers, with what `run` has tested of it.
Coverage coverage_of(const documents::Run& run, const documents::Abilities& can,
                     const documents::Faults& asked, const RunLimits& limits) {
  Coverage coverage{.is_strict = limits.strict, .untested = limits.untested};
  const bool is_decided = run.report.verdict != Verdict::kUnknown;
  const auto offer = [&](const std::string& what, bool is_used) {
    coverage.decided_by_option[what] = is_decided && is_used ? 1 : 0;
  };
  for (const documents::Shape shape : can.shapes)
    offer("document " + name_of(shape), shape == run.plan.shape);
  for (const std::string& edit : can.edits)
    offer("edit " + edit, std::ranges::count(run.taken, edit, &documents::Step::edit) > 0);
  for (const documents::Fault fault : can.faults) {
    if (!asked.contains(fault)) coverage.left_out[name_of(fault)] = "--faults heavy has them all";
  }
  if (!can.overlaps) coverage.left_out["writes during a sync"] = "the engine takes none";
  if (!can.deletes) coverage.left_out["deletes"] = "the engine takes none";
  return coverage;
}

BrokenGuarantee describe_finding(const documents::Run& run, Guarantee id) {
  const documents::Finding& finding =
      *run.report.finding_of(documents::named<documents::Guarantee>(to_string(id)).value());
  return {id, sentence(finding, run.history), std::string(to_string(id)),
          story(run.history, run.report)};
}

std::uint32_t tries_for(const documents::Engine& engine) {
  return engine.abilities().deterministic ? 1 : kReplaysOnThreads;
}

/// The plan of `run`, which ended in an error, without the writes that were next. None if no write
/// was next.
std::optional<documents::Plan> without_failed_writes(const documents::Run& run) {
  documents::Plan plan = run.plan;
  auto next = plan.steps.begin();
  for (std::size_t at = 0; at < run.taken.size(); ++at) {
    if (run.history.events[at].part == documents::Part::kEnd) continue;
    next = std::find(next, plan.steps.end(), run.taken[at]);
    if (next == plan.steps.end()) return std::nullopt;
    ++next;
  }
  const auto end = std::find_if(next, plan.steps.end(),
                                [](const documents::Step& step) { return !is_write(step.act); });
  if (end == next) return std::nullopt;
  plan.steps.erase(next, end);
  return plan;
}

/// What shrinking has made of a run.
struct ShrunkRun {
  documents::Run run{};
  std::uint64_t runs = 0;
  bool is_finished = true;
  Replays replays{};
};

/// Its `run` has the plan of `recorded` if no smaller one fails.
Attempt<ShrunkRun> shrink_run(const CampaignOptions& options, documents::Engine& engine,
                              const documents::Run& recorded) {
  using Stopwatch = std::chrono::steady_clock;
  const ShrinkOptions& asked = options.shrink.value();
  ShrinkBudget budget(asked);
  ShrinkProgress now{.events_before = recorded.history.events.size()};
  ShrunkRun small;
  small.run = documents::shrink(engine, recorded, [&](const documents::Run& best) {
    now.events = best.history.events.size();
    now.elapsed = budget.elapsed();
    budget.note_size(now.events);
    if (asked.progress) asked.progress(now);
    small.is_finished = !options.stopped() && !budget.is_spent() && now.runs++ < asked.runs_max;
    budget.count_run();
    return small.is_finished;
  });
  small.runs = now.runs;
  if (small.run.plan == recorded.plan) return small;
  const Attempt<documents::Plan> as_saved = documents::parse_plan(plan_text(small.run.plan));
  if (!as_saved) return as_saved.error();
  const auto until = Stopwatch::now() + asked.time;
  while (small.replays.tries < tries_for(engine) && !options.stopped() &&
         Stopwatch::now() < until) {
    ++small.replays.tries;
    if (fails_like(run_plan(engine, *as_saved), recorded)) ++small.replays.fails;
  }
  return small;
}

class SyncSubject final : public Subject {
 public:
  SyncSubject(documents::PlanOptions plan, std::unique_ptr<documents::Engine> first)
      : plan_(std::move(plan)), first_(std::move(first)) {}

  Result<std::unique_ptr<Worker>> make_worker(const CampaignOptions& options) override;
  void shrink(const CampaignOptions& options, Workers& workers, CampaignResult& result) override;
  void conclude(CampaignResult& result) override;
  [[nodiscard]] bool shrinks_after_failure() const override { return true; }

 private:
  class SyncWorker;
  /// A run that ended in an error of the engine.
  struct ErrorRun {
    documents::Run run{};  // without its findings, so that shrinking keeps the error
    std::string text{};
    bool is_passed = false;  // the campaign went on
    std::string folder{};
  };

  std::string keep_error(const CampaignOptions& options, const documents::Run& run, bool is_passed);
  Attempt<void> shrink_one(const CampaignOptions& options, documents::Engine& engine,
                           FoundViolation& found);
  Attempt<void> shrink_error(const CampaignOptions& options, documents::Engine& engine,
                             const ErrorRun& error, RunFailure& failure);

  const documents::PlanOptions plan_;
  std::unique_ptr<documents::Engine> first_;  // started to ask what it supports
  std::mutex mutex_{};
  std::map<std::uint64_t, documents::Run> failed_{};  // by seed; an engine may not repeat a run
  std::map<std::uint64_t, ErrorRun> errors_{};        // by seed
};

class SyncSubject::SyncWorker final : public Worker {
 public:
  SyncWorker(SyncSubject& subject, const CampaignOptions& options,
             std::unique_ptr<documents::Engine> engine)
      : subject_(subject), options_(options), engine_(std::move(engine)) {}

  [[nodiscard]] BackendDeclaration declared() const override {
    return {.execution = engine_->abilities().deterministic ? Execution::kDeterministic
                                                            : Execution::kThreads};
  }
  bool select(std::uint64_t seed) override {
    last_.plan = draw_plan(subject_.plan_, engine_->abilities(), seed);
    goes_on_ = options_.on_violation == OnViolation::kKeepGoing;
    return true;
  }
  Attempt<std::uint32_t> select(const CorpusEntry& entry) override {
    const Attempt<documents::Plan> plan = documents::parse_plan(entry.sync_plan);
    if (!plan) return plan.error();
    if (const auto fits = expect_runnable(*plan, engine_->abilities()); !fits) return fits.error();
    last_.plan = *plan;
    goes_on_ = false;
    return tries_for(*engine_);
  }

  RunResult run() override {
    last_ = run_plan(*engine_, last_.plan);
    look_behind_error();
    RunResult result{.report = common_report(last_), .events = last_.history.events.size()};
    for (const Guarantee id : all_guarantees()) {
      if (result.report[id].claimed) result.named.insert(id);
    }
    result.coverage =
        coverage_of(last_, engine_->abilities(), subject_.plan_.faults, options_.limits);
    // After a finding, has_more reports the error.
    if (last_.error.empty() || !last_.report.findings.empty()) return result;
    const bool has_begun = !last_.error_kind.empty() || !last_.history.events.empty();
    if (goes_on_ && has_begun && !options_.stopped()) {
      cut_off_by(last_.error, result.report);
    } else if (last_.history.events.empty() || options_.stopped()) {
      result.failure = {RunFailure::Kind::kBackend, last_.error};
    } else {
      result.failure = {RunFailure::Kind::kBackend, subject_.keep_error(options_, last_, false)};
    }
    return result;
  }
  Attempt<bool> has_more(Verdict /*verdict*/) override {
    if (last_.error.empty()) return false;
    if (!goes_on_ || options_.stopped()) return Refusal::because(last_.error);
    subject_.keep_error(options_, last_, true);
    return false;
  }
  std::optional<std::string> repeat(RunResult& second) override {
    const documents::History before = last_.history;
    second = run();
    return last_.history == before ? std::nullopt : std::optional<std::string>("their events");
  }
  void count(CampaignSummary& summary) const override {
    if (last_.report.doubled_by_moves) ++summary.doubled_by_moves;
    std::map<documents::Fault, std::uint32_t> fired;
    for (const documents::Event& event : last_.history.events) {
      for (const documents::Fault fault : faults_in(event)) ++fired[fault];
    }
    for (const documents::Fault fault : subject_.plan_.faults) {
      FaultTally& tally = summary.engine_faults[name_of(fault)];
      tally.asked = true;
      tally.add({true, fired[fault], fired[fault]});
    }
  }

  [[nodiscard]] std::string history_text() const override {
    return documents::history_text(last_.history);
  }
  [[nodiscard]] BrokenGuarantee describe(const Violation& violation) const override {
    return describe_finding(last_, violation.guarantee);
  }
  Attempt<SavedRun> save(const Report& /*report*/, FoundViolation& found) override {
    found.explanation = story(last_.history, last_.report);
    found.plan = {
        .seed = found.seed, .backend = last_.plan.engine, .environment = last_.plan.environment};
    found.sync_plan = plan_text(last_.plan);
    found.plan_hash = hex_hash(found.sync_plan);
    nlohmann::ordered_json findings = violations_json(last_);
    for (std::size_t at = 0; at < findings.size(); ++at) {
      findings[at]["fingerprint"] =
          fingerprint(violation_of(last_.report.findings[at], last_.history));
    }
    found.sync_findings = dump_json(findings);
    {
      const std::lock_guard lock(subject_.mutex_);
      subject_.failed_[found.seed] = last_;
    }
    if (options_.out.empty()) return SavedRun{};
    return save_document_run(options_.out, last_, found.command);
  }
  Attempt<SavedRun> save_unknown(const std::string& out, const std::string& /*why*/,
                                 const std::string& command) override {
    if (!last_.error.empty()) return SavedRun{};
    return save_document_run(out, last_, command);
  }

 private:
  /// An engine that throws at a valid edit is often corrupt already. A wrong view proves that, and
  /// an exception does not, so the plan runs again without the edit. The error is still reported.
  void look_behind_error() {
    if (last_.error.empty() || !last_.report.findings.empty() || last_.taken.empty()) return;
    documents::Run run = last_;
    for (int tries = 0; tries < 2 && !run.error.empty() && !options_.stopped(); ++tries) {
      const std::optional<documents::Plan> plan = without_failed_writes(run);
      if (!plan) return;
      run = run_plan(*engine_, *plan);
      if (run.report.findings.empty()) continue;
      run.error = last_.error;
      last_ = std::move(run);
      return;
    }
  }

  SyncSubject& subject_;
  const CampaignOptions& options_;
  std::unique_ptr<documents::Engine> engine_;
  documents::Run last_{};
  bool goes_on_ = false;  // after an error
};

Result<std::unique_ptr<Worker>> SyncSubject::make_worker(const CampaignOptions& options) {
  auto engine = first_ != nullptr ? std::move(first_) : engine_of(plan_.engine, options.stop);
  if (!engine) return engine.error();
  return std::unique_ptr<Worker>(std::make_unique<SyncWorker>(*this, options, *std::move(engine)));
}

/// Saves `run`, and returns what to say of it. Of errors that are passed it keeps one of each kind.
std::string SyncSubject::keep_error(const CampaignOptions& options, const documents::Run& run,
                                    bool is_passed) {
  const std::lock_guard lock(mutex_);
  const auto is_alike = [&](const auto& one) {
    return one.second.is_passed && one.second.run.error_kind == run.error_kind;
  };
  if (is_passed && std::ranges::any_of(errors_, is_alike)) return run.error;
  ErrorRun& error = errors_[run.plan.seed] = {run, run.error, is_passed};
  error.run.report.findings.clear();
  if (options.out.empty()) return error.text;
  const Attempt<SavedRun> saved =
      save_document_run(options.out, run, again_command(options, run.plan.seed));
  if (saved) error.folder = saved->folder;
  return error.text += saved ? "\nAgain: " + replay_command(saved->folder)
                             : "\nThe run was not saved: " + saved.error().text;
}

// The errors that a campaign went past end it as any other would have.
void SyncSubject::conclude(CampaignResult& result) {
  const std::lock_guard lock(mutex_);
  for (const auto& [seed, error] : errors_) {
    if (!error.is_passed) continue;
    if (result.failure) {
      result.failure->text += fmt::format("\n\nseed {}: {}", seed, error.text);
      continue;
    }
    result.failure = {RunFailure::Kind::kBackend, error.text};
    result.failed_seed = seed;
    doubt(fmt::format("the engine failed at seed {}", seed), result.verdict);
  }
}

void SyncSubject::shrink(const CampaignOptions& options, Workers& workers, CampaignResult& result) {
  std::erase_if(errors_, [&](const auto& one) {
    const bool is_told = one.second.is_passed || one.first == result.failed_seed;
    return !result.failure || !is_told || one.second.folder.empty();
  });
  if (!options.shrink || (result.found.empty() && errors_.empty())) return;
  workers.clear();
  const auto engine = engine_of(plan_.engine, options.stop);
  const auto try_seed = [&](std::uint64_t seed, const auto& shrink_it) {
    const Attempt<void> done = engine ? shrink_it() : Refusal::because(engine.error().text);
    if (options.stopped()) {
      result.interrupted = true;
    } else if (!done) {
      result.problems.push_back(fmt::format("seed {} was not shrunk: {}", seed, done.error().text));
    }
  };
  for (FoundViolation& found : result.found)
    try_seed(found.seed, [&] { return shrink_one(options, **engine, found); });
  for (const auto& one : errors_) {
    try_seed(one.first,
             [&] { return shrink_error(options, **engine, one.second, result.failure.value()); });
  }
}

Attempt<void> SyncSubject::shrink_error(const CampaignOptions& options, documents::Engine& engine,
                                        const ErrorRun& error, RunFailure& failure) {
  const documents::Run& recorded = error.run;
  const Attempt<ShrunkRun> small = shrink_run(options, engine, recorded);
  if (!small) return small.error();
  if (small->run.plan == recorded.plan) return {};
  if (auto saved = save_shrunk_run(error.folder, recorded, small->run, small->replays); !saved)
    return saved;
  const std::string& text = small->run.error;
  failure.text +=
      fmt::format("\n\nThis shorter run ends in the same error as seed {}:\n{}  {}\nAgain: {}",
                  recorded.plan.seed, story(small->run.history, small->run.report),
                  text.substr(0, text.find('\n')), replay_command(shrunk_folder_of(error.folder)));
  return {};
}

Attempt<void> SyncSubject::shrink_one(const CampaignOptions& options, documents::Engine& engine,
                                      FoundViolation& found) {
  const auto is_target = [&](const documents::Finding& finding) {
    return id_of(finding.guarantee) == found.guarantee;
  };
  // A finding from a checkpoint has only its plan.
  documents::Run& recorded = failed_[found.seed];
  for (std::uint32_t tries = 0; std::ranges::none_of(recorded.report.findings, is_target);
       ++tries) {
    if (tries == tries_for(engine)) return Refusal::because("it did not fail again");
    const Attempt<documents::Plan> plan = documents::parse_plan(found.sync_plan);
    if (!plan) return plan.error();
    recorded = run_plan(engine, *plan);
  }
  // The shrinker keeps the first finding.
  std::stable_partition(recorded.report.findings.begin(), recorded.report.findings.end(),
                        is_target);

  const Attempt<ShrunkRun> shrunk = shrink_run(options, engine, recorded);
  if (!shrunk) return shrunk.error();
  const documents::Run& small = shrunk->run;
  if (small.plan == recorded.plan) return {};
  found.shrunk_replays = shrunk->replays;
  found.events = recorded.history.events.size();
  found.shrunk_events = small.history.events.size();
  found.shrink_runs = shrunk->runs;
  found.shrink_finished = shrunk->is_finished;
  for (const documents::Finding& finding : small.report.findings) {
    found.shrunk_broken.push_back(describe_finding(small, id_of(finding.guarantee)));
  }
  found.shrunk_sentence = describe_finding(small, found.guarantee).sentence;
  found.shrunk_explanation = story(small.history, small.report);
  if (found.shrunk_comes_first()) found.sync_plan = plan_text(small.plan);
  if (found.folder.empty()) return {};
  const Attempt<void> saved = save_shrunk_run(found.folder, recorded, small, shrunk->replays);
  if (saved) found.shrunk_folder = shrunk_folder_of(found.folder);
  return saved;
}

}  // namespace

Result<void> use_sync_engine(documents::PlanOptions plan, const std::string& faults,
                             CampaignOptions& options) {
  options.subject_kind = SubjectKind::kSyncEngine;
  options.subject_flags = fmt::format(" --clients {} --events {}", plan.replicas, plan.steps);
  auto engine = engine_of(plan.engine, options.stop);
  if (!engine) return engine.error();
  const auto chosen = document_faults(faults, (*engine)->abilities().faults);
  if (!chosen) return Error(ErrorCode::kRejected, chosen.error().text);
  plan.faults = *chosen;
  plan.environment = options.plan.environment;
  const auto add_list = [&](std::string_view flag, const std::vector<std::string>& names) {
    if (!names.empty()) options.subject_flags += fmt::format(" {} {}", flag, fmt::join(names, ","));
  };
  add_list("--faults", names_in(plan.faults));
  if (plan.claims) add_list("--claim", names_in(*plan.claims));
  options.subject_flags += judging_flags(options.plan, {}, options.grounding);
  options.subject = std::make_shared<SyncSubject>(std::move(plan), *std::move(engine));
  return {};
}

}  // namespace causalcheck::cli
