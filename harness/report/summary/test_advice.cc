#include "harness/report/summary/test_advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/unknown_reason.h"
#include "harness/report/summary/option_spelling.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

/// Up to `most` lines of `text`, each with its line end. The saved run has the rest.
std::string opening_lines(const std::string& text, std::size_t most) {
  std::size_t end = text.find('\n');
  while (end != std::string::npos && --most > 0) end = text.find('\n', end + 1);
  const std::string lines = text.substr(0, end);
  return lines.substr(0, lines.find_last_not_of(":\n ") + 1) + '\n';
}

std::string gap_lines(const CampaignOptions& campaign, const CampaignSummary& summary) {
  std::string text;
  for (const Untested& line : undeclared_gaps(summary)) text += "  " + opening_lines(line.text, 1);
  if (text.empty()) return {};
  const std::vector<std::string> ids = gaps_to_declare(summary);
  if (campaign.language.empty()) {
    return text + fmt::format("To accept that, add to the contract:\n  untested: [\"{}\"]\n",
                              fmt::join(ids, R"(", ")"));
  }
  return with_test_options(campaign.language, text) +
         fmt::format("To accept that, set this option of the test:\n  {}\n",
                     spell_option(campaign.language, "untested", ids));
}

std::string seconds_option(const CampaignOptions& campaign, std::string_view flag,
                           std::chrono::nanoseconds time) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(time).count();
  return spell_option(campaign.language, flag, {fmt::format("{}s", seconds)});
}

std::string advice_on_budget(const CampaignOptions& campaign, const CampaignResult& result) {
  constexpr std::uint64_t kAdvisedRunsMin = 100;
  if (campaign.runs) {
    const std::uint64_t runs = std::max(kAdvisedRunsMin, 5 * *campaign.runs);
    return spell_option(campaign.language, "runs", {std::to_string(runs)});
  }
  return seconds_option(campaign, "time", 5 * result.elapsed);
}

std::string advice_on_unchecked_runs(const CampaignOptions& campaign,
                                     const CampaignResult& result) {
  if (result.overdue || std::ranges::any_of(result.errors, &FoundViolation::has_hung)) {
    const Time timeout = campaign.limits.call_timeout.value_or(RunInfo{}.call_timeout);
    return fmt::format("If the store is only slow, set {}.",
                       seconds_option(campaign, "call-timeout", 6 * timeout));
  }
  if (result.errors.empty()) return "More runs will not help. The logs have the details.";
  return fmt::format(
      "Fix the cause of the error, or retry the call in the table. If the call certainly had no "
      "effect, report {}.",
      campaign.language == "go"    ? "ErrRejected"
      : campaign.language == "cpp" ? "ApiRejected"
                                   : "Rejected");
}

std::string advice_on_cause(UnknownReason::Cause cause, const CampaignOptions& campaign,
                            const CampaignResult& result) {
  using enum UnknownReason::Cause;
  const std::string& language = campaign.language;
  switch (cause) {
    case kUncheckedRuns:
      return advice_on_unchecked_runs(campaign, result);
    case kErrors:
      if (!why_never_worked(result.summary).empty())
        return "Fix that method, or remove it from the table.";
      return fmt::format("Fix that method, or retry it in the table. To allow more errors, {}.",
                         language == "cpp" ? "set limits.max_error_ppm"
                                           : "add --max-error-rate=5% to the option flags");
    case kFaults:
      return fmt::format("List only the other faults in {}, or set {}.",
                         spell_option(language, "faults"), advice_on_budget(campaign, result));
    case kOneClient:
      return fmt::format("Set {}.", spell_option(language, "clients", {"3"}));
    case kClaims:
      return fmt::format("Add the verbs that it needs, or remove it from {} or the contract.",
                         spell_option(language, "claim"));
    case kNoRaces:
      return fmt::format("Let the store's calls wait at a gate or lock, or remove {}.",
                         spell_option(language, "simulate"));
    default:
      return fmt::format("Set {}.", advice_on_budget(campaign, result));
  }
}

std::string out_of_time_message(const CampaignOptions& campaign, const CampaignResult& result) {
  const std::chrono::nanoseconds more = result.time_needed.value_or(std::chrono::seconds(1));
  return fmt::format(
      "unknown, the time ended after {}, before everything was tested\n"
      "  not tested: {}\n"
      "It needs about {:.0f} s more. Set {}{}.\n",
      counted(result.summary.runs, "run"), listed(untested_for_lack_of_time(result.summary)),
      seconds_of(more), seconds_option(campaign, "time", result.elapsed + more),
      campaign.max_time ? "" : ", or set no time, so that the test runs on as needed");
}

}  // namespace

std::string unknown_message(const CampaignOptions& campaign, const CampaignResult& result) {
  using enum UnknownReason::Cause;
  constexpr std::size_t kReasonLinesMax = 3;
  std::optional<UnknownReason> reason = unknown_reason(result.summary);
  if (result.overdue) reason = UnknownReason{kUncheckedRuns, result.verdict.why};
  if (result.time_needed) {
    // More time may not be all that a claim needs.
    const bool has_claims = reason && reason->cause == kClaims;
    return out_of_time_message(campaign, result) +
           (has_claims ? "  " + with_test_options(campaign.language, reason->why) + '\n' : "");
  }
  // A search has reasons of its own.
  if (!reason || reason->why != result.verdict.why) {
    return "unknown, " + with_test_options(campaign.language, result.verdict.why) + '\n';
  }
  if (reason->cause == kGaps) {
    return "unknown, the test is strict, and this was not tested:\n" +
           gap_lines(campaign, result.summary);
  }
  // The counterexample of an error follows, and has its whole text.
  const std::string what = opening_lines(reason->why, result.errors.empty() ? kReasonLinesMax : 1);
  return "unknown, " + with_test_options(campaign.language, what) +
         advice_on_cause(reason->cause, campaign, result) + '\n';
}

std::string gap_warning(const CampaignOptions& campaign, const CampaignSummary& summary) {
  const std::string lines = gap_lines(campaign, summary);
  return lines.empty() ? "" : "the test passes, but this was not tested:\n" + lines;
}

}  // namespace causalcheck
