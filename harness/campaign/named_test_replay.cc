// The replay of a saved failure inside a test.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "checker/call_failure.h"
#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/explain/wrong_read.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/named_test.h"
#include "harness/campaign/replay/debugging.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/replay_pass.h"
#include "harness/campaign/replay/saved_options.h"
#include "harness/campaign/replay/store_output.h"
#include "harness/campaign/replay/varied_replays.h"
#include "harness/campaign/replay/watched_runner.h"
#include "harness/campaign/subject.h"
#include "harness/campaign/test_places.h"
#include "harness/campaign/weaker_contract.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/store/call_breakpoint.h"
#include "harness/store/simulated.h"
#include "harness/store/takes_turns.h"
#include "harness/support/files/out_folder.h"
#include "harness/support/files/output_capture.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// Of a replay whose violations `known` has all accepted.
TestOutcome known_outcome(const std::vector<KnownFailure>& known) {
  return {.verdict = Verdict::kHolds, .message = "it is a known failure\n" + broad_warnings(known)};
}

/// The store of `campaign`, with its threads in the mode that `plan` was recorded in.
Result<std::unique_ptr<Backend>> backend_for_plan(const CampaignOptions& campaign,
                                                  const Plan& plan) {
  Result<std::unique_ptr<Backend>> plain = campaign.make_backend();
  const auto mode = plan.environment.find(kThreadsVariable);
  if (!plain || mode == plan.environment.end() || mode->second == kPlainThreads) return plain;
  const auto in_turns = maker_with_threads(**plain, mode->second);
  if (!in_turns) return plain;
  plain->reset();
  return in_turns();
}

/// How often a failure is tried before it counts as gone: `least` times, and on up to `most` while
/// that is quick.
struct TestReplayBudget {
  std::uint64_t least = 1;
  std::uint64_t most = 1;
};

TestReplayBudget replay_budget(const Runner& runner, Backend& backend, const Recorded& recorded,
                               const std::optional<Replays>& then) {
  constexpr std::uint64_t kTriesMost = 200;
  if (!then && is_placed_exactly(recorded.plan, backend)) return {2, 2};
  const std::uint64_t least =
      std::max({times_again(runner, recorded.plan), then.value_or(Replays{}).enough_tries(), 2U});
  // A shrunk script says how many tries it needs, unless the store only seems deterministic.
  const bool is_measured = !recorded.plan.script.empty() && times_again(runner) > 1 &&
                           (recorded.entry || (then && then->fails == then->tries));
  return {least, is_measured ? least : kTriesMost};
}

struct TestReplay {
  TestOutcome outcome{};     // its message has the failure or the doubt, and nothing after a pass
  Report failed{};           // of the run that failed
  std::string difference{};  // after a pass, as ReplayPass::difference
  HistoryFile file{};        // of the run that failed, with the store's output
  Plan plan{};               // likewise
};

/// The outcome of `run` of `plan`, which was the last one and has failed.
TestReplay failed_replay(WatchedRunner& watched, Backend& backend, const CampaignOptions& campaign,
                         const Plan& plan, RunResult run) {
  const Runner& runner = watched.runner();
  const bool broke = run.report.verdict == Verdict::kBreaks;
  std::vector<KnownFailure> known = campaign.known;
  accept_known(known, run.report, plan.seed,
               [&](const Violation& one) { return sentence(one, runner.history()); });
  if (broke && run.report.verdict != Verdict::kBreaks) return {known_outcome(known)};
  TestReplay replay{
      .outcome = {.verdict = broke ? Verdict::kBreaks : Verdict::kUnknown, .fails_again = true},
      .failed = std::move(run.report),
      .file = runner.history_file(plan),
      .plan = runner.explicit_plan(plan)};
  History& history = replay.file.history = runner.history();
  add_store_output(
      backend, replay.failed, [&] { return watched.again(replay.plan, nullptr); }, history);
  replay.outcome.message = replayed_failure_text(replay.failed, history);
  if (replay.outcome.message.empty())
    replay.outcome.message = run.errors.front().method + " failed\n";
  const bool needs_fault = size_of(plan.script).faults == 1;  // shrinking has tried it without
  replay.outcome.message += note_lines(
      notes_on_weaker_contract({plan, history, replay.failed, needs_fault}, campaign, backend));
  return replay;
}

