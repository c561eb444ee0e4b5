// The part of a BackendWorker that tells its failures apart.

#include <algorithm>
#include <span>
#include <utility>

#include "checker/model/model.h"
#include "harness/campaign/backend_worker.h"
#include "harness/shrink/causes/needed_faults.h"
#include "harness/shrink/scripts/contract_bounds.h"
#include "harness/store/speaks_exec.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

bool has_known_line(const Violation& violation, const std::vector<KnownFailure>& known) {
  return std::ranges::any_of(known, [&](const KnownFailure& one) {
    return !one.is_over && has_fingerprint(violation, one.fingerprint);
  });
}

bool has_new_wrong_result(const Report& report, const std::vector<KnownFailure>& known) {
  const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
  return wrong && !has_known_line(*wrong, known);
}

bool is_race(const Report& report) {
  const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
  return wrong && wrong->failure && !wrong->failure->race.empty();
}

}  // namespace

void BackendWorker::note_failure(const Plan& drawn, const Report& report) {
  const Violation* const broken = first_broken(report);
  causes_->repeated().note(drawn, broken == nullptr ? std::string() : fingerprint(*broken));
}

// Gives a wrong result its cause, unless its whole kind is accepted.
void BackendWorker::name_cause(RunResult& result) {
  if (!has_new_wrong_result(result.report, options_.known)) return;
  Cause cause = reduce_failure(result);
  thrown_at_ = std::move(cause.thrown_at);
  if (std::optional<Violation>& wrong = result.report[Guarantee::kModel].violation) {
    wrong->cause = std::move(cause.text);
  }
}

// A known bug of nodes may show among overlapping calls by chance, which would be a new kind of
// failure. If the calls also fail one after another, that becomes the last run.
void BackendWorker::drop_needless_overlaps(RunResult& result) {
  if (recorded_.entry || !is_on_network(runner().bare_history()) ||
      !has_new_wrong_result(result.report, options_.known) || !is_race(result.report))
    return;
  Plan plan = plan_;
  for (ScriptEntry& entry : std::span(plan.script).first(settle_in(plan.script))) {
    if (entry.timing.wait_ms == 0U) entry.timing.wait_ms.reset();
  }
  auto last =
      std::exchange(session_, std::make_unique<Watched>(*backend_, session_->options, *watches_));
  RunResult tried = trial(plan);
  has_stuck_call_ = abandoned();
  if (!has_wrong_result(tried.report, {}) || is_race(tried.report)) {
    session_ = std::move(last);
    return;
  }
  plan_ = std::move(plan);
  result.report = std::move(tried.report);
  name_cause(result);
}

// Whether a known line accepts a failure depends on the faults that it needs, so this has a time of
// its own. The last run stays as it is.
void BackendWorker::name_faults(RunResult& result) {
  if (result.report.verdict != Verdict::kBreaks || abandoned() ||
      !can_name_faults(runner().bare_history(), *backend_))
    return;
  drop_needless_overlaps(result);
  FailedScript failed{runner().explicit_plan(plan_), runner().history(), result.report};
  failed.may_be_rare = false;
  const FaultPowers powers = powers_of(*backend_);
  if (powers.folder != nullptr) failed.interrupting_cuts = powers.folder->interrupting_cuts();
  const auto is_familiar = [this](const Violation& one) {
    return named_.contains(fingerprint(one)) || has_known_line(one, options_.known);
  };
  auto last =
      std::exchange(session_, std::make_unique<Watched>(*backend_, session_->options, *watches_));
  const auto runners = [&]() -> std::optional<TrialRunner> {
    if (abandoned()) return std::nullopt;
    return TrialRunner{runner(), session_->watch, powers.api};
  };
  const ShrinkOptions how{
      .time = std::chrono::seconds(5), .stop = options_.stop, .candidates_least = 75};
  const bool has_run = name_needed_faults(runners, how, is_familiar, failed);
  bool is_new = false;
  for (const Violation* const one : all_violations(failed.report)) {
    is_new = is_new || !is_familiar(*one);
    if (one->needed_faults) named_.insert(fingerprint(*one));
  }
  // The backend has the logs and folders of its last run, which are saved with a new failure.
  if (has_run && is_new) static_cast<void>(trial(failed.plan));
  has_stuck_call_ = abandoned();
  session_ = std::move(last);
  result.report = std::move(failed.report);
}

