#include "adapters/folder/hosted_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "adapters/folder/gtest.h"
#include "adapters/folder/gtest_hooks.h"
#include "adapters/folder/source_lines.h"
#include "adapters/folder/thread_library.h"
#include "harness/campaign/machine_load.h"
#include "harness/run/fresh_name.h"
#include "harness/store/table/api_backend.h"
#include "harness/store/table/call_stack.h"
#include "harness/store/table/user_code.h"
#include "harness/store/takes_turns.h"
#include "harness/support/secrets.h"
#include "harness/testing/test_program.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

Attempt<void> validate_store_options(const StoreOptions& options) {
  if (options.runs == 0U) return Refusal::because(".runs has to be 1 or more");
  if (options.every_interleaving && !options.simulate) {
    return Refusal::because(".every_interleaving needs .simulate = true");
  }
  if (options.s3 && (options.folder || options.simulate || options.clock == true))
    return Refusal::because(".s3 cannot be combined with .folder, .simulate or .clock");
  if (!options.simulate) return {};
  if (!options.folder && !options.disposable && !is_disposable_by_flag()) {
    return Refusal::because(
        ".simulate needs .folder or .disposable, since each run ends by killing the store");
  }
  return {};
}

Attempt<void> fits_options(const ApiTable& table, const StoreOptions& options) {
  if (table.nodes && (options.folder || options.simulate || options.clock == true)) {
    return Refusal::because(
        "nodes cannot be combined with .folder, .simulate or .clock: the network has its own "
        "crashes and virtual time");
  }
  for (const std::string& fault :
       options.folder || table.nodes ? std::vector<std::string>() : names_of(kFaultsOfFolder)) {
    if (!options.faults.words.contains(fault)) continue;
    return Refusal::because(
        "the fault " + fault +
        " needs .folder = true, and a store that keeps its data in env.folder()");
  }
  return {};
}

/// The value of kThreadsVariable. The user's own takes precedence over the options.
std::string threads_for(const StoreOptions& options) {
  const char* const given = std::getenv(kThreadsVariable);
  if (given != nullptr && *given != '\0' && (options.folder || options.simulate)) return given;
  if (options.every_interleaving) return kThreadsInSearch;
  return options.simulate ? kThreadsInTurns : kPlainThreads;
}

BackendTestOptions backend_options_of(const StoreOptions& options) {
  BackendTestOptions made{
      .clients = options.clients,
      .events = options.events,
      .seed = options.every_interleaving ? 1 : options.seed.value_or(fresh_seed()),
      .runs = options.runs.value_or(0),
      .time = options.time,
      .faults = options.faults.words,
      .out = options.out,
      .shrink_time = options.shrink_time,
      .every_interleaving = options.every_interleaving,
      .limits = options.limits,
      .file_system = options.file_system};
  // As on the command line, the length of runs varies unless it is given. Long lives need that.
  if (!options.every_interleaving && options.events == StoreOptions().events) {
    constexpr std::uint32_t kEventsOverS3 = 24;  // as `fuzz` has for a simulation
    if (options.s3) made.events = kEventsOverS3;
    made.vary = "keys,sizes,values,bursts,events";
  }
  made.limits.strict = made.limits.strict || options.strict;
  made.limits.untested.insert(made.limits.untested.end(), options.untested.begin(),
                              options.untested.end());
  made.settings.named = options.claims;
  for (const Guarantee id : all_guarantees()) {
    if (!options.claims.contains(id)) continue;
    made.settings.level_at_least = std::max(made.settings.level_at_least, level_of(id));
  }
  return made;
}

/// All of the running test but its store.
Attempt<NamedBackendTest> test_with(const StoreOptions& options, const TableProcess& process,
                                    const char* file) {
  if (const Attempt<void> valid = validate_store_options(options); !valid) return valid.error();
  const Attempt<TestVariables> variables = read_test_variables();
  if (!variables) return variables.error();
  const std::string name = testing_detail::current_test().name;
  const std::string start = testing_detail::start_directory();
  NamedBackendTest test{.named = {.name = name,
                                  .command = movable_test_command(name, start),
                                  .variables = *variables,
                                  .corpus = options.corpus,
                                  .root = root_of_test_program(start, file),
                                  .build = build_of_program(start),
                                  .runner = process.runner},
                        .options = backend_options_of(options),
                        .known_file = options.known,
                        .jobs = options.jobs == kAutoJobs ? automatic_jobs() : options.jobs};
  // The test may have changed to a directory that it is going to remove.
  if (std::error_code ignored;
      options.out == StoreOptions().out && !std::filesystem::equivalent(start, ".", ignored)) {
    test.options.out = test.named.root + '/' + options.out;
  }
  // The new seed of a timed test is drawn here, so that a spare process has the same.
  if (variables->time && !variables->seed && !options.every_interleaving)
    test.first_seed = fresh_seed();
  if (process.threads == kPlainThreads) return test;
  if (thread_library() == nullptr) {
    return Refusal::because(
        ".simulate needs a program that links causalcheck::threads. Under a thread or memory "
        "sanitizer, set CAUSALCHECK_THREADS=plain");
  }
  test.environment[kThreadsVariable] = process.threads;
  return test;
}