/// Saves a variation that has failed, so that a debugger can meet it. Returns its folder.
Attempt<std::string> save_variation(const CampaignOptions& campaign, const TestReplay& replay) {
  if (const Attempt<void> made = make_out_folder(campaign.out); !made) return made.error();
  const std::string out = campaign.out + "/varied";
  const std::string name = artifact_name(replay.plan.backend, replay.plan.seed);
  return write_artifact(out, name,
                        make_artifact(replay.plan, replay.file, replay.failed, campaign.grounding,
                                      again_command(campaign, out + '/' + name) + '\n'));
}

TestReplay replay_until_failure(WatchedRunner& watched, Backend& backend,
                                const CampaignOptions& campaign, const Recorded& recorded,
                                TestReplayBudget budget) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  const Runner& runner = watched.runner();
  TestOutcome outcome{.repeats = runner.declared().execution == Execution::kDeterministic};
  ReplayPass pass(recorded.file ? &recorded.file->history : nullptr);
  History first;
  while (outcome.runs < budget.least ||
         (outcome.runs < budget.most && std::chrono::steady_clock::now() < until)) {
    if (campaign.stopped()) return {{.message = "interrupted\n"}};
    RunResult run = watched.again(recorded.plan, recorded.calls());
    if (run.failure) return {{.message = run.failure->text + '\n', .failure = run.failure}};
    if (outcome.runs++ == 0) first = runner.history();
    outcome.repeats = outcome.repeats && runner.history() == first;
    pass.add(run, runner.history());
    if (run.report.verdict != Verdict::kBreaks && run.errors.empty()) continue;
    const bool is_identical = is_on_network(runner.history()) &&
                              to_jsonl(runner.history_file(recorded.plan)) == recorded.history;
    TestReplay failed = failed_replay(watched, backend, campaign, recorded.plan, std::move(run));
    failed.outcome.runs = outcome.runs;
    failed.outcome.repeats = outcome.repeats;
    if (is_identical && failed.outcome.fails_again)
      failed.outcome.message += "  identical history, byte for byte\n";
    return failed;
  }
  const std::string problem = pass.problem();
  const std::string difference =
      pass.difference(recorded.plan, recorded.entry ? recorded.entry->sentence : "");
  if (problem.empty()) {
    outcome.verdict = Verdict::kHolds;
    return {.outcome = std::move(outcome), .difference = difference};
  }
  outcome.message = problem + (difference.empty() ? "" : "; " + difference) + '\n';
  return {std::move(outcome)};
}

/// Applies the known failures to an `outcome` that breaks, with the report `shown` of `history`.
/// They may name the cause of a wrong result, which only a worker finds, by reducing the script.
void apply_known_causes(CampaignOptions options, const CorpusEntry& entry, Report shown,
                        const History& history, TestOutcome& outcome) {
  options.make_backend = [options, &entry] { return backend_for_plan(options, entry.plan); };
  BackendSubject subject(nullptr);
  Watchdog watchdog(run_limit(options));
  const Result<std::unique_ptr<Worker>> made = subject.make_worker(options);
  if (!made) {
    outcome.message += "problem: its cause was not looked for: " + made.error().text + '\n';
    return;
  }
  Worker& worker = **made;
  worker.attach("cause", watchdog.list());
  const Attempt<std::uint32_t> times = worker.select(entry);
  Report report;
  for (std::uint32_t i = 0; times && i < *times && report.verdict != Verdict::kBreaks; ++i) {
    report = worker.run().report;
  }
  const bool broke = report.verdict == Verdict::kBreaks;
  const auto say = [&worker](const Violation& one) { return worker.describe(one).sentence; };
  accept_known(options.known, report, entry.plan.seed, say);
  if (report.verdict == Verdict::kBreaks) {
    // Without its cause, the fingerprint would stand for the whole kind.
    for (const Violation* const one : all_violations(report)) {
      std::optional<Violation>& same = shown[one->guarantee].violation;
      if (!same || kind_fingerprint(*same) != kind_fingerprint(*one)) continue;
      same->cause = one->cause;
      same->needed_faults = one->needed_faults;
      same->extent = one->extent;
    }
    outcome.message = failure_text(shown, history);
    outcome.message += fmt::format("To accept it, add to {}:\n{}", options.known_file,
                                   lines_to_accept(report, say));
  } else if (broke) {
    outcome = known_outcome(options.known);
  }
  worker.detach();
}

