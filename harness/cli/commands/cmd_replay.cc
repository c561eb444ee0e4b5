#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/visible.h"
#include "harness/campaign/last_run.h"
#include "harness/campaign/replay/debugging.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/replay_pass.h"
#include "harness/campaign/replay/saved_options.h"
#include "harness/campaign/replay/store_output.h"
#include "harness/campaign/replay/varied_replays.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/commands/replay/first_folder.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/options/environment.h"
#include "harness/cli/options/given_flags.h"
#include "harness/cli/options/judging_options.h"
#include "harness/cli/options/limit_options.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/campaign_json.h"
#include "harness/cli/print/json/report_json.h"
#include "harness/cli/print/replay_text.h"
#include "harness/cli/progress.h"
#include "harness/report/html_report.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/run/inconclusive.h"
#include "harness/run/remote_run.h"
#include "harness/run/run.h"
#include "harness/run/run_again.h"
#include "harness/shrink/replay/classes.h"
#include "harness/shrink/replay/delays.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/store/speaks_exec.h"
#include "harness/support/files/out_folder.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck::cli {
namespace {

struct ReplayArguments {
  std::string path{};
  std::string backend{};  // empty: the recorded one
  std::string out{};      // empty: kDefaultReplayOut, and only where servers have logs
  JudgingWords words{};
  LimitWords limits{};
  std::vector<std::string> environment{};
  std::uint32_t times = 0;  // 0: what suits the backend
  bool json = false;
  bool debug = false;
  bool verbose = false;
  std::string flags{};  // those of the above that the result depends on
};

/// Says that nothing could be run: with --json as an object too.
ExitCode refuse_recorded_backend(const ReplayArguments& a, const std::string& backend,
                                 const std::string& why, ExitCode code) {
  if (a.json) print(failure_to_json(backend, why));
  return refuse(why, code);
}

ReplayTally::Against compared_with(const Recorded& recorded) {
  if (recorded.entry) return ReplayTally::Against::kViolation;
  return recorded.history ? ReplayTally::Against::kHistory : ReplayTally::Against::kNothing;
}

/// How much a run says of the recorded one.
enum class Worth : std::uint8_t { kNothing, kError, kBreaks, kAsRecorded };

/// Counts one more run, which has just been made, against the recorded one.
Worth count(ReplayTally& tally, const RunResult& made, const Runner& runner,
            const Recorded& recorded, const std::set<std::string>& classes_then) {
  if (recorded.history && to_jsonl(runner.history_file(recorded.plan)) == *recorded.history) {
    ++tally.identical;
  }
  tally.turns += made.turns;
  tally.turns_early += made.turns_early;
  const bool same = shows_any(classes_then, made);
  // An error counts as a violation only if it is the one that was saved.
  if (!same && classes_of(made.report).empty())
    return made.errors.empty() ? Worth::kNothing : Worth::kError;
  ++(same ? tally.same_violation : tally.other_violation);
  return same ? Worth::kAsRecorded : Worth::kBreaks;
}

/// The run that is shown, in words or as JSON.
struct Shown {
  Verdict verdict = Verdict::kUnknown;
  std::string text{};
  nlohmann::ordered_json json{};
  std::vector<ServerLog> logs{};
  bool expects_errors = false;  // the run had faults, and the adapter survived them
  std::string last_line{};
};

/// With `is_whole`, the verdict comes first, and then all guarantees. Otherwise there is only the
/// failure, and the verdict comes last.
Shown shown_run(const Report& report, const History& history, bool is_whole) {
  const std::string failure = is_whole ? "" : replayed_failure_text(report, history);
  if (failure.empty()) return {.verdict = report.verdict, .text = explain(report, history)};
  return {.verdict = report.verdict,
          .text = '\n' + failure,
          .last_line = '\n' + std::string(to_string(report.verdict)) +
                       (report.why.empty() ? "" : ": " + report.why) + '\n'};
}

/// Passes on what the adapter wrote to standard error in the run that is shown.
void pass_on(const Shown& shown, bool is_whole) {
  constexpr std::size_t kExpectedLinesMax = 12;  // about one stack trace
  for (const ServerLog& log : shown.logs) {
    if (!log.is_of_adapter || !log.text || log.text->empty()) continue;
    const std::vector<std::string> lines = lines_of(*log.text);
    if (!is_whole && shown.expects_errors && lines.size() > kExpectedLinesMax) {
      complain("under the faults of this run, the " + log.name + " wrote " +
               std::to_string(lines.size()) + " lines to standard error; --verbose prints them");
      continue;
    }
    std::string text = "standard error of the " + log.name + " in this run:";
    for (const std::string& line : lines) text += "\n  " + visible(line);
    complain(text);
  }
}

void add_steps(Simulated& simulation, Shown& shown) {
  const std::vector<std::string> lines = step_lines(simulation.steps());
  shown.text += '\n';
  for (const std::string& line : lines) shown.text += line + '\n';
  shown.json["steps"] = lines;
  for (const std::string& warning : simulation.take_warnings()) complain(warning);
}

/// Whether the saved calls of a table come one by one, and failed in every replay.
bool always_failed(const Recorded& recorded, const std::string& path) {
  const Plan& plan = recorded.plan;
  const std::optional<Replays> then = read_replays(path);
  return is_of_api(plan.script) && std::ranges::none_of(plan.script, &ScriptEntry::start) &&
         plan.faults.empty() && then && then->tries > 0 && then->fails == then->tries;
}

/// Enters the folder from which the recorded `backend` finds its files, if that is another one.
/// `saved` and `out` are changed so that they still lead to the same places.
void enter_folder_of_first_run(const std::string& backend, std::string& saved, std::string& out) {
  namespace fs = std::filesystem;
  const std::optional<fs::path> folder = folder_of_first_run(backend, saved);
  if (!folder) return;
  saved = fs::absolute(saved);
  out = fs::absolute(out);
  std::error_code closed;  // the backend then says which file it lacks
  fs::current_path(*folder, closed);
  if (!closed)
    complain("the backend's files are in " + visible(folder->string()) + ", so it runs there");
}

/// Saves `run` below `out`, and returns its folder. What cannot be saved is said, and changes no
/// verdict.
std::string keep_evidence(const RunToSave& run, const std::string& out, const ReplayArguments& a) {
  const std::string command = replay_command(a.path) + a.flags;
  // A run that has missed the failure is unknown only beside the recorded one.
  const auto again = [&](const std::string& folder) {
    return run.report.verdict == Verdict::kBreaks ? replay_command(folder) + a.flags : command;
  };
  // Under the campaign's name, an equal run would replace the recorded logs and the shrunk run.
  const Attempt<SavedRun> saved = save_last_run(
      run, out, artifact_name(run.plan.backend, run.plan.seed) + "-replay", command, again);
  for (const std::string& problem : saved ? saved->problems : std::vector{saved.error().text})
    complain("the replay was not saved whole: " + problem + "; --out names another folder");
  return saved ? saved->folder : "";
}

ExitCode run_replay(ReplayArguments a) {
  const Attempt<Judging> judging = understand(a.words);
  if (!judging) return refuse(judging.error().text);
  const Attempt<RunLimits> limits = parse_limits(a.limits);
  if (!limits) return refuse(limits.error().text);
  const InterruptGuard interrupt;
  Attempt<Recorded> recorded = recorded_at(a.path);
  if (!recorded) return refuse(recorded.error().text);
  if (!recorded->warning.empty()) complain(recorded->warning);
  if (!recorded->upgrade.empty()) complain(recorded->upgrade);
  const Attempt<Environment> environment =
      set_environment(a.environment, recorded->plan.environment);
  if (!environment) return refuse(environment.error().text);
  const std::string spec = a.backend.empty() ? hide_secrets(recorded->plan.backend) : a.backend;
  std::string out = a.out.empty() ? kDefaultReplayOut : a.out;
  if (a.backend.empty()) enter_folder_of_first_run(spec, a.path, out);
  adapter_is_debugged = a.debug;
  Result<std::unique_ptr<Backend>> backend = backend_of(spec);
  if (!backend) {
    return refuse_recorded_backend(a, spec, backend.error().text, exit_code_of(backend.error()));
  }
  const Attempt<std::string> lost_options = fit_saved_options(*recorded, **backend);
  if (!lost_options)
    return refuse_recorded_backend(a, spec, lost_options.error().text, ExitCode::kUnknown);
  if (!lost_options->empty()) complain(*lost_options);
  const auto powers = powers_of(**backend);
  const auto* owner = powers.servers;
  Simulated* const simulation = powers.simulation;
  RunsRemotely* const remote = powers.remote;
  if (remote != nullptr && recorded->file) remote->replay_with(recorded->file->other_lines);
  if (simulation != nullptr) {
    simulation->trace();
  } else if (a.debug && remote != nullptr) {
    return refuse(
        "--debug: no debugger can attach in virtual time; replay in real time, with --backend "
        "'cluster:FILE?simulate=no'");
  } else if (a.debug && dynamic_cast<const SpeaksExec*>(backend->get()) == nullptr) {
    return refuse("--debug applies only to an adapter program");
  } else if (const auto fit = check_limits(*limits, (*backend)->declare().execution); !fit) {
    return refuse(fit.error().text);
  }
  const RunLimits asked =
      a.debug ? without_timeouts(*limits, (*backend)->declare().execution) : *limits;
  const RunnerOptions options = recorded->checked_alike({.settings = judging->settings,
                                                         .grounding = judging->grounding,
                                                         .instance = "replay",
                                                         .asked = asked,
                                                         .stop = &interrupt.requested()},
                                                        judging->settings);
  Backend& store = **backend;
  Runner runner(*std::move(backend), options);
  const std::set<std::string> classes_then = recorded->classes(options);

  ReplayTally tally;
  tally.against = compared_with(*recorded);
  tally.environment = *environment;
  const bool has_script = !recorded->plan.script.empty();
  if (const History* calls = recorded->calls(); calls != nullptr || has_script) {
    tally.delays = delays_in_words(recorded->plan, calls == nullptr ? History{} : *calls);
  }
  tally.broke_then = !classes_then.empty();
  const std::uint32_t once_or_more =
      (recorded->compares() || has_script) && !a.debug ? times_again(runner, recorded->plan) : 1;
  const std::uint32_t times = a.times > 0 ? a.times : once_or_more;
  // Of the last run. Only a run that `has_passed` stays the last one.
  const auto show = [&](const Plan& ran, const Report& report, bool has_passed) {
    const Plan plan = runner.explicit_plan(ran);
    History history = runner.history();
    auto logs = owner == nullptr ? std::vector<ServerLog>() : owner->server_logs();
    const bool is_wanted = !a.out.empty() || !std::ranges::all_of(logs, &ServerLog::is_of_adapter);
    if (is_wanted && (!has_passed || tally.tries + 1 >= times)) {
      tally.folder = keep_evidence(
          {runner, store, plan, runner.history_file(ran), report, options.grounding,
           simulation == nullptr ? std::vector<SimulatedStep>() : simulation->steps()},
          out, a);
    }
    const ReportsCrashes* const reporter = powers_of(store).reports_crashes;
    const bool has_exited =
        reporter != nullptr &&
        (reporter->adapter_has_exited() ||
         (reporter->failure() && reporter->failure()->kind != StoreFailure::Kind::kRecovery));
    if (!has_passed && !a.json && !a.verbose) {
      add_store_output(
          store, report, [&] { return runner.run(plan); }, history);
    }
    Shown one = shown_run(report, history, a.verbose || has_passed);
    one.text += notes_section(plan, history, report);
    // The stack of a crash is not among the calls.
    if (history.output.empty() || failure_in(history) != nullptr) one.logs = std::move(logs);
    one.expects_errors =
        !history.faults.empty() && !history.faults.front().is_failure && !has_exited;
    // What holds in one run that came out well says nothing.
    if (has_passed && tally.is_missed()) one.text.resize(one.text.find('\n') + 1);
    if (a.json) one.json = report_members(report, history);
    if (simulation != nullptr) add_steps(*simulation, one);
    return one;
  };
  Worth best = Worth::kNothing;
  Shown shown;
  ReplayPass pass(recorded->file ? &recorded->file->history : nullptr);
  std::optional<ProgressLine> progress;
  if (dynamic_cast<const OwnsCluster*>(&store) != nullptr && !a.debug)
    progress.emplace().fill_silences();
  for (; tally.tries < times && !runner.abandoned(); ++tally.tries) {
    if (progress)
      progress->show_replay(tally.tries + 1, times, tally.same_violation + tally.other_violation);
    RunResult made;
    if (tally.tries == 0 || !interrupt.requested())
      made = run_again(runner, recorded->plan, recorded->calls());
    // A run that was cut short says nothing.
    if (tally.tries > 0 && interrupt.requested()) {
      tally.cut_short = interrupted_by();
      break;
    }
    if ((made.failure || progress) && interrupt.requested()) {
      progress.reset();
      return refuse_recorded_backend(a, spec, std::string(interrupted_by()),
                                     exit_code_of_interrupt());
    }
    if (made.failure) {
      progress.reset();
      return refuse_recorded_backend(a, spec, made.failure->text, exit_code_of(*made.failure));
    }
    pass.add(made, runner.history());
    // The first one that shows what was recorded, else the first that breaks, else the last.
    const Worth worth = count(tally, made, runner, *recorded, classes_then);
    if (worth < best || (worth == best && worth != Worth::kNothing)) continue;
    best = worth;
    tally.other_answer.reset();
    if (worth != Worth::kAsRecorded && tally.broke_then && recorded->file) {
      tally.other_answer = first_other_answer(recorded->file->history, runner.history());
    }
    if (worth == Worth::kAsRecorded && made.report.verdict != Verdict::kBreaks) {
      tally.is_of_error = true;
      doubt(kUnexplainedError, made.report);
    }
    if (tally.is_missed() && !made.report.contaminated && !made.report.cut_off) {
      doubt(why_missed(times, spec, times_again(runner) > 1 && !always_failed(*recorded, a.path)),
            made.report);
    }
    shown = show(recorded->plan, made.report, worth < Worth::kBreaks);
  }
  tally.problem = pass.problem();
  if (remote != nullptr && recorded->history && tally.identical < tally.tries)
    tally.changes = remote->changes_since(a.path);
  const bool may_be_missed =
      tally.is_missed() ||
      (!recorded->upgrade.empty() && !recorded->compares() && shown.verdict == Verdict::kHolds);
  if (may_be_missed && tally.problem.empty() && a.times == 0 && !a.debug) {
    const auto run = [&](const Plan& one) {
      return interrupt.requested() ? RunResult{.failure = RunFailure{}} : runner.run(one);
    };
    const auto take = [&](const Plan& one, const RunResult& made) {
      shown = show(one, made.report, false);
    };
    const VariedReplays varied =
        replay_variations(recorded->plan, classes_then, {}, store, run, take);
    if (remote != nullptr) tally.other_schedules = varied.passed;
    if (varied.failing) {
      tally.problem = varied.finding();
      shown.text.insert(0, "  " + tally.problem + '\n');
    }
  }
  progress.reset();
  pass_on(shown, a.verbose);
  print(a.json ? replay_to_json(std::move(shown.json), tally)
               : replay_to_text(tally) + shown.text + shown.last_line);
  if (!tally.cut_short.empty() && shown.verdict != Verdict::kBreaks) {
    return exit_code_of_interrupt();
  }
  return exit_code_of(shown.verdict);
}

}  // namespace

