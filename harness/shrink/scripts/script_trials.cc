#include "harness/shrink/scripts/script_trials.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/formats/json/json_codec.h"
#include "harness/run/run_record.h"
#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/phases.h"
#include "harness/shrink/scripts/random_schedule.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_file.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

// A candidate with overlaps gets about so many calls, in at least and at most so many rounds.
constexpr std::size_t kCallsForARace = 256;
constexpr std::uint32_t kRaceRoundsLeast = 4;
constexpr std::uint32_t kRaceRoundsMax = 48;
constexpr std::uint32_t kRoundsOfFrequentRace = 16;
constexpr std::uint32_t kRunsOfARareRace = 500;
// Each run of a burst has hundreds of races.
constexpr std::uint32_t kBurstRoundsLeast = 2;
constexpr std::uint32_t kBurstRoundsMax = 12;
constexpr std::uint32_t kSchedulesLeast = 3;
constexpr std::uint32_t kSchedulesOfARace = 30;
constexpr std::uint32_t kSchedulesMax = 150;
// Each seed boots a cluster.
constexpr std::uint32_t kSeedsMax = 8;
constexpr std::uint32_t kLateSites = 32;
// No candidate begins another round after this share of the time.
constexpr double kShareOfOneCandidate = 0.05;
constexpr double kShareOfTheWhole = 0.5;
constexpr double kShareOfTheCause = 0.5;
// A saved race gets extra tries as long as all of them take about this time.
constexpr std::chrono::duration<double> kTimeOfAReplay{5};
// A rate is known well enough after so many failures, runs or seconds.
constexpr std::uint32_t kFailuresToMeasure = 6;
constexpr std::uint32_t kRunsToMeasure = 300;
constexpr std::chrono::seconds kTimeToMeasure{2};

/// Tells plans apart as plan_hash does, but without a tree of JSON for each plain call.
std::size_t candidate_key(Plan& plan) {
  CallScript script = std::exchange(plan.script, {});
  std::uint64_t key = 0;
  const auto add = [&key](std::uint64_t part) { key = split_mix(key + part); };
  const std::hash<std::string> hash_of_text;
  add(hash_of_text(plan_hash(plan)));
  plan.script = std::move(script);
  ScriptEntry plain{.verb = Verb::kInvoke};
  for (const ScriptEntry& entry : plan.script) {
    const Invocation& call = entry.invocation;
    plain.client = entry.client;
    plain.invocation = call;
    if (entry != plain) {
      add(hash_of_text(dump_json(script_entry_to_json(entry))));
      continue;
    }
    add(hash_of_text(entry.client));
    add(call.way.empty() ? 0 : hash_of_text(call.way));
    add(call.handle * kApiVerbs.size() + static_cast<std::uint64_t>(call.verb));
    add(call.arguments.hash());
    add(call.on.hash());
  }
  return key;
}

}  // namespace

ScriptTrials::ScriptTrials(RunnerSource runners, const Plan& failing, bool on_threads,
                           Recurrence recurrence, const Symptom& symptom,
                           const ShrinkOptions& options)
    : runners_(std::move(runners)),
      on_threads_(on_threads),
      recurrence_(recurrence),
      symptom_(symptom),
      options_(options),
      calls_before_(size_of(failing.script).calls),
      base_(failing),
      first_choices_(failing.choices),
      draws_(failing.seed) {
  base_.script.clear();
  base_.workload = {.filler_bytes = failing.workload.filler_bytes};
  base_.strategy = {};
  base_.tries = 0;
  if (!on_threads) base_.choices.emplace();
}

Plan ScriptTrials::plan_of(Plan base, CallScript calls) const {
  base.script = with_least_spans(std::move(calls));
  const CallScript& script = base.script;
  for (ScriptEntry& entry : base.script) {
    entry.is_involved = false;
    // A history shows it as a get. So a failure that needs getMany has to keep two keys.
    if (entry.is(Verb::kGetMany) && entry.steps.size() == 1) entry.verb = Verb::kGet;
  }
  base.events = static_cast<std::uint32_t>(script.size());
  base.topics = 1;
  // On threads the choices are dealt out by the number of clients.
  if (!on_threads_ || base.choices.value_or(std::vector<std::uint32_t>()).empty()) base.clients = 1;
  if (base.long_fault && !base.long_fault->in_sequence &&
      std::ranges::none_of(script, [](const ScriptEntry& entry) { return entry.due_ms > 0; })) {
    base.long_fault.reset();
  }
  if (on_threads_ && !base.long_fault && faults_in(script).empty()) base.faults.clear();
  fit_to_script(base);
  base.clock_offsets_ms.resize(std::min<std::size_t>(base.clock_offsets_ms.size(), base.clients));
  return base;
}

