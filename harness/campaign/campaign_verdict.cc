// The gate before `holds`: judge_campaign of campaign_summary.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "harness/campaign/campaign_summary.h"
#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/unknown_reason.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/run/coverage.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

// A type of call that never succeeded was tried often enough after so many calls, or errors.
constexpr std::uint64_t kCallsToNeverSucceed = 20;
constexpr std::uint64_t kErrorsToNeverSucceed = 3;
// Fewer errors are one passing incident, whatever their share of a short campaign.
constexpr std::uint64_t kErrorsToHaveARate = 5;
constexpr std::uint64_t kErrorsToPersist = 10;
constexpr std::uint64_t kOutagesToPersist = 3;
constexpr double kMillion = 1e6;

/// Whether so many errors in a row are no chance even at the highest share that is allowed.
bool is_persistent(std::uint64_t errors, double share) {
  constexpr double kNegligible = 1e-9;
  return errors >= kErrorsToPersist && std::pow(share, static_cast<double>(errors)) < kNegligible;
}

/// What the adapter may have to do about the unexplained errors of one type.
std::string_view advice_on_errors(CallType type, const CallOutcomes& c) {
  if (type != CallType::kRead) {
    return 2 * c.avoidable > c.unexplained.calls
               ? " (if they are conflicts, let the adapter retry them: only a compare-and-set or "
                 "a transaction is expected to conflict)"
               : "";
  }
  return c.avoidable == c.unexplained.calls
             ? kMissingKeyAdvice
             : " (if they met damaged data, let the adapter report Undecodable)";
}

/// Why the calls of one type rule out `holds`; empty if they do not.
std::string calls_against(CallType type, const CallOutcomes& c, std::uint32_t max_error_ppm) {
  const std::string_view name = to_string(type);
  const CallErrors& errors = c.unexplained;
  if (c.succeeded == 0 && is_optional_method(type)) return {};  // listed as not tested
  if (c.succeeded == 0 &&
      (c.calls >= kCallsToNeverSucceed || errors.calls >= kErrorsToNeverSucceed)) {
    const std::string never =
        fmt::format("{} never succeeded in {}", name, counted(c.calls, "call"));
    if (errors.calls > 0) return never + "; the first error: " + errors.first;
    if (c.refused.calls > 0) return never + "; the first refusal: " + c.refused.first;
    if (c.recovering.calls > 0) return never + "; the first error: " + c.recovering.first;
    return never + ": a fault hit each of them";
  }
  if (c.overdue.calls > 0) {
    return fmt::format(
        "{} calls kept failing after a fault, for longer than --call-timeout; the first error: {}",
        name, c.overdue.first);
  }
  const double share = max_error_ppm / kMillion;
  const double seen =
      static_cast<double>(errors.calls) / static_cast<double>(std::max<std::uint64_t>(c.calls, 1));
  if (seen > share && (errors.calls >= kErrorsToHaveARate || max_error_ppm == 0)) {
    return fmt::format(
        "{} of {} {} calls ({:.1f} %) failed with no fault to explain it, more than "
        "--max-error-rate {} allows{}; the first error: {}",
        grouped(errors.calls), grouped(c.calls), name, 100 * seen, rate_text(max_error_ppm),
        advice_on_errors(type, c), errors.first);
  }
  if (is_persistent(c.final_series.calls, share)) {
    return fmt::format(
        "the last {} {} calls of a run failed with no fault to explain it; the first error: {}",
        grouped(c.final_series.calls), name, c.final_series.first);
  }
  if (c.outages_open.calls >= kOutagesToPersist && c.outages_ended == 0) {
    return fmt::format(
        "{} calls failed from a fault to the end of the run, {}, and never recovered; the first "
        "error: {}",
        name, counted(c.outages_open.calls, "time"), c.outages_open.first);
  }
  return {};
}

std::string errors_against(const CampaignSummary& summary) {
  const std::uint32_t ppm = summary.max_error_ppm.value_or(RunLimits::kDefaultMaxErrorPpm);
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    std::string why = calls_against(static_cast<CallType>(i), summary.calls[i], ppm);
    if (!why.empty()) return why;
  }
  return why_never_worked(summary);
}

/// The guarantees that the user named and no run checked, each with its reason.
std::vector<std::string> named_and_unchecked(const CampaignSummary& summary) {
  std::vector<std::string> unchecked;
  for (const Guarantee id : all_guarantees()) {
    const GuaranteeTally& tally = summary[id];
    if (const std::string part = why_partly_checked(summary, id); !part.empty()) {
      unchecked.push_back(fmt::format("{} ({})", to_string(id), part));
    }
    if (!tally.named || tally.runs_could_fail > 0 || tally.runs_known > 0) continue;
    const std::string why = summary.why_not(id);
    unchecked.push_back(fmt::format("{} ({})", to_string(id),
                                    why.empty() ? "nothing in any run could have broken it" : why));
  }
  return unchecked;
}

