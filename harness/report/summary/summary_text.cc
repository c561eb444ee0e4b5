#include "harness/report/summary/summary_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "checker/visible.h"
#include "harness/campaign/campaign.h"
#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/levels/level_ladder.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/report/summary/kind_text.h"
#include "harness/run/burst.h"
#include "harness/run/record/shaped_value.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

// The faults that a retry in a client library would answer.
constexpr FaultSet kFaultsOfRequests{
    FaultKind::kDropRequest, FaultKind::kDropAnswer, FaultKind::kLateRequest, FaultKind::kRefuse,
    FaultKind::kReset,       FaultKind::kTruncate,   FaultKind::kFlip};

void add_untested_failovers(const CampaignSummary& summary, FaultSet asked,
                            std::vector<Untested>& all) {
  constexpr FaultSet kOfNodes{FaultKind::kPartition, FaultKind::kPause, FaultKind::kCrash,
                              FaultKind::kPowerLoss};
  const LongFaultTally& tally = summary.long_faults;
  if (!summary.reach.fails_over || (asked & kOfNodes).empty() || tally.leader_changes > 0) return;
  const char* const why =
      tally.faults == 0 ? "no fault of a node outlasted an election; see --long-faults"
      : tally.leader_known == 0
          ? "no leader was known, so faults hit nodes at random and no change was seen; give the "
            "adapter a findLeader method"
      : tally.at_leader == 0
          ? "the leader never changed, since no long fault hit it; increase --runs"
          : "the leader never changed. If this store elects leaders, declare a longer failover "
            "time";
  all.push_back({"failovers", std::string("failovers: ") + why});
}

std::vector<std::string> sites_not_hit(const std::map<std::string, std::uint64_t>& hits_at_site) {
  std::vector<std::string> sites;
  for (const auto& [site, hits] : hits_at_site) {
    if (hits == 0) sites.push_back(visible(site));
  }
  return sites;
}

void add_untested_sites(const Coverage& coverage, std::vector<Untested>& all) {
  constexpr std::size_t kSitesNamedMax = 3;
  for (const auto& [fault, hits] : coverage.faults_at_site) {
    std::vector<std::string> sites = sites_not_hit(hits);
    const std::size_t count = sites.size();
    if (count == 0) continue;
    sites.resize(std::min(count, kSitesNamedMax));
    all.push_back({"sites", fmt::format("{} at {}{} \"{}\"", fault, counted(count, "site"),
                                        count > sites.size() ? ", such as" : ":",
                                        fmt::join(sites, "\", \""))});
  }
}

void add_untested_images(const CampaignSummary& summary, std::vector<Untested>& all) {
  const auto kind = summary.kinds.find(std::string(to_string(KindOfRun::kCrashImages)));
  if (kind == summary.kinds.end() || kind->second.runs == 0) return;
  if (std::ranges::any_of(summary.faults, &FaultTally::images)) return;
  all.push_back({"crash-images",
                 "crash images: no run could be recorded, as happens if a call fails, or if the "
                 "store uses io_uring or files outside its folder; try --faults power-loss"});
}