/// How the build in which `plan` failed differs from the test's, as a clause. Empty if it does not,
/// or if the plan is of a release that recorded none.
std::string build_difference(const Plan& plan, const CampaignOptions& campaign) {
  const auto then = plan.environment.find(kBuildVariable);
  const auto now = campaign.plan.environment.find(kBuildVariable);
  if (then == plan.environment.end() || now == campaign.plan.environment.end() ||
      then->second == now->second)
    return "";
  const auto in_words = [](const std::string& build) {
    return build.empty() ? "the default build" : '`' + build + '`';
  };
  return fmt::format("it failed with {}, and this test runs with {}", in_words(then->second),
                     in_words(now->second));
}

/// The failing call is the one that the saved history blames, or else the last one of the script.
void stop_before_failing_call(const Recorded& recorded) {
  std::vector<ApiCall> calls;
  for (const ScriptEntry& entry : recorded.plan.script) {
    if (entry.is(Verb::kInvoke))
      calls.push_back({entry.invocation, {}, client_index(entry.client).value_or(0)});
  }
  if (const History* const history = recorded.calls()) {
    const Report report = check(*history);
    if (const Violation* const one = main_violation(report, *history);
        one != nullptr && one->failure) {
      calls = history->api_calls;
      calls.resize(one->failure->call + 1);
    }
  }
  if (!calls.empty()) call_breakpoint.set(calls);
}

std::string passes_now_text(const std::string& path, std::uint64_t runs, std::uint32_t variations,
                            const std::optional<Replays>& then) {
  std::string text =
      fmt::format("passes now: {} did not fail in {}", path, counted(runs, "replay"));
  if (variations > 0) text += " and " + counted(variations, "variation") + " of its timing";
  if (then && then->tries > 0) {
    text += fmt::format("; when it was saved, it failed in {} of {}", then->fails, then->tries);
  }
  return text + '\n';
}

}  // namespace

bool has_tracer() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("TracerPid:")) return line.find_first_of("123456789") != std::string::npos;
  }
  return false;
}