bool ScriptTrials::interrupts_calls(const Plan& plan) const {
  return !(faults_of(plan.faults) & faults_inside_calls_).empty();
}

std::uint32_t ScriptTrials::rounds_for(const Plan& plan) const {
  if (repeats()) return 1;
  const CallScript& script = plan.script;
  const bool races = has_overlaps(script);
  // Three times the expected number misses once in twenty.
  const auto by_rate = static_cast<std::uint32_t>(fails_ == 0 ? 1 : std::ceil(3 * tries_ / fails_));
  if (is_seeded()) {
    // A guess that would save most of the script is worth more tries, and each of them is quick.
    const bool is_leap = script.size() <= kReadableScript && script_.size() > 2 * script.size();
    const std::uint32_t least = is_leap ? kRaceRoundsLeast : fails_ == tries_ && !races ? 1 : 2;
    return std::clamp(fails_ == tries_ ? 1 : by_rate, least, kSeedsMax);
  }
  if (!on_threads_) {
    const bool draws_faults =
        interrupts_calls(plan) || (faults_of(plan.faults) | faults_in(script)) != faults_in(script);
    const bool is_lucky =
        races || races_with_background_ || (draws_faults && script.size() < kCallsForARace);
    return std::clamp(2 * by_rate, is_lucky ? kSchedulesOfARace : kSchedulesLeast,
                      is_lucky || !has_overlaps(script_) ? kSchedulesMax : kSchedulesLeast);
  }
  if (calls_in_bursts(script) > 0) return std::clamp(by_rate, kBurstRoundsLeast, kBurstRoundsMax);
  if (!races && recurrence_ != Recurrence::kByLag)
    return is_steady() || has_overlaps(script_) ? 1 : std::min(by_rate, kRaceRoundsMax);
  const auto by_size = static_cast<std::uint32_t>(kCallsForARace / script.size());
  const bool is_frequent = has_failed() && script_.size() < 2 * script.size();
  return std::clamp(
      by_size, kRaceRoundsLeast,
      is_frequent ? std::clamp(by_rate, kRoundsOfFrequentRace, kRaceRoundsMax) : kRaceRoundsMax);
}

bool ScriptTrials::must_stop() const {
  return has_no_runner_ || (are_runs_used() && !is_confirming_) ||
         (options_.stop != nullptr && options_.stop->load()) ||
         (best_ && is_small_enough_ && is_small_enough_(best_->history.history));
}

bool ScriptTrials::is_spent() const { return must_stop() || budget_.is_spent(); }

ShrinkLimit ScriptTrials::limit_reached() const {
  if (budget_.is_spent()) return ShrinkLimit::kTime;
  return are_runs_used() ? ShrinkLimit::kRuns : ShrinkLimit::kNone;
}

std::optional<ScriptTrials::Trial> ScriptTrials::run_once(const Plan& plan, Guide* guide) {
  if (must_stop()) return std::nullopt;
  const std::optional<TrialRunner> on = runners_();
  if (!on) {
    has_no_runner_ = true;
    return std::nullopt;
  }
  if (const Simulated* const simulation = on->runner.simulation())
    faults_inside_calls_ = simulation->storage_faults() & kFaultsInsideCalls;
  on->watch.arm();
  Trial trial{*on, guide == nullptr ? on->runner.run(plan) : on->runner.run(plan, *guide)};
  on->watch.disarm();
  ++runs_;
  budget_.count_run();
  has_no_runner_ = on->runner.abandoned();
  if (options_.progress) {
    options_.progress({runs_, calls_before_, size_of(script_).calls, budget_.elapsed(),
                       best_ ? &best_->plan : nullptr, true});
  }
  if (has_no_runner_) return std::nullopt;
  return trial;
}