/// Where overwritten values are gone, the order of writes is checked only under `retries: none`.
std::string advice_on_retries(const CampaignSummary& summary, const std::vector<Guarantee>& never) {
  const auto lacks = [&](Guarantee id) { return std::ranges::contains(never, id); };
  if (!lacks(Guarantee::kMonotonicWrites) || !lacks(Guarantee::kWritesFollowReads) ||
      summary[Guarantee::kMonotonicReads].runs_could_fail == 0) {
    return {};
  }
  return R"(; a store that keeps only the latest value has to declare "retries": "none" for this, )"
         "if it applies each acknowledged write once";
}

std::optional<UnknownReason> first_unknown_reason(const CampaignSummary& summary, bool interleaves,
                                                  std::uint32_t clients) {
  using enum UnknownReason::Cause;
  const auto unknown = [](UnknownReason::Cause cause, std::string why) {
    return UnknownReason{cause, std::move(why)};
  };
  if (summary.runs == 0) return unknown(kTooFewRuns, "nothing ran");
  if (summary.contaminated + summary.cut_off > 0) {
    return unknown(kUncheckedRuns, fmt::format("{} of {} runs could not be checked: {}",
                                               summary.contaminated + summary.cut_off, summary.runs,
                                               summary.first_problem));
  }
  if (std::string why = errors_against(summary); !why.empty())
    return unknown(kErrors, std::move(why));
  if (const std::vector<std::string> methods = methods_out_of_time(summary); !methods.empty()) {
    return unknown(kTooFewRuns, "the time ended before these were tested: " + listed(methods));
  }
  if (summary.coverage.is_one_seed && summary.held > 0) {
    std::string why = why_not_strict(summary);
    return why.empty() ? std::nullopt : std::optional(unknown(kGaps, std::move(why)));
  }
  // Before what is vacuous: a run is that too when its faults hit nothing, and this says which.
  std::vector<std::string> idle;
  std::vector<std::string> unarmed;
  for (const auto& [name, tally] : summary.asked_faults()) {
    if (tally.hit == 0 && !has_nothing_to_hit(name, summary))
      (tally.runs_armed > 0 ? idle : unarmed).push_back(name);
  }
  if (!idle.empty()) {
    const char* const advice =
        summary.reach.has_network
            ? "; if the nodes send each other no messages, name only faults of nodes"
            : "";
    return unknown(kFaults,
                   "asked for, and never hit an operation in any run: " + listed(idle) + advice);
  }
  if (!unarmed.empty()) {
    const char* const advice =
        summary.ran_out_of_time ? "" : "; each run enables only some faults, so increase --runs";
    return unknown(kFaults, fmt::format("never armed in {}: {}{}", counted(summary.runs, "run"),
                                        listed(unarmed), advice));
  }
  const bool nothing_contended = summary.vacuous == summary.runs;
  const bool never_inside =
      interleaves && summary.switches_inside == 0 && !summary.coverage.has_one_client;
  if (clients == 1 && (nothing_contended || never_inside)) {
    return unknown(kOneClient, "one client cannot contend; use --clients 2 or more");
  }
  if (nothing_contended) {
    return unknown(kTooFewRuns,
                   "nothing contended in any run: no message was observed by a client other than "
                   "its sender, or no fault that was asked for hit an operation");
  }
  if (const std::vector<std::string> unchecked = named_and_unchecked(summary); !unchecked.empty()) {
    return unknown(kClaims,
                   fmt::format("claimed and never checked: {}", fmt::join(unchecked, ", ")));
  }
  std::vector<Guarantee> never;
  for (const Guarantee id : all_guarantees()) {
    if (is_unexercised(summary, id)) never.push_back(id);
  }
  if (!never.empty()) {
    return unknown(kTooFewRuns, "never exercised in any run: " + listed(never) +
                                    advice_on_retries(summary, never));
  }
  if (never_inside) {
    return unknown(kNoRaces,
                   "the backend yields inside its operations, and no other client ever ran there");
  }
  if (std::string why = why_not_strict(summary); !why.empty())
    return unknown(kGaps, std::move(why));
  return std::nullopt;
}

}  // namespace

std::optional<UnknownReason> unknown_reason(const CampaignSummary& summary) {
  return first_unknown_reason(summary, summary.interleaves, summary.clients);
}

bool can_still_hold(const CampaignSummary& summary) {
  return summary.broke + summary.contaminated + summary.cut_off == 0 &&
         errors_against(summary).empty();
}

bool is_unexercised(const CampaignSummary& summary, Guarantee id) {
  const GuaranteeTally& tally = summary[id];
  if (tally.runs_could_fail > 0 || tally.runs_known > 0) return false;
  return tally.named || (tally.answer() != Answer::kNotApplicable && id != Guarantee::kOutcome);
}

CampaignVerdict judge_campaign(const CampaignSummary& summary) {
  return judge_campaign(summary, summary.interleaves, summary.clients);
}

CampaignVerdict judge_campaign(const CampaignSummary& summary, bool interleaves,
                               std::uint32_t clients) {
  if (summary.broke > 0) return {Verdict::kBreaks, {}};
  std::optional<UnknownReason> reason = first_unknown_reason(summary, interleaves, clients);
  if (!reason) return {Verdict::kHolds, {}};
  return {Verdict::kUnknown, std::move(reason->why)};
}

}  // namespace causalcheck
