#include "harness/campaign/named_test.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "checker/visible.h"
#include "harness/campaign/corpus.h"
#include "harness/campaign/planner/default_budget.h"
#include "harness/campaign/test_places.h"
#include "harness/report/summary/option_spelling.h"
#include "harness/report/summary/summary_text.h"
#include "harness/report/summary/test_advice.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/run/fresh_name.h"
#include "harness/support/files/out_folder.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

std::string test_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

/// Where new failures are saved. Empty if nowhere.
std::string saved_failures_of(const NamedTest& test, const CampaignOptions& campaign) {
  if (!test.corpus.empty())
    return TestPlaces(test).resolved(test.corpus) + '/' + test_folder_name(test.name);
  return campaign.out.empty() ? "" : campaign.out + "/saved/" + test_folder_name(test.name);
}

std::string keep_line(const NamedTest& test, const CampaignOptions& campaign,
                      const std::string& path) {
  const TestPlaces places(test);
  const auto word = [&](const std::string& place) {
    return shell_word(places.for_shell(place, campaign.language));
  };
  if (!test.corpus.empty()) return "Saved: " + word(path) + '\n';
  return fmt::format("Keep: mkdir -p {0} && cp -r {1} {0}\n", word(places.corpus()),
                     word(std::filesystem::path(path).parent_path()));
}

/// Replays the entries of `folder` until one fails. What the user has kept has to pass. An entry
/// that was saved unasked is passed over, with a note, if it no longer fits the store.
TestOutcome replay_failures_in(const std::string& folder, bool are_kept, const NamedTest& test,
                               const CampaignOptions& campaign) {
  const Attempt<std::vector<std::string>> paths = corpus_files(folder);
  if (!paths) return {.message = paths.error().text + '\n'};
  TestOutcome all{.verdict = Verdict::kHolds};
  const std::filesystem::path kept = TestPlaces(test).kept_folder();
  for (const std::string& path : *paths) {
    std::error_code error;
    if (!are_kept && exists(kept / std::filesystem::path(path).filename(), error)) continue;
    TestOutcome one = replay_for_test(test, campaign, path);
    if (one.fails_again || (are_kept && one.verdict != Verdict::kHolds)) {
      if (!are_kept) one.message += keep_line(test, campaign, path);
      one.message += "Saved failures run first, so no new seed ran. To drop this one, delete it.\n";
      return one;
    }
    all.message += one.message;
    if (are_kept) all.warning += one.warning;
  }
  return all;
}

TestOutcome replay_earlier_failures(const NamedTest& test, const CampaignOptions& campaign) {
  const TestVariables& variables = test.variables;
  TestOutcome all{.verdict = Verdict::kHolds};
  if (variables.seed && !variables.runs && !variables.time) return all;  // one seed is repeated
  record_kept_run(test, campaign.language, all);
  std::vector<std::string> folders{TestPlaces(test).kept_folder()};
  // With a pinned seed, the result must not depend on what this machine has saved.
  if (!variables.seed || !test.corpus.empty()) folders.push_back(saved_failures_of(test, campaign));
  std::set<std::string> done{""};
  for (std::size_t i = 0; i < folders.size(); ++i) {
    if (!done.insert(folders[i]).second) continue;
    TestOutcome some =
        replay_failures_in(folders[i], i == 0 || !test.corpus.empty(), test, campaign);
    if (some.verdict != Verdict::kHolds) return some;
    all.message += some.message;
    all.warning += some.warning;
  }
  return all;
}

/// Saves `found` under the test's name. Returns the line that says where, or why not.
std::string save_for_test(const NamedTest& test, const CampaignOptions& campaign,
                          const CampaignResult& result, const FoundViolation& found) {
  const std::string folder = saved_failures_of(test, campaign);
  if (folder.empty()) return {};
  const auto paths =
      save_to_corpus(folder, campaign, {.found = {found}, .declared = result.declared}, {});
  if (!paths) return "problem: the failure was not saved: " + paths.error().text + '\n';
  return paths->empty() ? "" : keep_line(test, campaign, paths->front());
}

