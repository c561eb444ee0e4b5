#include "harness/testing/backend_test.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>
#include <system_error>

#include "checker/explain.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign.h"
#include "harness/campaign/named_test.h"
#include "harness/campaign/planner/default_budget.h"
#include "harness/campaign/replay/debugging.h"
#include "harness/campaign/replay/replay_pass.h"
#include "harness/campaign/subject.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/file_system_choice.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/summary/broken_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/run/interrupted.h"
#include "harness/run/run_again.h"
#include "harness/search/search_text.h"
#include "harness/search/small_first.h"
#include "harness/shrink/budget.h"
#include "harness/store/simulated.h"
#include "harness/store/takes_turns.h"
#include "harness/support/current_exception.h"
#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/files/own_program.h"
#include "harness/support/text/words.h"
#include "harness/testing/named_backend_test.h"
#include "harness/testing/stop_signals.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/variety.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

/// The file that says which seed is being run, for when this process does not come back.
class RunningFile {
 public:
  RunningFile(const std::string& out, std::string name) : folder_(out) {
    std::ranges::replace(name, '/', '_');  // of a parameterised test
    path_ = (fs::path(out) / (uploadable_name(name) + ".running")).string();
    std::error_code error;
    fs::create_directories(folder_, error);
    if (const Attempt<std::string> left = read_file(path_); left.has_value()) left_behind_ = *left;
    file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  }
  ~RunningFile() {
    if (file_ < 0) return;
    ::close(file_);
    std::error_code ignored;
    fs::remove(path_, ignored);
    fs::remove(folder_, ignored);  // unless something is in it
  }
  RunningFile(const RunningFile&) = delete;
  RunningFile& operator=(const RunningFile&) = delete;

  /// Not synced: it is to outlive the process, not the machine.
  [[nodiscard]] bool write(const std::string& line) {
    if (file_ < 0) return false;
    const ssize_t written = ::pwrite(file_, line.data(), line.size(), 0);
    const bool is_shorter = line.size() < std::exchange(size_, line.size());
    return written == static_cast<ssize_t>(line.size()) &&
           (!is_shorter || ::ftruncate(file_, written) == 0);
  }
  /// What a process that died left there.
  [[nodiscard]] const std::string& left_behind() const { return left_behind_; }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string folder_;
  std::string path_;
  std::string left_behind_{};
  int file_ = -1;
  std::size_t size_ = SIZE_MAX;  // of the file, at most
};

/// A test that lists claims in its options has named them, as `--claim` does.
SettingsOverride with_claims_named(SettingsOverride settings) {
  if (settings.claim_all) return settings;
  for (const Guarantee id : all_guarantees()) {
    const std::optional<Level> level = level_of(id);
    const bool is_named = level ? level == settings.level || level == settings.level_at_least
                                : settings.claims && settings.claims->contains(id);
    if (is_named && !(settings.waived && settings.waived->contains(id))) settings.named.insert(id);
  }
  return settings;
}

CampaignOptions campaign_of(const BackendMaker& make, const BackendTestOptions& options,
                            const BackendTestName& name) {
  CampaignOptions campaign;
  campaign.plan.backend = name.name;
  campaign.plan.clients = options.clients;
  campaign.plan.topics = std::max(options.topics, 1U);
  campaign.plan.events = options.events;
  campaign.plan.pipeline = options.pipeline;
  campaign.make_backend = [make] { return with_standard_exceptions(make); };
  campaign.first_seed = options.seed;
  if (options.runs > 0) campaign.runs = options.runs;
  campaign.time = options.time;
  campaign.settings = with_claims_named(options.settings);
  campaign.limits = options.limits;
  campaign.out = options.out;
  campaign.served = name.served;
  campaign.stop = &process_is_interrupted;
  if (options.shrink_time.count() > 0) {
    campaign.shrink = ShrinkOptions{};
    campaign.shrink->time = options.shrink_time;
    if (options.shrink_time == kDefaultShrinkTime) follow_gains(*campaign.shrink);
  }
  return campaign;
}