TestOutcome replay_for_test(const NamedTest& test, const CampaignOptions& campaign,
                            const std::string& path) {
  const std::string no_verdict = "no verdict on " + path + ": ";
  Attempt<Recorded> recorded = recorded_at(path);
  if (!recorded) return {.message = no_verdict + recorded.error().text + '\n'};
  // The folder of a renamed test may be renamed, too.
  if (!recorded->entry && recorded->plan.backend != campaign.plan.backend) {
    return {.message = fmt::format("{} holds a run of {}, not of {}; run only that test\n", path,
                                   recorded->plan.backend, campaign.plan.backend)};
  }
  const bool is_debugged = !test.variables.debug.empty() || has_tracer();
  if (is_debugged && !test.variables.replay.empty()) adapter_is_debugged = true;
  // A failure has the output of one run, so a store in this process must not print it as well.
  std::optional<OutputCapture> held;
  if (!is_debugged && !test.variables.replay.empty() && campaign.language == "cpp") held.emplace();
  Result<std::unique_ptr<Backend>> backend = backend_for_plan(campaign, recorded->plan);
  if (!backend) {
    return {.message = no_verdict + backend.error().text + '\n',
            .failure = RunFailure{RunFailure::Kind::kBackend, backend.error().text}};
  }
  const Attempt<std::string> lost_options = fit_saved_options(*recorded, **backend);
  if (!lost_options) return {.message = no_verdict + lost_options.error().text + '\n'};
  std::string difference =
      lost_options->empty() ? build_difference(recorded->plan, campaign) : *lost_options;
  CampaignOptions options = campaign;
  if (is_debugged) {
    options.limits = without_timeouts(options.limits, (*backend)->declare().execution);
    options.run_limit = kTimeAtBreakpoint;
  }
  Backend& store = **backend;
  if (!prints_in_this_process(store)) held.reset();
  auto runner = std::make_unique<WatchedRunner>(*std::move(backend), options, "replay");
  const std::optional<Replays> then = read_replays(path);
  // Without a debugger, the signal that stops a store in C++ would end it.
  const bool can_stop =
      campaign.language != "cpp" ||
      (prints_in_this_process(store) ? has_tracer() : test.variables.debug.size() > 1);
  if (adapter_is_debugged && can_stop && std::getenv("CAUSALCHECK_STOP") != nullptr)
    stop_before_failing_call(*recorded);
  const bool runs_once = !test.variables.debug.empty();
  TestReplay replay = replay_until_failure(
      *runner, store, options, *recorded,
      runs_once ? TestReplayBudget{} : replay_budget(runner->runner(), store, *recorded, then));
  VariedReplays varied;
  if (replay.outcome.verdict == Verdict::kHolds && replay.outcome.message.empty() && !runs_once) {
    std::optional<RunFailure> failure;
    Plan plan = recorded->plan;
    plan.backend = campaign.plan.backend;  // the test may have been renamed
    const auto run = [&](const Plan& one) {
      RunResult made = campaign.stopped() ? RunResult{.failure = RunFailure{.text = "interrupted"}}
                                          : runner->again(one, nullptr);
      failure = made.failure;
      return made;
    };
    const auto take = [&](const Plan& one, const RunResult& made) {
      replay = failed_replay(*runner, store, options, one, made);
    };
    varied = replay_variations(plan, recorded->classes(judged_as(options, {})), campaign.known,
                               store, run, take);
    if (failure && !replay.outcome.fails_again)
      return {.message = no_verdict + failure->text + '\n'};
  }
  TestOutcome outcome = std::move(replay.outcome);
  if (difference.empty()) difference = replay.difference;
  if (outcome.verdict == Verdict::kBreaks && !campaign.known_file.empty() && !is_debugged) {
    const History& history = replay.file.history;
    CorpusEntry entry{.judged_by = history.declared,
                      .grounding = campaign.grounding,
                      .plan = varied.failing ? replay.plan : recorded->plan,
                      .has_contract = true};
    if (entry.plan.script.empty()) entry.run = recorded->file;
    runner.reset();  // two backends of one kind may conflict
    apply_known_causes(options, entry, replay.failed, history, outcome);
  }
  if (outcome.fails_again) {
    if (held) held->discard();
    Attempt<std::string> saved = path;
    if (varied.failing) {
      outcome.message += fmt::format("{}: {}\n", path, varied.finding());
      if (!campaign.out.empty()) saved = save_variation(campaign, replay);
    }
    if (!saved) outcome.message += "problem: " + saved.error().text + '\n';
    outcome.message += "Again: " + again_command(campaign, saved ? *saved : path) + '\n';
  } else if (!outcome.message.empty()) {
    outcome.message.insert(0, outcome.verdict == Verdict::kHolds ? path + ": " : no_verdict);
  } else if (then && then->tries > 0 && (then->fails == 0 || outcome.runs < then->enough_tries())) {
    outcome.verdict = Verdict::kUnknown;
    outcome.message = fmt::format("{}it did not fail, but when it was saved it only {}\n",
                                  no_verdict, then->doubt());
  } else if (!difference.empty() && test.variables.replay.empty()) {
    // Another job may run the test as it failed, so this one stays green.
    outcome.warning =
        fmt::format("warning: {}it did not fail here, but {}\n", no_verdict, difference);
  } else if (!difference.empty()) {
    outcome.verdict = Verdict::kUnknown;
    outcome.message = fmt::format("{}it did not fail here, but {}\n", no_verdict, difference);
  } else {
    outcome.message = passes_now_text(path, outcome.runs, varied.passed, then);
    if (!recorded->upgrade.empty()) outcome.message += "  " + recorded->upgrade + '\n';
  }
  return outcome;
}

}  // namespace causalcheck
