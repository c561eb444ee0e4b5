#include "harness/cli/commands/cmd_fuzz.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/s3_launch.h"
#include "checker/explain/whole_run.h"
#include "harness/campaign/adapter_exits.h"
#include "harness/campaign/machine_load.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/commands/fuzz/fuzz_arguments.h"
#include "harness/cli/commands/fuzz/fuzz_faults.h"
#include "harness/cli/commands/fuzz/fuzz_outcome.h"
#include "harness/cli/commands/fuzz/logbook.h"
#include "harness/cli/commands/fuzz/old_reports.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/documents/engine_of.h"
#include "harness/cli/documents/sync_subject.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/options/corpus_place.h"
#include "harness/cli/options/environment.h"
#include "harness/cli/output.h"
#include "harness/cli/print/corpus_text.h"
#include "harness/cli/print/json/campaign_json.h"
#include "harness/cli/progress.h"
#include "harness/faults/fault_powers.h"
#include "harness/search/search_subject.h"
#include "harness/search/small_first.h"
#include "harness/store/backend_url.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/speaks_exec.h"
#include "harness/store/takes_turns.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/variety.h"

namespace causalcheck::cli {
namespace {

/// Says that there is no campaign, for the backend could not be made: to CI and with --json, too.
ExitCode refuse_backend(const FuzzArguments& a, const CampaignOptions& options,
                        const Error& error) {
  const ExitCode code = exit_code_of(error);
  if (code == ExitCode::kBackend) {
    if (!a.out.empty() && (a.resume || !a.shard.empty())) {
      const Attempt<void> marked = mark_not_started(options, error.text);
      if (!marked) complain("--out: " + marked.error().text);
    }
    FuzzOutcome none;
    none.command = command_of(a, options);
    none.campaign.failure = RunFailure{RunFailure::Kind::kBackend, error.text};
    none.campaign.failed_seed = options.first_seed;
    write_reports(a, options, none);
    for (const Unwritten& one : none.unwritten) complain(one.why);
    if (a.json) print(failure_to_json(a.backend, error.text));
  }
  return refuse(error.text, code);
}

/// A campaign that was cut off has not shown that anything holds; what it found stands.
void tell_interruption(CampaignResult& result) {
  CampaignVerdict& verdict = result.verdict;
  if (!result.interrupted) return;
  const std::string until_then = verdict.verdict == Verdict::kHolds
                                     ? "nothing broke in " + counted(result.summary.runs, "run")
                                     : verdict.why;
  doubt(std::string(interrupted_by()) + "; until then: " + until_then, verdict);
}

/// In what the plans on `backend` vary. By default those on an adapter program vary in all that no
/// flag fixes; a log that does not declare `keeps` has one topic, since it may have no other.
Attempt<std::optional<Variety>> choose_variety(const FuzzArguments& a, Backend& backend,
                                               const Declaration& checked, GuaranteeSet named) {
  const auto* const program = dynamic_cast<const SpeaksExec*>(&backend);
  if (a.vary.empty() && (program == nullptr || a.every_interleaving))
    return std::optional<Variety>();
  if (a.every_interleaving) return Refusal::because("--every-interleaving has no plans to vary");
  Attempt<Variety> variety = parse_variety(a.vary.empty() ? "all" : a.vary);
  if (!variety) return variety.error();
  const bool is_list = !a.vary.empty() && a.vary != "all";
  // A table has runs of their own for transactions, so its other runs keep all their keys.
  const bool is_table = powers_of(backend).api != nullptr;
  const bool keys_fixed = a.topics_given || (claims_isolation(checked) && !is_table);
  if (is_list && variety->keys && keys_fixed) {
    return Refusal::because("keys cannot vary with --topics or an isolation level; leave one out");
  }
  if (is_list && variety->events && a.events_given) {
    return Refusal::because("events cannot vary with --events; leave one out");
  }
  const bool has_topics =
      keeps_only_latest(checked) || backend.declare().promises.keeps == Keeps::kLog;
  if (keys_fixed || (a.vary.empty() && !has_topics)) variety->keys = false;
  if (a.events_given) variety->events = false;
  const bool names_order = named.contains(Guarantee::kCausal) ||
                           named.contains(Guarantee::kMonotonicWrites) ||
                           named.contains(Guarantee::kWritesFollowReads);
  variety->keys_apart = program != nullptr && !program->declares_scope() &&
                        !(names_order && keeps_only_latest(checked));
  variety->converges = program != nullptr && checked.reads == Reads::kLatest;
  return std::optional(*variety);
}

/// Starts what `a` names and makes it the subject of `options`.
Result<Tested> choose_subject(const FuzzArguments& a, CampaignOptions& options) {
  if (is_sync_engine(a.backend)) {
    const auto plan = document_plan_options(a.backend, a.clients, a.events, a.words.claim);
    if (!plan) return Error(ErrorCode::kRejected, plan.error().text);
    const Result<void> used = use_sync_engine(*plan, a.faults, options);
    return used ? Result<Tested>(Tested{}) : used.error();
  }
  return use_backend(
      a, [&a] { return backend_of(a.backend); }, options);
}

/// Tells of each kind of failure when it is saved, before it is confirmed and shrunk.
class FirstWords {
 public:
  FirstWords(ProgressLine& progress, const CampaignOptions& options)
      : progress_(progress), events_(options.plan.events), shrinks_(options.shrink.has_value()) {}