/// In what the plans on `backend` vary.
Attempt<std::optional<Variety>> variety_of(const BackendTestOptions& options, Backend& backend) {
  const bool is_store = dynamic_cast<const KeyValueBackend*>(&backend) != nullptr ||
                        powers_of(backend).folder != nullptr || powers_of(backend).api != nullptr;
  if (options.vary.empty() && (!is_store || options.every_interleaving)) {
    return std::optional<Variety>();
  }
  if (options.every_interleaving)
    return Refusal::because("every_interleaving has no plans to vary");
  Attempt<Variety> variety =
      parse_variety(options.vary.empty() ? "keys,sizes,values,bursts" : options.vary);
  if (!variety) return variety.error();
  if (options.topics != 0) variety->keys = false;
  // KeyValueBackend declares an order across keys, and the store itself has not.
  variety->keys_apart = is_store;
  return std::optional(*variety);
}

BackendTestResult no_verdict(std::string text) {
  BackendTestResult result;
  result.failures.push_back(std::move(text));
  return result;
}

/// One failure for a violation, however many guarantees it breaks.
std::string violation_failure(const CampaignOptions& campaign, const CampaignResult& result,
                              Guarantee first) {
  const BrokenGuarantee main = broken_text(campaign, result, first);
  std::string text = main.explanation;
  std::set<std::string> told{main.sentence};
  for (const Guarantee id : all_guarantees()) {
    if (id == first || !result.summary[id].claimed || result.summary[id].runs_broken == 0) continue;
    const std::string sentence = broken_text(campaign, result, id).sentence;
    text += fmt::format("{} breaks, too{}\n", to_string(id),
                        told.insert(sentence).second ? ": " + sentence : ", for the same reason");
  }
  return text;
}

/// The runs of one replay.
struct ReplayTries {
  RunResult last{};
  std::uint64_t count = 0;
  bool repeats = true;    // the store gave the same history each time
  std::string problem{};  // as ReplayPass::problem
};

/// Runs `plan` until it breaks: once, or many times if `recorded` broke.
ReplayTries try_replay(Runner& runner, const Plan& plan, const History* recorded, bool broke_then) {
  constexpr std::uint64_t kTriesMax = 200;
  constexpr std::chrono::seconds kTimeMax{10};
  const auto until = std::chrono::steady_clock::now() + kTimeMax;
  const std::uint64_t least = recorded == nullptr && plan.script.empty()
                                  ? 1
                                  : std::max(times_again(runner, plan), broke_then ? 2U : 1U);
  ReplayTries tries;
  tries.repeats = runner.declared().execution == Execution::kDeterministic;
  History first;
  ReplayPass pass(recorded);
  while (tries.count < least ||
         (broke_then && tries.count < kTriesMax && std::chrono::steady_clock::now() < until)) {
    tries.last = run_again(runner, plan, recorded);
    if (tries.last.failure) break;
    pass.add(tries.last, runner.history());
    if (tries.count++ == 0) first = runner.history();
    tries.repeats = tries.repeats && runner.history() == first;
    if (tries.last.report.verdict == Verdict::kBreaks) break;
  }
  tries.problem = pass.problem();
  return tries;
}

/// `make`, or what makes its store with threads in the mode that `variables` name.
BackendMaker maker_for(const Environment& variables, const BackendMaker& make) {
  const auto mode = variables.find(kThreadsVariable);
  if (mode == variables.end() || mode->second == kPlainThreads) return make;
  const Result<std::unique_ptr<Backend>> plain = make();
  const BackendMaker in_turns = plain ? maker_with_threads(**plain, mode->second) : nullptr;
  return in_turns ? in_turns : make;
}