BackendMaker maker_in_this_process(const MakeApiTable& make, const TableProcess& process) {
  return [make, process]() -> Result<std::unique_ptr<Backend>> {
    try {
      return api_backend_here(make, {.claims = process.claims, .lag_max = process.lag_max});
    } catch (const TestSkipped& skip) {
      process.runner->add_skip(skip.what());
      return Error(ErrorCode::kUnavailable, skip.what());
    } catch (...) {
      return Error(ErrorCode::kUnavailable, scrub_secrets(describe_setup_exception()));
    }
  };
}

std::string without_last_newlines(const std::string& text) {
  return text.substr(0, text.find_last_not_of('\n') + 1);
}

}  // namespace

HostedStore::HostedStore(const MakeApiTable& make, const StoreOptions& options, const char* file,
                         int line)
    : file_(file), line_(line) {
  frames_have_addresses = true;
  const MakeApiTable declared = [make, options](ApiEnvironment& env) {
    ApiTable table = make(env);
    if (const Attempt<void> fits = fits_options(table, options); !fits)
      throw AdapterMisuse(fits.error().text);
    table.disposable = table.disposable || options.disposable;
    if (options.clock || options.s3) table.clock = options.clock.value_or(false);
    return table;
  };
  const TableProcess process{.is_in_folder = options.folder,
                             .detects_corruption = options.detects_corruption,
                             .claims = options.claims,
                             .threads = threads_for(options),
                             .lag_max = std::chrono::milliseconds(options.lag_ms),
                             .number = next_store_number(),
                             .runner = std::make_shared<RunnerReport>(),
                             .is_over_s3 = options.s3};
  if (is_store_child()) {
    reach_store_in_child(declared, process);
    return;
  }
  test_ = test_with(options, process, file);
  if (!test_) return;
  if (!options.folder && !options.s3 && process.threads == kPlainThreads) {
    const std::optional<SpareProcess::Crash>& crash = spare_.emplace().crash();
    if (!crash) {
      test_->make = maker_in_this_process(declared, process);
      test_->before_run = &SpareProcess::note_seed;
      return;
    }
    testing_detail::say(
        fmt::format("The store {}. The test runs it again in a child process.", crash->what));
    // Each of the other jobs may have begun a later seed.
    if (crash->seed)
      test_->first_seed = *crash->seed - std::min<std::uint64_t>(*crash->seed, test_->jobs - 1);
  }
  test_->make = table_process_maker(declared, process, testing_detail::child_command());
}

void HostedStore::expect_holds(const Explore& explore) {
  if (!test_) return fail_with(test_.error().text);
  const NamedBackendResult result = [&] {
    const AssertionRelay relay;
    return test_named_backend(*test_, explore, &testing_detail::say);
  }();
  const TestOutcome& outcome = result.outcome;
  // A crash before the first seed is that of a saved failure, whose replay has had its own verdict.
  is_crash_known_ =
      result.has_met_known || (!explore && !test_->known_file.empty() && !test_->first_seed);
  const std::string other = take_other_failure();
  if (!test_->named.runner->skip() || outcome.verdict == Verdict::kBreaks) {
    if (outcome.verdict == Verdict::kBreaks ||
        (outcome.verdict != Verdict::kHolds && other.empty())) {
      fail_with(outcome.message);
    } else if (!other.empty()) {
      fail_with(
          other + '\n' +
          (outcome.verdict == Verdict::kHolds ? "Again: " + result.command : outcome.message));
    } else {
      testing_detail::say(without_last_newlines(outcome.message));
    }
  }
  testing_detail::report({.runs = outcome.runs, .command = result.command}, {}, file_, line_);
  if (outcome.warning.empty()) return;
  print_to_stderr(fmt::format("{}:{}: warning: {}", file_, line_, outcome.warning));
  ::testing::Test::RecordProperty("causalcheck_warning", outcome.warning);
  if (in_github_actions()) {
    fmt::print("{}", annotation(AnnotationLevel::kWarning, test_->named.name, outcome.warning,
                                {file_, line_}));
  }
}

void HostedStore::report_rest() {
  if (!test_) return;
  const std::string other = take_other_failure();
  if (!has_failed_ && !other.empty()) fail_with(other);
  if (spare_ && spare_->crash() && spare_->crash()->has_lost_threads) continue_in_new_process();
  if (const auto reason = test_->named.runner->skip(); reason && !has_failed_)
    GTEST_SKIP() << without_ci_commands(*reason);
}

std::string HostedStore::take_other_failure() {
  const AssertionLog log = take_assertion_log();
  RunnerReport& runner = *test_->named.runner;
  if (log.skip) runner.add_skip(*log.skip);
  // An assertion that a run has reported may be a known failure.
  if (const auto& failed = test_->known_file.empty() ? log.failed : log.unreported) {
    return "the test breaks: an assertion failed: " + scrub_secrets(*failed);
  }
  if (spare_ && spare_->crash() && !is_crash_known_) {
    return fmt::format("the store {} in the test's own process", spare_->crash()->what);
  }
  const std::optional<std::string> failure = runner.failure();
  return failure ? "the test breaks: the store's process " + *failure : "";
}

void HostedStore::fail_with(const std::string& text) {
  has_failed_ = true;
  testing_detail::report({{with_source_lines(without_last_newlines(text))}},
                         testing_detail::current_test(), file_, line_);
}

}  // namespace causalcheck