std::optional<Cause> ScriptTrials::name_cause(const Plan& plan, const History& history,
                                              const Violation& wrong) {
  const ContractBounds bounds(history);
  bool is_cut_short = false;
  const auto try_plan = [&](const Plan& one,
                            const std::string& anomaly) -> std::optional<WrongRun> {
    is_cut_short = is_cut_short || must_stop() || budget_.used() >= kShareOfTheCause;
    if (is_cut_short || !bounds.allow(one.script)) return std::nullopt;
    const std::optional<Trial> trial = run_once(one, nullptr);
    runs_of_cause_ = runs_;
    if (!trial || !has_wrong_result(trial->result.report, anomaly)) return std::nullopt;
    const History& made = trial->on.runner.bare_history();
    if (!bounds.contain(made)) return std::nullopt;
    return WrongRun{made, *trial->result.report[Guarantee::kModel].violation,
                    trial->on.api == nullptr ? "" : trial->on.api->first_thrown_at()};
  };
  KnownCauses causes;
  Cause cause = find_cause(plan, history, wrong, try_plan, causes);
  // What a long life has lost so far is worth keeping. It may have gained calls, too, since its
  // bulk writes are spelled out.
  const bool is_life = keys_written_in(script_) > kKeysOfAShortRun;
  if (is_cut_short && !is_life) return std::nullopt;
  if (cause.plan && (is_life || cause.plan->script.size() <= script_.size())) {
    Plan base = base_;
    base.options = cause.plan->options;
    base.faults.clear();
    attempt(base, cause.plan->script);
  }
  if (is_cut_short) return std::nullopt;
  return cause;
}

// The seed of the best run comes first, since a candidate may begin as that run did.
Plan ScriptTrials::with_next_seed(const Plan& plan) {
  Plan next = plan;
  next.seed = 0;
  const std::uint64_t tried = seeds_tried_[candidate_key(next)]++;
  next.seed = (best_ ? best_->plan.seed : plan.seed) + tried;
  return next;
}

bool ScriptTrials::fails(const Plan& given, Guide* guide) {
  const std::optional<Plan> seeded =
      is_seeded() ? std::optional(with_next_seed(given)) : std::nullopt;
  const Plan& plan = seeded ? *seeded : given;
  const std::optional<Trial> trial = run_once(plan, guide);
  if (!trial) return false;
  Runner& runner = trial->on.runner;
  const RunResult& run = trial->result;
  if (!symptom_.is_shown_by(run) || !symptom_.is_legal(runner.bare_history()) ||
      symptom_.is_other_bug(run.report, runner.bare_history()))
    return false;
  last_.plan = runner.explicit_plan(plan);
  // A header has the plan as JSON, so only the result gets one.
  last_.history = is_of_api(plan.script) && !is_seeded() ? HistoryFile{.history = runner.history()}
                                                         : runner.history_file(plan);
  last_.report = run.report;
  return true;
}

std::optional<Replays> ScriptTrials::try_on_threads(const Plan& plan, std::uint32_t rounds) {
  if (repeats()) return fails(plan) ? std::optional(Replays{1, 1}) : std::nullopt;
  const Clock::time_point began = Clock::now();
  // Nothing can be shrunk unless the whole run fails again, so a long one gets its rounds too.
  const bool is_whole = !best_ && size_of(plan.script).calls == calls_before_;
  // A long script takes long to repeat, which tells nothing new while each repeat has failed.
  const bool is_certain =
      best_ && fails_ == tries_ && rounds == 1 && plan.script.size() > kLongList;
  Replays replays;
  while (replays.fails < (is_certain || is_seeded() ? 1 : 2)) {
    // What has failed once is worth three times the effort.
    const std::uint32_t effort = replays.fails == 0 ? 1 : 3;
    const double share = is_whole ? kShareOfTheWhole : kShareOfOneCandidate;
    const bool is_late = Clock::now() - began > effort * share * options_.time;
    if (replays.tries >= effort * rounds || (is_late && replays.tries >= effort) || must_stop()) {
      return std::nullopt;
    }
    ++replays.tries;
    if (fails(plan)) ++replays.fails;
  }
  return replays;
}