  /// From any thread.
  void tell(const FoundViolation& found) {
    const std::lock_guard lock(mutex_);
    if (!told_.insert(found.fingerprint).second) return;
    std::string text = found.headline;
    if (text.empty()) text = std::string(to_string(found.guarantee)) + " breaks: " + found.sentence;
    if (shrinks_ && gets_other_names(found)) {
      text =
          std::string(to_string(found.guarantee)) + " breaks: its calls follow when it is shrunk.";
    }
    text = origin_of(found) + ": " + text;
    if (!found.folder.empty()) text += "\n  saved in " + found.folder;
    progress_.complain_now(text);
  }

 private:
  /// Whether its sentence is about the drawn keys and values of a cascade, which shrinking
  /// replaces.
  [[nodiscard]] static bool gets_other_names(const FoundViolation& found) {
    return found.plan_run && is_of_key_value_store(found.plan_run->history) &&
           !is_of_api(found.plan.script) && !found.is_error &&
           found.guarantee != Guarantee::kAvailability;
  }

  /// The small programs and plans that come first are not what their seed alone would draw.
  [[nodiscard]] std::string origin_of(const FoundViolation& found) const {
    if (!found.plan.program.empty()) return "program " + program_text(found.plan.program);
    const bool is_small = found.plan_events != 0 && found.plan_events != events_;
    return "seed " + std::to_string(found.seed) +
           (is_small ? " with --events " + std::to_string(found.plan_events) : "");
  }