std::string finding_message(const NamedTest& test, const CampaignOptions& campaign,
                            const CampaignResult& result, const FoundViolation& found) {
  std::string text = found.counterexample;
  if (text.empty())
    text = found.shrunk_comes_first() ? found.shrunk_explanation : found.explanation;
  if (found.has_hung) text = with_test_options(campaign.language, text);
  text += note_lines(found.notes);
  if (found.shrunk_comes_first())
    text +=
        "  " + shrunk_sizes(found) + (found.shrink_finished ? "\n" : "; smaller may be possible\n");
  if (found.runs_before > 0) {
    text += fmt::format("  it fails only after {} in the same process\n",
                        counted(found.runs_before, "other run"));
  }
  text += runs_line(result);
  if (!found.to_accept.empty()) {
    text += fmt::format("To accept it, add to {}:\n{}", campaign.known_file, found.to_accept);
  }
  if (!found.folder.empty())
    text += "Report: " + TestPlaces(test).for_shell(found.folder, campaign.language) + '/' +
            kPageFile + '\n';
  if (!found.test_file.empty())
    text += "Test: " + found.shrunk_folder + '/' + found.test_file + '\n';
  const std::vector<WayBack> ways = ways_back(campaign, found);
  const bool has_folder = !ways.empty() && !ways.front().folder.empty();
  return text + (has_folder ? ways.front() : WayBack{campaign_command(test, campaign)}).text();
}

std::string passing_message(const CampaignResult& result) {
  std::string text = checked_text(result.summary);
  if (!result.declared.limit.empty()) {
    text += fmt::format("  {:<20} {}\n", "limit", result.declared.limit);
  }
  for (const KnownFailure& known : result.known) {
    if (known.runs > 0) text += fmt::format("  {:<20} {}\n", known.fingerprint, known.text());
  }
  return text;
}

/// Saves the failures of `result`, and puts it into words.
TestOutcome conclude_test(const NamedTest& test, const CampaignOptions& campaign,
                          const CampaignResult& result) {
  TestOutcome outcome{
      .verdict = result.verdict.verdict, .runs = result.summary.runs, .failure = result.failure};
  std::string& text = outcome.message;
  if (result.failure || result.interrupted) {
    outcome.verdict = result.found.empty() ? Verdict::kUnknown : Verdict::kBreaks;
    text = result.failure ? "no verdict: " + result.failure->text + '\n' : "interrupted\n";
  } else if (outcome.verdict == Verdict::kHolds) {
    text = with_test_options(campaign.language, passing_message(result));
    outcome.warning = gap_warning(campaign, result.summary) + broad_warnings(result.known);
  } else if (result.found.empty()) {
    text = unknown_message(campaign, result);
    if (result.time_needed && test.variables.time) {
      text += "CAUSALCHECK_TIME overrides that option, so raise or unset it.\n";
    }
  }
  const auto& findings = outcome.verdict == Verdict::kUnknown ? result.errors : result.found;
  for (const FoundViolation& found : findings) {
    text += finding_message(test, campaign, result, found);
    text += save_for_test(test, campaign, result, found);
  }
  if (findings.empty()) {
    if (outcome.verdict != Verdict::kHolds) text += runs_line(result);
    if (!result.unknown_folders.empty()) text += "Logs: " + result.unknown_folders.front() + '\n';
    text += "Again: " + campaign_command(test, campaign) + '\n';
  }
  for (const std::string& problem : result.problems) text += "problem: " + problem + '\n';
  return outcome;
}

/// Fails a test that has passed if its runner has failed it in another process.
TestOutcome with_runner_verdict(const NamedTest& test, const CampaignOptions& campaign,
                                TestOutcome outcome) {
  if (!test.runner || outcome.verdict != Verdict::kHolds) return outcome;
  if (const std::optional<std::string> failure = test.runner->failure()) {
    outcome.verdict = Verdict::kBreaks;
    outcome.message = fmt::format(
        "the test breaks: it failed outside the store's calls. The store's process {}\nAgain: {}\n",
        *failure, campaign_command(test, campaign));
  } else if (const std::optional<std::string> how = test.runner->outside_end()) {
    outcome.verdict = Verdict::kUnknown;
    outcome.message = fmt::format(
        "unknown: the teardown of the test was cut off from outside. The store's process "
        "{}\nAgain: {}\n",
        *how, campaign_command(test, campaign));
  }
  return outcome;
}

/// The runner's command with the faults that the environment has chosen.
std::string command_with_faults(const NamedTest& test) {
  const std::string& faults = test.variables.faults;
  return (faults.empty() ? "" : "CAUSALCHECK_FAULTS=" + shell_word(faults) + ' ') + test.command;
}

}  // namespace