// The fault that a script needs mostly comes shortly before its end, and stays there when earlier
// calls are deleted. So the last place that worked is tried first, and then each from the end.
bool ScriptTrials::fails_by_late_fault(const Plan& plan, const ShrinkBudget::Mark& began) {
  RandomSchedule calm(draws_);
  calm.aim_at(UINT32_MAX, 0);
  if (fails(plan, &calm)) return true;
  for (std::uint32_t round = 0; round <= std::min(calm.sites(), kLateSites); ++round) {
    const std::uint32_t from_end = round == 0 ? late_site_ : round;
    if (from_end == 0 || from_end > calm.sites()) continue;
    if (round > 0 && budget_.used_since(began) > kShareOfOneCandidate) break;
    RandomSchedule schedule(draws_);
    schedule.aim_at(calm.sites() - from_end, calm.calls());
    if (!fails(plan, &schedule)) continue;
    late_site_ = from_end;
    return true;
  }
  return false;
}

std::optional<Replays> ScriptTrials::try_schedules(const Plan& plan, std::uint32_t rounds) {
  const ShrinkBudget::Mark began = budget_.now();
  if (fails(plan)) return Replays{1, 1};
  const std::optional<Replays> replays = try_other_schedules(plan, rounds, began);
  if (replays && plan.faults.empty() && !has_overlaps(plan.script)) races_with_background_ = true;
  return replays;
}

std::optional<Replays> ScriptTrials::try_other_schedules(Plan plan, std::uint32_t rounds,
                                                         const ShrinkBudget::Mark& began) {
  // A random schedule injects its faults early, and would miss one that came late in a long run.
  // It would also miss the one pause that lets the late request of a held call take effect.
  const bool is_whole = size_of(plan.script).calls == calls_before_;
  if (const auto& known = best_ ? best_->plan.choices : first_choices_;
      known && known != plan.choices &&
      (best_ || is_whole || interrupts_calls(plan) || has_hold(plan.script))) {
    plan.choices = known;
    if (fails(plan)) return Replays{1, best_ ? static_cast<std::uint32_t>(tries_ / fails_) : 1};
  }
  plan.choices.reset();
  if (interrupts_calls(plan) && fails_by_late_fault(plan, began)) return Replays{1, 1};
  for (std::uint32_t round = 2; round <= rounds && !must_stop(); ++round) {
    if (round > 2 && budget_.used_since(began) > kShareOfOneCandidate) break;
    RandomSchedule schedule(draws_);
    if (fails(plan, &schedule)) return Replays{1, round};
  }
  return std::nullopt;
}

bool ScriptTrials::attempt(const Plan& base, CallScript script, std::uint32_t least_rounds) {
  if (is_spent() || !symptom_.is_possible_in(script)) return false;
  Plan plan = plan_of(base, std::move(script));
  const std::uint32_t rounds = std::max(least_rounds, rounds_for(plan));
  std::uint32_t& given = rounds_given_[candidate_key(plan)];
  // A script is tried again only when its failure has turned out to be much rarer.
  if ((given > 0 && rounds < 2 * given) || !validate(plan)) return false;
  given = rounds;
  const std::optional<Replays> replays =
      on_threads_ ? try_on_threads(plan, rounds) : try_schedules(plan, rounds);
  if (!replays) return false;
  given = UINT32_MAX / 2;
  accept(base, std::move(plan.script), *replays);
  return true;
}

bool ScriptTrials::attempt_steady(const CallScript& script, std::uint32_t times) {
  const Plan plan = plan_of(base_, script);
  if (is_spent() || !symptom_.is_possible_in(script) || !validate(plan)) return false;
  for (std::uint32_t i = 0; i < times; ++i) {
    if (!fails(plan)) return false;
  }
  fails_ = tries_ = 0;
  accept(base_, script, {times, times});
  return true;
}

bool ScriptTrials::attempt_anyway(const CallScript& script) {
  const Plan plan = plan_of(base_, script);
  for (std::uint32_t tries = 1; tries <= kRaceRoundsLeast && validate(plan); ++tries) {
    if (!fails(plan)) continue;
    accept(base_, script, {1, tries});
    return true;
  }
  return false;
}