void add_untested_faults(const CampaignSummary& summary, std::vector<Untested>& all) {
  constexpr FaultSet kNotMissed =
      kFaultsOfS3 | kOptInFaults | kFaultsOnlyOfNetworks | kFaultsOfEveryRun | kFaultsOfVirtualTime;
  FaultSet asked;
  FaultSet unsupported;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (summary.faults[i].asked) asked.insert(static_cast<FaultKind>(i));
    if (summary.reach.unsupported[i] && !kNotMissed.contains(static_cast<FaultKind>(i))) {
      unsupported.insert(static_cast<FaultKind>(i));
    }
  }
  // `heavy` stands for all that the backend supports.
  constexpr FaultSet kDoubled{FaultKind::kDuplicate};
  const FaultSet not_missed = summary.reach.simulated ? kNotMissed | kDoubled : kNotMissed;
  const bool is_heavy =
      !summary.reach.has_network && (asked | unsupported | not_missed) == all_faults();
  // An embedded store has no network, no other nodes and no client library.
  const bool is_embedded = summary.reach.owns_folder;
  if (is_embedded) unsupported = unsupported & kFaultsOfFolder;
  if (is_heavy && !is_embedded && ((asked | unsupported) & kDoubled).empty()) {
    all.push_back({"doubled-requests",
                   "requests that a client library or a proxy repeats: add duplicate to --faults"});
  }
  if (is_heavy && !unsupported.empty()) {
    all.push_back({"skipped-faults",
                   to_string(unsupported) +
                       ": this backend does not support them; name one in --faults to see why"});
  }
  if (summary.reach.has_network && asked.empty()) {
    all.push_back(
        {"network-faults",
         "faults of the network: every message arrived at once; leave out --faults none"});
  }
  if (asked.contains(FaultKind::kPartition) && summary.reach.cuts_clients_only && !is_embedded) {
    all.push_back({"node-partitions", "partitions between nodes: only clients were cut off"});
  }
  if (summary.reach.owns_folder && !asked.contains(FaultKind::kCrash) &&
      !asked.contains(FaultKind::kPowerLoss)) {
    all.push_back(
        {"recovery",
         "crash recovery: the store was never killed; fuzz it with --faults crash,power-loss"});
  }
  if (summary.reach.owns_folder && !asked.empty() &&
      !(asked | unsupported).contains(FaultKind::kIoError)) {
    all.push_back({"io-errors", "I/O errors: no file call failed; add io-error to the faults"});
  }
  if (summary.reach.damages_some_files && asked.contains(FaultKind::kCorruption)) {
    all.push_back({"unchecked-files",
                   "damage to files that the contract's detects_corruption does not name"});
  }
  add_untested_images(summary, all);
  add_untested_sites(summary.coverage, all);
  add_untested_failovers(summary, asked, all);
  std::vector<std::string> unreached;
  for (const auto& [target, count] : summary.long_faults.targets) {
    if (count == 0) unreached.push_back(target);
  }
  if (!unreached.empty()) {
    all.push_back({"long-fault-targets", listed(unreached) + ": not reached; increase --time"});
  }
  if (!(asked & kFaultsOfRequests).empty() && summary.reach.faults_above_adapter && !is_embedded) {
    all.push_back({"adapter-retries",
                   "retries in the adapter or its client library: requests and responses were lost "
                   "above them"});
  }
}

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

void add_refused_values(const AllValueOutcomes& values, std::vector<Untested>& all) {
  const auto add = [&all](const std::string& which, const CallErrors& errors, std::string_view but,
                          const std::string& gap) {
    all.push_back(
        {"refused-values",
         fmt::format("{}: a limit of the store, which refused {}{}; the first error: {}", which,
                     counted(errors.calls, "write"), but, first_line(errors.first)),
         {gap}});
  };
  ValueOutcomes by_size;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const ValueOutcomes& one = values[i];
    const auto kind = static_cast<ValueKind>(i);
    // A kind of which only the longer values were refused has met the limit of size.
    const bool by_length = one.accepted > 0 && one.shortest_refused > one.longest_accepted;
    if (kind == ValueKind::kPlain || one.refused.calls == 0 || by_length) {
      by_size.merge(one);
    } else {
      add(std::string(values_text(kind)), one.refused,
          one.accepted == 0 ? "" : " and accepted " + grouped(one.accepted),
          fmt::format("{} values", to_string(kind)));
    }
  }
  if (by_size.refused.calls == 0) return;
  add(fmt::format("values of {} or more", counted(by_size.shortest_refused, "byte")),
      by_size.refused,
      by_size.accepted == 0 ? ""
                            : " and accepted up to " + counted(by_size.longest_accepted, "byte"),
      "long values");
}

/// Those that hit. `heavy` has a dozen that never reach an embedded store, which are only counted.
std::string faults_text(const CampaignSummary& summary) {
  constexpr std::size_t kOutsideNamedMax = 4;
  std::vector<std::string> hit;
  std::vector<std::string> inside;
  for (const auto& [name, tally] : summary.asked_faults()) {
    if (tally.hit == 0) continue;
    hit.push_back(name);
    if (!(faults_of({name}) & (kFaultsOfFolder | kOnlyLongFaults)).empty()) inside.push_back(name);
  }
  const std::size_t outside = hit.size() - inside.size();
  if (summary.reach.owns_folder && outside > kOutsideNamedMax) {
    hit = inside;
    hit.push_back(
        fmt::format("{} kinds that only delay or abandon calls, outside the store", outside));
  }
  return hit.empty() ? "none" : fmt::format("{}", fmt::join(hit, ", "));
}