/// Makes the run again that lies in the artifact at `folder`.
BackendTestResult replay(const std::string& folder, const BackendMaker& make,
                         const BackendTestOptions& options, const BackendTestName& name,
                         const std::function<void(const std::string&)>& say, bool doubts_a_pass) {
  const Attempt<LoadedPlan> plan = read_plan((fs::path(folder) / "plan.json").string());
  if (!plan) return no_verdict("CAUSALCHECK_REPLAY: " + plan.error().text);
  if (plan->plan.backend != name.name) {
    return no_verdict(
        fmt::format("CAUSALCHECK_REPLAY: {} holds a run of {}, not of {}; choose the "
                    "test with --gtest_filter",
                    folder, plan->plan.backend, name.name));
  }
  Result<std::unique_ptr<Backend>> backend =
      with_standard_exceptions([&] { return maker_for(plan->plan.environment, make)(); });
  if (!backend) return no_verdict("the backend could not be made: " + backend.error().text);
  RunnerOptions runner_options;
  runner_options.settings = options.settings;
  runner_options.instance = "replay";
  runner_options.asked = adapter_is_debugged
                             ? without_timeouts(options.limits, (*backend)->declare().execution)
                             : options.limits;
  Runner runner(*std::move(backend), runner_options);
  const std::string path = (fs::path(folder) / "history.jsonl").string();
  const Attempt<std::string> before = read_file(path);
  const Attempt<HistoryFile> history = read_history(path);
  if (!before || !history) {
    say((before ? history.error().text : before.error().text) +
        "; there is nothing to compare with");
  }
  const bool broke_then = history && check(history->history).verdict == Verdict::kBreaks;
  const ReplayTries tries =
      try_replay(runner, plan->plan, history ? &history->history : nullptr, broke_then);
  const RunResult& run = tries.last;
  if (run.failure) return no_verdict(run.failure->text);
  BackendTestResult result;
  result.runs = tries.count;
  if (before && *before == to_jsonl(runner.history_file(plan->plan))) {
    say("replay: identical history, byte for byte");
  } else if (before) {
    say(fmt::format("replay: another history than the recorded one; {} tries", result.runs));
  }
  if (run.report.verdict == Verdict::kBreaks) {
    result.failures.push_back(explain_violations(run.report, runner.history()));
  } else if (run.report.cut_off || run.report.contaminated) {
    result.failures.push_back("unknown, " + run.report.why);
  } else if (!tries.problem.empty()) {
    result.failures.push_back("unknown, " + tries.problem);
  } else if (broke_then && doubts_a_pass && (!tries.repeats || read_replays(folder).has_value())) {
    result.failures.push_back(
        fmt::format("unknown, not reproduced in {} tries. That proves nothing, because this store "
                    "does not repeat its runs. To check a fix, run the test with many seeds:\n"
                    "Again: CAUSALCHECK_TIME=60s {}",
                    tries.count, name.command));
  } else if (broke_then) {
    say(fmt::format(
        "replay: not reproduced; all {} tries gave one history, in which nothing breaks. That "
        "shows a fix only if the store has no threads, clocks or randomness of its own",
        tries.count));
  }
  return result;
}

CampaignResult search_for_test(const CampaignOptions& campaign, SearchScope scope,
                               const std::function<void(const std::string&)>& say) {
  scope.resumes = false;
  Attempt<SearchResult> searched = search_every_interleaving(campaign, scope);
  if (!searched) return {.failure = RunFailure{RunFailure::Kind::kBackend, searched.error().text}};
  if (!searched->campaign.failure) say(search_to_text(searched->tally, searched->campaign));
  return std::move(searched->campaign);
}

