#pragma once

// What a test does in every runner and language. It draws new seeds, obeys the same environment
// variables, saves a failure under its name and runs that first next time. `causalcheck test` and
// the GoogleTest macros both call this; docs/reference/tests.md describes it for users.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/campaign/runner_report.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// CAUSALCHECK_SEED and its siblings. They override the options of a test.
struct TestVariables {
  std::optional<std::uint64_t> seed{};
  std::optional<std::uint64_t> runs{};
  std::optional<std::chrono::nanoseconds> time{};
  std::string faults{};  // the caller applies these, since that takes a backend
  std::string out{};
  std::string replay{};
  std::string debug{};              // "1", or the command of a debugger
  bool has_default_budget = false;  // CAUSALCHECK_TIME=default
};

/// Errors: a value that does not parse, with the variable's name.
[[nodiscard]] Attempt<TestVariables> read_test_variables();

struct NamedTest {
  std::string name{};
  std::string command{};  // the runner's, for this test alone
  TestVariables variables{};
  std::string corpus{};  // where failures are saved; empty: in the output folder
  /// The directory of the test's package, which has its kept failures. Empty: the current one.
  std::string root{};
  /// The flags, features and sanitizers that select the code under test.
  std::vector<std::string> build{};
  std::shared_ptr<RunnerReport> runner{};  // null if no other process runs the test
};

/// Applies the variables to the budget and output folder of `campaign`, and makes its `Again:`
/// lines commands of the runner.
void configure_campaign(const NamedTest& test, CampaignOptions& campaign);

/// The runner's command that repeats all seeds of `campaign`.
[[nodiscard]] std::string campaign_command(const NamedTest& test, const CampaignOptions& campaign);

/// Makes `campaign` `say` how far a long shrinking has come, in a line from time to time.
void show_shrinking(CampaignOptions& campaign, std::function<void(const std::string&)> say);

/// The line of a test that has not passed which says how many runs it made.
[[nodiscard]] std::string runs_line(const CampaignResult& result);

struct TestOutcome {
  Verdict verdict = Verdict::kUnknown;
  std::string message{};  // the assertion's, or after a pass what was checked
  std::uint64_t runs = 0;
  std::optional<RunFailure> failure{};  // why a run could not be made
  bool repeats = true;                  // of a replay: all tries gave one history
  bool fails_again = false;  // of a replay: with a violation, or an error that no fault explains
  std::string warning{};     // lines that the runner shows although the test passes
};

/// Runs the artifact or corpus entry at `path` on the store of `campaign`, against the claims that
/// it makes today. Nothing that the file names is started.
[[nodiscard]] TestOutcome replay_for_test(const NamedTest& test, const CampaignOptions& campaign,
                                          const std::string& path);

/// With CAUSALCHECK_REPLAY only that replay. Otherwise the saved failures, and if they pass
/// `explore`, which runs the campaign. `campaign.make_backend` is called several times.
[[nodiscard]] TestOutcome run_named_test(const NamedTest& test, const CampaignOptions& campaign,
                                         const std::function<CampaignResult()>& explore);

}  // namespace causalcheck