// Candidates run on a second runner, and each one that fails becomes the last run. So a failure is
// never lost, and the run that is saved has no other cause.
Cause BackendWorker::reduce_failure(RunResult& result) {
  const Plan original = plan_;
  const ContractBounds bounds(runner().bare_history());
  auto spare = std::make_unique<Watched>(*backend_, session_->options, *watches_);
  auto* const program = dynamic_cast<SpeaksExec*>(backend_.get());
  const auto fails = [&](const Plan& plan, const std::string& anomaly) -> std::optional<WrongRun> {
    if (has_stuck_call_ || !bounds.allow(plan.script)) return std::nullopt;
    std::swap(session_, spare);
    const RunResult tried = trial(plan);
    has_stuck_call_ = abandoned();
    // More candidates will hang, and each would take a whole timeout.
    if (tried.has_hung && program != nullptr) program->expect(SpeaksExec::Expected::kHang);
    if (!has_wrong_result(tried.report, anomaly) ||
        !has_new_wrong_result(tried.report, options_.known) ||
        !bounds.contain(runner().bare_history())) {
      std::swap(session_, spare);
      return std::nullopt;
    }
    result.report = tried.report;
    plan_ = plan;
    return WrongRun{runner().bare_history(), *tried.report[Guarantee::kModel].violation,
                    powers_of(*backend_).api->first_thrown_at()};
  };
  const History recorded = runner().bare_history();
  const Violation first = *result.report[Guarantee::kModel].violation;
  bool is_cut_short = false;
  const auto is_late = deadline_of_cause();
  const auto fails_in_time = [&](const Plan& plan, const std::string& anomaly) {
    is_cut_short = is_late();
    return is_cut_short ? std::nullopt : fails(plan, anomaly);
  };
  Cause cause = find_cause(original, recorded, first, fails_in_time, *causes_);
  if (is_cut_short) cause = {};
  if (original.long_fault || is_on_network(recorded)) return cause;  // nothing has run
  if (program != nullptr) program->expect(SpeaksExec::Expected::kNoFailure);
  has_learned_ = plan_ != original;
  calls_before_ = size_of(original.script).calls;
  // The backend has the logs and folders of its last run. A plan of the corpus stays as it is.
  const Violation wrong = result.report[Guarantee::kModel].violation.value_or(Violation{});
  fails(Plan(recorded_.entry ? original : plan_), has_learned_ ? "" : wrong.anomaly);
  if (recorded_.entry) plan_ = original;
  return cause;
}

// Of the last run, if it broke a guarantee, hung or ended the program.
void BackendWorker::learn_cause(Verdict verdict) {
  using enum SpeaksExec::Expected;
  const auto has_crashed = [this] { return failure_in(runner().bare_history()) != nullptr; };
  const bool is_known_crash = verdict != Verdict::kBreaks && has_crashed();
  const bool goes_on =
      verdict != Verdict::kHolds && options_.on_violation == OnViolation::kKeepGoing;
  if ((!is_known_crash && !goes_on) || pace_.is_over() || is_on_network(runner().bare_history()))
    return;
  auto* const program = dynamic_cast<SpeaksExec*>(backend_.get());
  const auto is_late = deadline_of_cause();
  if (verdict == Verdict::kBreaks || is_known_crash) {
    const bool hangs = program != nullptr &&
                       std::ranges::any_of(runner().bare_history().api_calls, model::has_hung);
    if (hangs) program->expect(kHang);
    // A crash must not turn into another bug, which runs would then avoid without a report.
    causes_->learn(plan_, plan_.script, [&, was_crash = has_crashed()](const Plan& plan) {
      return !pace_.is_over() && !is_late() && trial(plan).report.verdict == Verdict::kBreaks &&
             has_crashed() == was_crash;
    });
    if (hangs) program->expect(kNoFailure);
    return;
  }
  const ApiCall* const failed = model::first_unexplained(runner().bare_history());
  if (program == nullptr || failed == nullptr || !model::is_fatal(*failed)) return;
  program->expect(model::has_hung(*failed) ? kHang : kError);
  causes_->learn(plan_, plan_.script, [this](const Plan& plan) {
    return !pace_.is_over() && !trial(plan).errors.empty();
  });
  program->expect(kNoFailure);
}

}  // namespace causalcheck