/// Fits `campaign` to the powers of its backend. If there is none, the campaign says why.
Attempt<void> fit_to_backend(const BackendTestOptions& options, const TestVariables& variables,
                             CampaignOptions& campaign) {
  Result<std::unique_ptr<Backend>> first = campaign.make_backend();
  if (const char* mode = std::getenv(kThreadsVariable); mode != nullptr && *mode != '\0') {
    campaign.plan.environment[kThreadsVariable] = mode;
  } else if (first && options.every_interleaving) {
    if (const BackendMaker in_turns = maker_with_threads(**first, kThreadsInSearch)) {
      campaign.plan.environment[kThreadsVariable] = kThreadsInSearch;
      campaign.make_backend = in_turns;
      first = in_turns();
    }
  }
  if (!first) {
    campaign.make_backend = [error = first.error()] {
      return Result<std::unique_ptr<Backend>>(error);
    };
    return validate(campaign);
  }
  const std::string& words = variables.faults.empty() ? options.faults : variables.faults;
  Attempt<std::vector<std::string>> faults =
      choose_faults(options.every_interleaving && words == "default" ? "none" : words, **first);
  if (!faults) return faults.error();
  campaign.plan.faults = *std::move(faults);
  if (names_all_faults(words, powers_of(**first)))
    campaign.forbidden_faults = forbidden_faults(powers_of(**first));
  campaign.small_programs = is_simulated_table(powers_of(**first));
  const bool is_in_turns = campaign.plan.environment.contains(kThreadsVariable) &&
                           powers_of(**first).simulation != nullptr;
  if (options.execution && options.execution != (*first)->declare().execution && !is_in_turns) {
    return Refusal::because("execution: this backend declares another one itself");
  }
  // CAUSALCHECK_FAULTS may have replaced the fault that the model belongs to.
  if (options.file_system != FileSystem::kJournal && words == options.faults) {
    const auto model =
        choose_file_system(to_string(options.file_system), campaign.plan.faults, **first);
    if (!model) return Refusal::because("file_system: " + model.error().text);
  }
  campaign.plan.file_system = options.file_system;
  const Attempt<std::optional<Variety>> variety = variety_of(options, **first);
  if (!variety) return Refusal::because("vary: " + variety.error().text);
  campaign.plan.variety = *variety;
  campaign.make_backend = first_then(*std::move(first), campaign.make_backend);
  return validate(campaign);
}

/// Runs the seeds or the search, and keeps the current seed on disk in case this process dies.
CampaignResult explore_for_test(CampaignOptions campaign, const BackendTestOptions& options,
                                bool begins_small,
                                const std::function<void(const std::string&)>& say) {
  show_shrinking(campaign, say);
  RunningFile running(campaign.out, campaign.plan.backend);
  if (!running.left_behind().empty()) {
    say("The last process of this test died in: " + running.left_behind());
  }
  bool noted = true;
  std::mutex mutex;
  campaign.before_run = [&, also = campaign.before_run](std::uint64_t seed) {
    if (also) also(seed);
    const std::lock_guard lock(mutex);
    noted = running.write(campaign.again.seed(seed) + '\n') && noted;
  };
  CampaignResult found = options.every_interleaving
                             ? search_for_test(campaign, *options.every_interleaving, say)
                         : begins_small ? run_small_first(campaign, true).campaign
                                        : run_campaign(campaign);
  if (!noted) found.problems.push_back("could not write to " + running.path());
  return found;
}

}  // namespace

NamedBackendResult test_named_backend(const NamedBackendTest& test, const Explore& explore,
                                      const std::function<void(const std::string&)>& say) {
  const NamedTest& named = test.named;
  const BackendTestOptions& options = test.options;
  CampaignOptions campaign = campaign_of(test.make, options, {named.name, named.command});
  campaign.plan.environment = test.environment;
  campaign.tries_again = !options.every_interleaving;
  campaign.keeps_unknown_runs = true;
  campaign.language = "cpp";
  campaign.jobs = test.jobs;
  campaign.before_run = test.before_run;
  if (!test.known_file.empty()) {
    Attempt<std::vector<KnownFailure>> known = read_known_failures(test.known_file);
    if (!known) return {{.message = ".known: " + known.error().text}};
    campaign.known = *std::move(known);
    campaign.known_file = test.known_file;
  }
  if (options.every_interleaving) campaign.subject_kind = SubjectKind::kSearch;
  if (!campaign.runs && !campaign.time && !options.every_interleaving) use_default_budget(campaign);
  configure_campaign(named, campaign);
  // The seed of a property stands for all its cases, and not for one run.
  if (explore && !named.variables.runs && !named.variables.time) {
    campaign.runs = options.runs == 0 ? std::nullopt : std::optional(options.runs);
    campaign.time = options.time;
  }
  campaign.first_seed = test.first_seed.value_or(campaign.first_seed);
  if (named.variables.replay.empty() && !explore) {
    const Attempt<void> fitted = fit_to_backend(options, named.variables, campaign);
    if (!fitted) return {{.message = fitted.error().text}};
  }
  if (named.runner && named.runner->skip()) return {};
  const bool begins_small = test.environment.contains(kThreadsVariable) && !campaign.runs;
  bool has_met_known = false;
  TestOutcome outcome = run_named_test(named, campaign, [&] {
    CampaignResult result =
        explore ? explore(campaign) : explore_for_test(campaign, options, begins_small, say);
    has_met_known = std::ranges::any_of(result.known, [](const auto& one) { return one.runs > 0; });
    return result;
  });
  return {std::move(outcome), campaign_command(named, campaign), has_met_known};
}