void add_replay(CLI::App& program, Action& action) {
  const auto a = std::make_shared<ReplayArguments>();
  CLI::App* command = program.add_subcommand("replay", "Run a recorded plan again");
  add_path(*command, "recorded", a->path,
           "A plan, a history with a plan in its header, an artifact directory, a "
           "corpus entry, or - for standard input");
  command
      ->add_option("--backend", a->backend,
                   "Use this backend instead of the recorded one, for example to give another "
                   "address or a password")
      ->type_name("BACKEND");
  command
      ->add_option("--times", a->times,
                   "Number of replays; by default 1, or 10 if the backend is not deterministic")
      ->type_name("N")
      ->check(whole_number(1, 1'000'000));
  command
      ->add_option("--env", a->environment,
                   "Set an environment variable, such as one that the plan names")
      ->type_name("NAME[=VALUE]")
      ->allow_extra_args(false)
      ->take_all();
  command
      ->add_option("--out", a->out,
                   "Save the logs, history and page of the replay below this directory. Without it "
                   "only a replay on servers is saved, in causalcheck-replay")
      ->type_name("DIR");
  add_disposable_flag(*command);
  command->add_flag("--debug", a->debug,
                    "Replay once without timeouts, and lend the terminal to the adapter, so that "
                    "it can stand at a breakpoint; name a debugger in --backend");
  command->add_flag("--verbose", a->verbose, "Print the proof of a failure, and all guarantees");
  add_file_options(*command, a->words);
  add_claim_options(*command, a->words);
  add_timeout_options(*command, a->limits);
  command->add_flag(
      "--json", a->json,
      "Print one JSON object like that of check, with the result of the replay in \"replay\"");
  command->footer(
      "  causalcheck replay causalcheck-out/memory-8157\n"
      "  causalcheck replay causalcheck-out/memory-8157/plan.json --times 20\n\n"
      "Reports whether the history was identical, the same violation reproduced (in k of n "
      "runs) or none did, and explains what it found. If the history is available, a threaded "
      "backend receives its calls in the recorded order. Exit codes are those of fuzz. A "
      "failure that does not reproduce gives 2 (unknown), since that does not show it is fixed.");
  command->callback([&action, a, command] {
    a->flags = given_flags(*command, {"--out", "--json", "--verbose", "--debug"});
    action = [a] { return run_replay(*a); };
    if (!has_document_file(a->path)) return;
    action = sync_action(*command, {"--claim", "--times", "--env", "--backend", "--json"}, [a] {
      return replay_document(
          {a->path, a->backend, a->words.claim, a->environment, a->times, a->json});
    });
  });
}

}  // namespace causalcheck::cli