  ProgressLine& progress_;
  std::uint32_t events_;
  bool shrinks_;
  std::mutex mutex_{};
  std::set<std::string> told_{};
};

/// Runs the campaign and shows how far it is.
void run_with_progress(CampaignOptions options, const Tested& tested, Logbook& logbook,
                       FuzzOutcome& outcome) {
  ProgressLine progress;
  if (options.plan.long_faults.in_sequence) progress.fill_silences();
  options.progress = [&](const CampaignProgress& p) {
    progress.show(p);
    if (p.stage != kSmallFirstStage) logbook.sample(p);
  };
  if (logbook.is_wanted()) {
    options.so_far = [&](const CampaignResult& so_far) {
      for (const Unwritten& one : logbook.note(so_far)) progress.complain_now(one.why);
    };
  }
  if (options.shrink) {
    options.shrink->progress = [&](const ShrinkProgress& p) { progress.show(p); };
  }
  std::mutex telling;
  options.on_problem = [&](const std::string& problem) {
    progress.complain_now(problem);
    const std::lock_guard lock(telling);
    outcome.problems_told.insert(problem);
  };
  options.on_search = options.on_problem;
  FirstWords first_words(progress, options);
  options.on_found = [&](const FoundViolation& found) { first_words.tell(found); };
  options.keeps_unknown_runs = true;
  if (tested.small_first) {
    OpenedCampaign opened = run_small_first(options, tested.simulated);
    outcome.searched.first = std::move(opened.first);
    outcome.campaign = std::move(opened.campaign);
  } else {
    outcome.campaign = run_campaign(options);
  }
  if (const auto how = adapter_exits.failure();
      how && outcome.campaign.verdict.verdict == Verdict::kHolds) {
    outcome.campaign.verdict = {Verdict::kBreaks, "at its exit, the adapter " + *how};
  }
  if (tested.search) outcome.searched.every = tested.search->tally();
  tell_interruption(outcome.campaign);
}

/// The saved plans break, so that there are no new seeds: says so, to CI as well.
ExitCode end_with_the_corpus(const FuzzArguments& a, const CampaignOptions& options,
                             FuzzOutcome& outcome) {
  outcome.campaign.verdict = {Verdict::kUnknown, std::string(kNoNewSeeds)};
  write_reports(a, options, outcome);
  print(a.json ? corpus_to_json(options, outcome.corpus, outcome.command)
               : "\nbreaks: " + std::string(kNoNewSeeds) + "\n\nAgain: " + outcome.command + '\n');
  for (const Unwritten& one : outcome.unwritten) complain(one.why);
  return ExitCode::kBreaks;
}

ExitCode run_fuzz(const FuzzArguments& a) {
  Attempt<CampaignOptions> asked = campaign_of(a);
  if (!asked) return refuse(asked.error().text);
  CampaignOptions& options = *asked;
  const InterruptGuard interrupt;
  options.stop = &interrupt.requested();
  if (!a.shard.empty() && !a.resume && !a.every_interleaving && !a.out.empty()) {
    if (const auto done = invalidate_record(options); !done) return refuse(done.error().text);
  }
  const Result<Tested> tested = choose_subject(a, options);
  if (!tested) return refuse_backend(a, options, tested.error());

  FuzzOutcome outcome;
  Logbook logbook(a, options, outcome);
  if (const Attempt<void> opened = logbook.open(); !opened) return refuse(opened.error().text);
  outcome.command = command_of(a, options);
  const std::string first_line = "Again: " + outcome.command + '\n';
  if (a.json) {
    std::fputs(first_line.c_str(), stderr);
  } else {
    print(first_line);
    flush_output();
  }
  if (!a.corpus.empty()) {
    const Attempt<std::string> folder = fetch_corpus(a.corpus, a.out);
    if (!folder) return refuse("--corpus: " + folder.error().text);
    Attempt<CorpusResult> replayed = replay_corpus(*folder, options);
    if (!replayed) return refuse(replayed.error().text);
    outcome.corpus = *std::move(replayed);
    if (!a.json) print('\n' + corpus_to_text(options, a.corpus, outcome.corpus));
    if (outcome.corpus.verdict() == Verdict::kBreaks && !a.keep_going && !outcome.resumed) {
      logbook.close();
      return end_with_the_corpus(a, options, outcome);
    }
  }
  if (!logbook.is_finished()) run_with_progress(options, *tested, logbook, outcome);
  if (CorpusResult& corpus = outcome.corpus;
      outcome.campaign.summary.coverage.is_strict && corpus.replays.empty()) {
    for (const SkippedEntry& entry : corpus.skipped)
      corpus.replays.push_back(
          {.path = entry.path, .text = "strict, and no saved plan ran: " + entry.text()});
  }
  logbook.close();
  write_files(a, options, outcome);
  print_outcome(a, options, outcome);
  return exit_code_of(outcome, interrupt.requested());
}

// The backend's setting goes into plans and commands, so that a replay needs no flag.
ExitCode run_in_virtual_time(FuzzArguments a) {
  Result<BackendUrl> url = parse_backend_url(a.backend);
  if (!url) return refuse(url.error().text);
  if (url->name != "cluster") {
    return refuse(
        "--simulate: it needs a cluster file, as in cluster:etcd.json; for a table that calls "
        "simulate, see docs/guide/races.md");
  }
  if (url->settings.try_emplace("simulate", "yes").first->second != "yes")
    return refuse("--simulate: the backend has another setting of simulate; leave one of them out");
  a.backend = to_string(*url);
  return run_fuzz(a);
}

}  // namespace

Result<Tested> use_backend(const FuzzArguments& a,
                           const std::function<Result<std::unique_ptr<Backend>>()>& make,
                           CampaignOptions& options) {
  const auto rejected = [](const std::string& text) { return Error(ErrorCode::kRejected, text); };
  Result<std::unique_ptr<Backend>> first = make();
  if (first && a.every_interleaving && maker_with_threads(**first, kThreadsInSearch)) {
    options.plan.environment[kThreadsVariable] = kThreadsInSearch;
    const Attempt<Environment> set = set_environment({}, options.plan.environment);
    if (!set) return rejected(set.error().text);
    first = make();
  }
  if (!first) return first.error();
  if (const auto s3 = options.plan.environment.find(kS3Variable);
      s3 != options.plan.environment.end() && s3->second == "1" &&
      !offer_of(powers_of(**first).api).json["s3"].is_true()) {
    return rejected("--s3: it needs an adapter with a table, as in 'exec:python3 table.py'");
  }
  if (const Attempt<void> used = use_faults(a, **first, options); !used) {
    return rejected(used.error().text);
  }
  use_idle_processors(a, **first, options);
  const BackendDeclaration declared = (*first)->declare();
  const Declaration checked = apply(options.settings, declared.promises);
  const auto variety = choose_variety(a, **first, checked, options.settings.named);
  if (!variety) return rejected("--vary: " + variety.error().text);
  options.plan.variety = *variety;
  // Write skew and long fork take two keys, and a run with one has no transactions.
  if (!a.topics_given && !a.every_interleaving && claims_isolation(checked)) {
    constexpr std::uint32_t kTopicsForIsolation = 3;
    options.plan.topics = kTopicsForIsolation;
  }
  const Execution execution = declared.execution;
  Tested tested;
  tested.simulated = powers_of(**first).simulation != nullptr;
  if (const auto fit = check_limits(options.limits, execution); !fit && !tested.simulated) {
    return rejected(fit.error().text);
  }
  if (tested.simulated && !a.events_given) {
    constexpr std::uint32_t kSimulatedEvents = 24;  // each takes several steps of another process
    options.plan.events = kSimulatedEvents;
  }
  if (a.every_interleaving) {
    const auto search = use_search(scope_of(a, options), **first, options);
    if (!search) return rejected("--every-interleaving: " + search.error().text);
    tested.search = *search;
  } else if (execution == Execution::kDeterministic) {
    if (a.strategy.empty()) options.plan.strategy = default_strategy(execution);
    if (a.strategy == "plain") options.subject_flags = " --strategy plain";
    tested.small_first = begins_small(a, options);
    options.small_programs = a.small_first != "no" && is_simulated_table(powers_of(**first));
  }
  options.make_backend = first_then(*std::move(first), make);
  options.tries_again = !a.every_interleaving && options.confirm_time.count() > 0;
  return tested;
}

void add_fuzz_flags(CLI::App* command, FuzzArguments* a) {
  // A flag is listed under the heading that was set last.
  const auto group = [command](const char* heading) { command->option_defaults()->group(heading); };
  group("Budget");
  command->add_option("--seed", a->seed, "First seed. Without --runs or --time, make only this run")
      ->type_name("N");
  command->add_option("--seeds", a->seeds, "Range of seeds, inclusive")->type_name("A..B");
  command->add_option("--runs", a->runs, "Number of runs, each with its own seed")->type_name("N");
  command
      ->add_option("--time", a->time,
                   "Time limit, such as 60s or 10m. It is 10s if no budget is given")
      ->type_name("TIME");
  command
      ->add_option("--max-time", a->max_time,
                   "Exceed --time up to this while a method, fault or claim is untested. It is 2m "
                   "if no budget is given")
      ->type_name("TIME");
  command
      ->add_option("--jobs", a->jobs,
                   "Number of parallel runs, each on its own backend, or auto: one for each idle "
                   "processor. Without --runs, nodes and a store in a folder get that by default")
      ->capture_default_str()
      ->transform([](const std::string& given) {
        return given == "auto" ? std::to_string(automatic_jobs()) : given;
      })
      ->each([given = &a->jobs_given](const std::string&) { *given = true; });
  command
      ->add_option("--shard", a->shard,
                   "Run only part I of N of the seeds; `causalcheck merge` combines the results")
      ->type_name("I/N");
  command->add_flag("--resume", a->resume,
                    "Save a checkpoint in --out, and resume from it if it exists");
  command->add_flag("--keep-going", a->keep_going,
                    "Do not stop at the first violation; runs of a table then avoid its cause");
  group("Workload and faults");
  command->add_option("--clients", a->clients, "Number of concurrent clients")
      ->capture_default_str();
  command->add_option("--events", a->events, "Number of writes and reads per run")
      ->capture_default_str()
      ->each([given = &a->events_given](const std::string&) { *given = true; });
  command
      ->add_option(
          "--topics", a->topics,
          "Number of keys or logs; 3 if an isolation level is claimed, 1 to 64 if keys vary")
      ->capture_default_str()
      ->each([given = &a->topics_given](const std::string&) { *given = true; });
  command
      ->add_option(
          "--vary", a->vary,
          "What varies between runs: all, none, or a list of keys, sizes, values, "
          "bursts and events. By default, exec: varies everything that no other flag sets, "
          "and other backends vary nothing")
      ->type_name("LIST");
  command
      ->add_option(
          "--kind", a->kind,
          "Make only runs of this kind, such as soak or crash-images. --verbose counts the "
          "kinds that a store gets; see docs/reference/budget.md")
      ->type_name("NAME");
  command
      ->add_option("--pipeline", a->pipeline,
                   "Maximum writes in flight per client, if the backend supports it")
      ->capture_default_str();
  command
      ->add_option(
          "--faults", a->faults,
          "Faults to inject: none, light, heavy, or a list; see docs/reference/faults.md. By "
          "default a folder, a bucket, a cluster or a set of nodes gets the faults that it "
          "survives")
      ->type_name("PROFILE|LIST")
      ->each([given = &a->faults_given](const std::string&) { *given = true; });
  command
      ->add_option(
          "--upgrade-from", a->upgrade_from,
          "The adapter command of an older version of a store in a folder. Runs begin with "
          "it, and the backend goes on with its files")
      ->type_name("COMMAND");
  command
      ->add_option(
          "--long-faults", a->long_faults,
          "Runs in which a fault of a node outlasts an election: none, some (one in "
          "eight) or all. Default: all for cluster:, else some; see docs/reference/clusters.md")
      ->type_name("SHARE");
  command
      ->add_option("--file-system", a->file_system,
                   "What power-loss may do to a store made from a folder: journal, the default, "
                   "or posix; see docs/reference/disks.md")
      ->type_name("MODEL");
  command
      ->add_option("--env", a->environment,
                   "An environment variable that the backend needs. Plans and `Again:` lines "
                   "have only its name")
      ->type_name("NAME[=VALUE]")
      ->allow_extra_args(false)
      ->take_all();
  add_disposable_flag(*command);
  command->add_flag_callback(
      "--s3", [a] { a->environment.push_back(kS3Variable + std::string("=1")); },
      "Serve S3 to the adapter's table on loopback, with a process for each client, and schedule "
      "its requests; see docs/reference/s3-endpoint.md");
  group("Checks");
  add_claim_options(*command, a->words);
  add_key_options(*command, a->words);
  add_verdict_options(*command, a->limits);
  add_timeout_options(*command, a->limits);
  group("Failures");
  command->add_option("--out", a->out, "Directory for the artifacts of failing runs")
      ->type_name("DIR")
      ->capture_default_str();
  command
      ->add_option(
          "--shrink-time", a->shrink_time,
          "Time limit for shrinking each kind of violation; 0 turns shrinking off. By default it "
          "goes on while it gains, for up to 5m")
      ->type_name("TIME");
  command
      ->add_option("--shrink-runs", a->shrink_runs,
                   "Maximum number of runs for shrinking each kind of violation")
      ->type_name("N");
  command
      ->add_option("--confirm-time", a->confirm_time,
                   "Time limit for replaying each kind of violation from its files, 60s by "
                   "default; 0 turns that off")
      ->type_name("TIME");
  command
      ->add_option("--corpus", a->corpus,
                   "Replay the failures saved here first, and save new ones here: a directory, "
                   "or s3://HOST:PORT/BUCKET")
      ->type_name("DIR");
  command
      ->add_option("--known", a->known,
                   "Known failures, one per line: fingerprint, expiry date and reason. They are "
                   "reported but do not fail the campaign")
      ->type_name("FILE");
  group("Output");
  command->add_flag("--json", a->json, "Print one JSON object");
  command->add_flag("--verbose", a->verbose, "Print all statistics, and the proof of each failure");
  command->add_option("--history", a->history, "Write the history of the first seed to this file")
      ->type_name("FILE");
  command->add_option("--junit", a->junit, "Write a JUnit report with one test case per guarantee")
      ->type_name("FILE");
  command
      ->add_option("--html", a->html,
                   "Write a campaign report, index.html, to this directory and keep it up to date")
      ->type_name("DIR");
  command
      ->add_option("--prometheus", a->prometheus,
                   "Write Prometheus metrics to this file and keep it up to date")
      ->type_name("FILE");
  group("Scheduling and model checking");
  add_search_options(*command, *a);
}

void add_fuzz(CLI::App& program, Action& action) {
  const auto a = std::make_shared<FuzzArguments>();
  CLI::App* command = program.add_subcommand(
      "fuzz", "Run random concurrent workloads on a backend and check each history");
  command
      ->add_option("backend", a->backend,
                   "The store to test; `causalcheck backends` lists the choices")
      ->required()
      ->type_name("BACKEND");
  add_fuzz_flags(command, a.get());
  command->add_flag("--simulate")
      ->description(
          "Run the servers of a cluster file in virtual time, so that a failure replays "
          "exactly; see docs/reference/virtual-time.md");
  command->footer(
      "  causalcheck fuzz 'exec:node adapter.js'            your own store\n"
      "  causalcheck fuzz cluster:nodes.json --time 10m     your own servers\n"
      "  causalcheck fuzz cluster:nodes.json --simulate     the same in virtual time\n"
      "  causalcheck fuzz memory                            ten seconds, random seeds\n"
      "  causalcheck fuzz sqlite --runs 200 --jobs 2        a real database file\n"
      "  causalcheck fuzz 'fs:/tmp/store?reads=feed' --time 10m --keep-going\n"
      "  causalcheck fuzz memory --seed 8157                repeat one run\n"
      "  causalcheck fuzz memory --every-interleaving --clients 2 --calls 6\n"
      "  causalcheck fuzz fs --faults heavy --time 60s      all faults that it supports\n"
      "  causalcheck fuzz sync:engine.mjs --faults heavy    your own sync engine\n"
      "  causalcheck fuzz memory --faults drop-answer,late-request --runs 1000\n\n"
      "The output includes a command that repeats the same seeds. A failing run also leaves a "
      "directory for `causalcheck replay`. Exit code: 0 holds, 1 breaks, 2 unknown; 130 after "
      "Ctrl-C and 143 after SIGTERM, unless a violation was already found.");
  command->callback([&action, a, command] {
    remove_old_reports(*a);
    if (command->count("--simulate") > 0) {
      action = [a] { return run_in_virtual_time(*a); };
      return;
    }
    if (!is_sync_engine(a->backend)) {
      action = [a] { return run_fuzz(*a); };
      return;
    }
    if (command->count("--events") == 0) a->events = kSyncEventsDefault;
    action = sync_action(
        *command,
        {"--seed",       "--seeds",  "--runs",        "--time",        "--clients", "--events",
         "--faults",     "--env",    "--claim",       "--jobs",        "--shard",   "--resume",
         "--keep-going", "--out",    "--shrink-time", "--shrink-runs", "--corpus",  "--known",
         "--history",    "--junit",  "--html",        "--prometheus",  "--json",    "--verbose",
         "--max-time",   "--strict", "--untested"},
        [a] { return run_fuzz(*a); });
  });
}

}  // namespace causalcheck::cli