std::string timeout_text(Time time) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(time).count();
  return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
}

}  // namespace

std::vector<Untested> not_tested(const CampaignSummary& summary) {
  std::vector<Untested> all;
  // Without a judged run nothing was tested, and the verdict says so.
  if (summary.runs == summary.cut_off) return all;
  if (summary.clients == 0) {  // a sync engine has replicas
    add_undecided(summary.coverage, all);
    return all;
  }
  add_untested_faults(summary, all);
  add_refused_values(summary.values, all);
  add_untested_workload(summary, all);
  add_untested_kinds(summary, all);
  add_unmet_pairs(summary.coverage, all);
  if (summary.overlaps_inside == 0) {
    all.push_back({"overlapping-calls",
                   summary.coverage.has_one_client
                       ? "races inside the store: the test has one client"
                   : summary.reach.simulated
                       ? "races inside the store: no two calls overlapped there; put `gated` "
                         "around what it waits for"
                   : summary.reach.on_threads
                       ? "races inside the store: no two calls overlapped there"
                       : "races inside the store: no two calls overlapped there; have it call "
                         "Runtime::yield, or run it with Execution::kThreads"});
  } else if (summary.coverage.burst_overlaps * kBurstCallsPerOverlap <
             summary.coverage.burst_calls) {
    all.push_back({"narrow-races", fmt::format("narrow races: only {} of {} in bursts overlapped; "
                                               "threads need two free cores for that",
                                               summary.coverage.burst_overlaps,
                                               counted(summary.coverage.burst_calls, "call"))});
  }
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    const CallOutcomes& calls = summary.calls[i];
    if (calls.calls == 0 || calls.succeeded > 0) continue;
    const auto type = static_cast<CallType>(i);
    std::string text =
        fmt::format("{}: no success in {}", to_string(type), counted(calls.calls, "call"));
    if (is_optional_method(type) && calls.unexplained.calls > 0) {
      text += "; the first error: " + first_line(calls.unexplained.first);
    }
    all.push_back({"call-type", std::move(text), {std::string(to_string(type))}});
  }
  for (const Guarantee id : all_guarantees()) {
    if (summary[id].runs_undecided == 0) continue;
    all.push_back(
        {"undecided", fmt::format("{} in {}: the checker could not decide it", to_string(id),
                                  counted(summary[id].runs_undecided, "run"))});
  }
  return all;
}

std::string not_tested_lines(const CampaignSummary& summary) {
  std::string text;
  for (const Untested& one : not_tested(summary)) {
    text += fmt::format("  {:<20} {}\n", "not tested", one.text);
  }
  return text;
}

std::string point_lines(const CampaignSummary& summary) {
  std::string text;
  for (const auto& [name, runs] : summary.coverage.runs_with_true_point) {
    text += fmt::format("  {:<20} {}: true in {} of the {} that reached it\n",
                        text.empty() ? "points" : "", visible(name), grouped(runs),
                        counted(summary.coverage.runs_at_point.at(name), "run"));
  }
  return text;
}

std::string small_programs_line(const CampaignSummary& summary) {
  const std::uint64_t programs = attempts_at({KindOfRun::kSmallProgram}, summary);
  if (programs == 0) return {};
  return fmt::format("  {:<20} {}, which held calls at {} of the {} that they reached\n",
                     "small programs", grouped(programs), points_in(summary.coverage.points_held),
                     counted(points_in(summary.coverage.points_seen), "point"));
}