bool ScriptTrials::confirm(const Plan& plan) {
  return confirm(plan, on_threads_ && !repeats() ? kRaceRoundsLeast : 1);
}

bool ScriptTrials::confirm(const Plan& plan, std::uint32_t rounds) {
  std::uint32_t tries = 1;
  is_confirming_ = true;
  while (tries <= rounds && !fails(plan)) ++tries;
  is_confirming_ = false;
  if (tries > rounds) return false;
  Plan base = plan;
  base.script.clear();
  if (!on_threads_) base.choices.emplace();
  accept(base, plan.script, {1, tries});
  budget_.note_gain();
  return true;
}

void ScriptTrials::keep_steps() {
  steps_ = {best_ ? best_->plan : plan_of(base_, script_)};
  if (!best_ && !on_threads_ && first_choices_) steps_.front().choices = first_choices_;
}

std::vector<Plan> ScriptTrials::take_steps() {
  if (best_ && best_->plan != steps_.back()) steps_.push_back(best_->plan);
  return std::exchange(steps_, {});
}

bool ScriptTrials::attempt_rare(const CallScript& script, double share) {
  const Plan plan = plan_of(base_, script);
  if (!on_threads_ || !has_overlaps(script) || !validate(plan)) return false;
  Replays replays;
  for (; replays.fails < 2 && replays.tries < kRunsOfARareRace && is_before(share) && !must_stop();
       ++replays.tries) {
    if (fails(plan)) ++replays.fails;
  }
  if (replays.fails > 0) accept(base_, script, replays);
  return replays.fails > 0;
}

void ScriptTrials::accept(const Plan& base, CallScript script, Replays replays) {
  CallScript accepted = with_all_spans(std::move(script));
  if (has_overlaps(script_) && !has_overlaps(accepted)) fails_ = tries_ = 0;
  fails_ = fails_ / 2 + replays.fails;
  tries_ = tries_ / 2 + replays.tries;
  symptom_.mark(last_.history.history, last_.report, accepted);
  script_ = std::move(accepted);
  if (&base != &base_) base_ = base;
  best_ = std::move(last_);
  if (!on_threads_ || is_seeded()) replays = {1, 1};
  best_->fails = replays.fails;
  best_->tries = replays.tries;
  budget_.note_size(script_.size());
  if (script_.size() <= kReadableScript) budget_.note_gain();
  if (!steps_.empty() && 4 * script_.size() <= 3 * steps_.back().script.size())
    steps_.push_back(best_->plan);
}

void ScriptTrials::measure() {
  if (!best_ || !on_threads_ || is_seeded()) return;
  const Clock::time_point until = Clock::now() + kTimeToMeasure;
  const bool races = has_overlaps(script_) || calls_in_bursts(script_) > 0;
  while (best_->fails < (races ? 2 : 1) * kFailuresToMeasure && best_->tries < kRunsToMeasure &&
         Clock::now() < until) {
    const bool has_failed_again = fails(best_->plan);
    if (must_stop()) break;
    ++best_->tries;
    if (has_failed_again) ++best_->fails;
  }
  fails_ = best_->fails;
  tries_ = best_->tries;
}

std::optional<ShrinkResult> ScriptTrials::result() const {
  std::optional<ShrinkResult> shrunk = best_;
  if (!shrunk) return shrunk;
  shrunk->runs = runs_;
  shrunk->events = shrunk->report.counts.publishes + shrunk->report.counts.observes;
  // The measured rate flatters it: it was chosen for having failed.
  const std::uint32_t tries = 2 * Replays{shrunk->fails, shrunk->tries}.enough_tries();
  if (tries > kReplaysOnThreads) {
    // A race can be several times rarer in a new process, so quick runs get a wider margin.
    const double affordable = static_cast<double>(runs_) * (kTimeOfAReplay / budget_.elapsed());
    const double wider = std::clamp<double>(affordable, tries, 4.0 * tries);
    shrunk->plan.tries = std::min(static_cast<std::uint32_t>(wider), kPlanTriesMax);
  }
  shrunk->history.header = header_of_run(shrunk->plan);
  return shrunk;
}

}  // namespace causalcheck