Attempt<TestVariables> read_test_variables() {
  TestVariables variables{.faults = test_variable("CAUSALCHECK_FAULTS"),
                          .out = test_variable("CAUSALCHECK_OUT"),
                          .replay = test_variable("CAUSALCHECK_REPLAY"),
                          .debug = test_variable("CAUSALCHECK_DEBUG")};
  if (const std::string text = test_variable("CAUSALCHECK_SEED"); !text.empty()) {
    const Attempt<std::uint64_t> seed = parse_number(text, "CAUSALCHECK_SEED");
    if (!seed) return seed.error();
    variables.seed = *seed;
  }
  if (const std::string text = test_variable("CAUSALCHECK_RUNS"); !text.empty()) {
    const Attempt<std::uint64_t> runs = parse_count(text, "CAUSALCHECK_RUNS");
    if (!runs) return runs.error();
    variables.runs = *runs;
  }
  if (const std::string text = test_variable("CAUSALCHECK_TIME"); text == "default") {
    variables.time = kDefaultTime;
    variables.has_default_budget = true;
  } else if (!text.empty()) {
    const Attempt<std::chrono::nanoseconds> time = parse_duration(text);
    if (!time) return Refusal::because("CAUSALCHECK_TIME: " + time.error().text);
    variables.time = *time;
  }
  if (!variables.debug.empty() && variables.replay.empty()) {
    return Refusal::because(
        "CAUSALCHECK_DEBUG needs CAUSALCHECK_REPLAY: put it before the `Again:` line of a failure");
  }
  return variables;
}

void configure_campaign(const NamedTest& test, CampaignOptions& campaign) {
  const TestVariables& variables = test.variables;
  const TestPlaces places(test);
  if (campaign.out == kDefaultTestOut) campaign.out = places.out();
  if (!test.build.empty() || !test.root.empty()) {
    const std::set<std::string> words(test.build.begin(), test.build.end());
    campaign.plan.environment[kBuildVariable] =
        visible(scrub_secrets(fmt::format("{}", fmt::join(words, " "))));
  }
  if (!variables.out.empty()) campaign.out = variables.out;
  if (variables.seed || variables.runs || variables.time) {
    campaign.runs = variables.time ? variables.runs : variables.runs.value_or(1);
    campaign.time = variables.time;
    campaign.max_time.reset();
    if (variables.has_default_budget) use_default_budget(campaign);
  }
  campaign.plans_evidence = true;
  if (variables.seed || variables.time) campaign.first_seed = variables.seed.value_or(fresh_seed());
  campaign.again.seed = [command = command_with_faults(test)](std::uint64_t seed) {
    return fmt::format("CAUSALCHECK_SEED={} {}", seed, command);
  };
  campaign.again.folder = [places, command = test.command](const std::string& folder) {
    return fmt::format("CAUSALCHECK_REPLAY={} {}", shell_word(places.portable(folder)), command);
  };
}

std::string campaign_command(const NamedTest& test, const CampaignOptions& campaign) {
  if (campaign.subject_kind == SubjectKind::kSearch) return command_with_faults(test);
  std::string command = fmt::format("CAUSALCHECK_SEED={} ", campaign.first_seed);
  if (campaign.runs) command += fmt::format("CAUSALCHECK_RUNS={} ", *campaign.runs);
  if (campaign.time == kDefaultTime && campaign.max_time) {
    command += "CAUSALCHECK_TIME=default ";
  } else if (campaign.time) {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*campaign.time);
    command += fmt::format("CAUSALCHECK_TIME={}ms ", ms.count());
  }
  return command + command_with_faults(test);
}

void show_shrinking(CampaignOptions& campaign, std::function<void(const std::string&)> say) {
  if (!campaign.shrink) return;
  campaign.shrink->progress = [say = std::move(say),
                               said = std::chrono::nanoseconds()](const ShrinkProgress& p) mutable {
    constexpr std::chrono::seconds kInterval{10};
    said = std::min(said, p.elapsed);  // each failure has a clock of its own
    if (p.elapsed - said < kInterval) return;
    said = p.elapsed;
    say(fmt::format("{}, {}, {:.0f} s", shrinking_text(p), counted(p.runs, "run"),
                    seconds_of(p.elapsed)));
  };
}

std::string runs_line(const CampaignResult& result) {
  return "  the test made " + counted(result.summary.runs, "run") + '\n';
}

TestOutcome run_named_test(const NamedTest& test, const CampaignOptions& campaign,
                           const std::function<CampaignResult()>& explore) {
  if (!test.variables.replay.empty()) {
    return with_runner_verdict(
        test, campaign,
        replay_for_test(test, campaign, TestPlaces(test).resolved(test.variables.replay)));
  }
  TestOutcome earlier = replay_earlier_failures(test, campaign);
  if (earlier.verdict != Verdict::kHolds) return earlier;
  TestOutcome outcome = conclude_test(test, campaign, explore());
  outcome.message += earlier.message;
  outcome.warning += earlier.warning;
  // Runs without a verdict are saved in a subfolder, which gives the output folder no .gitignore.
  if (std::error_code error; std::filesystem::exists(campaign.out, error)) {
    const TestPlaces places(test);
    const Attempt<void> ignored =
        make_out_folder(campaign.out == places.out() ? places.top_out() : campaign.out);
    if (!ignored) outcome.message += "problem: " + ignored.error().text + '\n';
  }
  return with_runner_verdict(test, campaign, std::move(outcome));
}

}  // namespace causalcheck