std::string crash_lines(const CampaignSummary& summary) {
  std::vector<std::string> crashes;
  std::vector<std::string> images;
  for (const auto& [name, tally] : summary.asked_faults()) {
    if (summary.reach.owns_folder && tally.fired > 0 && (name == "crash" || name == "power-loss"))
      crashes.push_back(fmt::format("{} {}", grouped(tally.fired), name));
    if (tally.images > 0) images.push_back(fmt::format("{} after {}", grouped(tally.images), name));
  }
  const auto line = [](const char* label, const std::vector<std::string>& counts) {
    return counts.empty() ? "" : fmt::format("  {:<20} {}\n", label, listed(counts));
  };
  std::vector<std::string> sites;
  for (const auto& [fault, hits] : summary.coverage.faults_at_site) {
    sites.push_back(fmt::format("{} of {} by {}", grouped(hits.size() - sites_not_hit(hits).size()),
                                grouped(hits.size()), fault));
  }
  return line("crashes", crashes) + line("folders opened", images) + line("sites hit", sites);
}

std::string checked_lines(const CampaignSummary& summary) {
  const bool is_each_key = levels_found(summary.coverage).claims_each_key;
  std::vector<std::string> checked;
  for (const Guarantee id : all_guarantees()) {
    if (id == Guarantee::kNoLostUpdates && leaves_out_lost_updates(summary)) continue;
    if (summary[id].answer() == Answer::kHolds && summary[id].runs_could_fail > 0) {
      checked.emplace_back(to_string(id));
      if (id == Guarantee::kCausal && is_each_key) checked.back() += " (for each key)";
    }
  }
  return fmt::format("  {:<20} {}\n  {:<20} {}\n", "checked", listed(checked), "faults",
                     faults_text(summary)) +
         crash_lines(summary) + small_programs_line(summary) + point_lines(summary);
}

std::string level_lines(const CampaignSummary& summary) {
  const LevelsFound found = levels_found(summary.coverage);
  if (summary.broke > 0) return {};
  std::string text;
  if (!found.strongest.empty()) {
    text += summary.runs >= kRunsOfATableMin
                ? fmt::format("  {:<20} {}\n", "gives", found.strongest)
                : fmt::format("  {:<20} {}, but {} cannot show that the store gives it\n",
                              "no run broke", found.strongest, counted(summary.runs, "run"));
  }
  if (found.next.empty()) return text;
  text += fmt::format("  {:<20} {}{}{}\n", "does not give", found.next,
                      found.folder.empty() ? "" : ": ", found.folder);
  if (!found.sentence.empty()) text += fmt::format("  {:<20} {}\n", "", found.sentence);
  return text;
}

std::string checked_text(const CampaignSummary& summary) {
  return fmt::format("holds in {}, {}\n", counted(summary.runs, "run"),
                     counted(summary.events, "event")) +
         checked_lines(summary) + drawn_less_line(summary) + level_lines(summary) +
         not_tested_lines(summary);
}

std::string rate_text(std::uint32_t ppm) { return fmt::format("{}%", ppm / 10'000.0); }

std::string limit_flags(const RunLimits& limits) {
  std::string flags;
  if (limits.max_error_ppm) flags += " --max-error-rate " + rate_text(*limits.max_error_ppm);
  if (limits.call_timeout) flags += " --call-timeout " + timeout_text(*limits.call_timeout);
  if (limits.stall_timeout) flags += " --stall-timeout " + timeout_text(*limits.stall_timeout);
  if (limits.strict) flags += " --strict";
  if (!limits.untested.empty()) {
    flags += " --untested " + shell_word(fmt::format("{}", fmt::join(limits.untested, ",")));
  }
  return flags;
}

std::string shrinking_text(const ShrinkProgress& progress) {
  return fmt::format("shrinking: from {} to {}",
                     counted(progress.events_before, progress.counts_calls ? "call" : "event"),
                     grouped(progress.events));
}

std::string shrunk_sizes(const FoundViolation& found) {
  const bool has_script = found.shrunk_calls > 0;
  const std::uint64_t from = has_script ? found.calls : found.events;
  const std::uint64_t to = has_script ? found.shrunk_calls : found.shrunk_events;
  const std::string size = counted(from, has_script ? "call" : "event");
  const std::string faults =
      has_script && found.shrunk_faults > 0 ? " and " + counted(found.shrunk_faults, "fault") : "";
  if (from == to) return fmt::format("still {}{} after shrinking", size, faults);
  return fmt::format("shrunk from {} to {}{}{}", size, grouped(to),
                     has_script && to > from ? " (bulk writes became single calls)" : "", faults);
}

}  // namespace causalcheck