BackendTestResult test_backend(const BackendMaker& make, const BackendTestOptions& options,
                               const BackendTestName& name,
                               const std::function<void(const std::string&)>& say) {
  const Attempt<TestVariables> variables = read_test_variables();
  if (!variables) return no_verdict(variables.error().text);
  if (!variables->replay.empty()) {
    if (!variables->debug.empty() || has_tracer()) adapter_is_debugged = true;
    return replay(variables->replay, make, options, name, say, true);
  }
  const StopSignals signals;
  const NamedTest test{name.name, name.command, *variables};
  CampaignOptions campaign = campaign_of(make, options, name);
  configure_campaign(test, campaign);
  // These commands work in any directory, and only CAUSALCHECK_TIME replaces the test's own time.
  campaign.again.folder = [relative = campaign.again.folder](const std::string& folder) {
    std::error_code error;
    const fs::path absolute = fs::absolute(folder, error);
    return relative(error ? folder : absolute.string());
  };
  if (!campaign.time) campaign.time = options.time;
  if (const auto fitted = fit_to_backend(options, *variables, campaign); !fitted) {
    return no_verdict(fitted.error().text);
  }

  BackendTestResult result{.command = campaign_command(test, campaign)};
  if (options.every_interleaving) {
    result.command = name.command;
    campaign.again.seed = [name](std::uint64_t) { return name.command; };
  }
  say("Again: " + result.command);
  const CampaignResult found = explore_for_test(campaign, options, false, say);
  result.runs = found.summary.runs;
  for (const std::string& problem : found.problems) say("problem: " + problem);
  if (found.failure) {
    result.failures.push_back(fmt::format("no verdict: {}\nAgain: {}", found.failure->text,
                                          campaign.again.seed(found.failed_seed)));
    return result;
  }
  if (!found.found.empty()) {
    result.failures.push_back(violation_failure(campaign, found, found.found.front().guarantee) +
                              runs_line(found));
  }
  if (found.verdict.verdict == Verdict::kHolds) {
    std::string checked = checked_text(found.summary);
    if (!found.declared.limit.empty()) {
      checked += fmt::format("  {:<20} {}\n", "limit", found.declared.limit);
    }
    checked.pop_back();
    say(checked);
  }
  if (result.failures.empty() && found.verdict.verdict != Verdict::kHolds) {
    result.failures.push_back(
        fmt::format("unknown, {}: {} runs were inconclusive\n"
                    "Again: {}",
                    found.verdict.why, result.runs, result.command));
  }
  return result;
}

BackendTestResult replay_saved_run(const std::string& folder, const BackendMaker& make,
                                   const BackendTestOptions& options, const BackendTestName& name) {
  return replay(
      folder, make, options, name, [](const std::string&) {}, false);
}

std::string program_word() {
  const fs::path program = own_program();
  return program.empty() ? "the-test-program" : shell_word(program.string());
}

}  // namespace causalcheck
