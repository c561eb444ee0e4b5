#include "harness/cli/print/campaign_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "checker/visible.h"
#include "harness/campaign/gaps.h"
#include "harness/report/html_report.h"
#include "harness/report/summary/broken_text.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/report/summary/kind_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/run/inconclusive.h"
#include "harness/support/text/words.h"
#include "harness/sync/explain.h"

namespace causalcheck::cli {
namespace {

double per_run(std::uint64_t number, const CampaignSummary& s) {
  return s.runs == 0 ? 0.0 : static_cast<double>(number) / static_cast<double>(s.runs);
}

/// "once", "1,234 times"
std::string times(std::uint64_t number) { return number == 1 ? "once" : counted(number, "time"); }

/// Whether a break is one that the backend's settings are documented to allow; empty where they are
/// to give all of what is judged, or nothing is said of them.
std::string_view documented(Guarantee id, const Declaration& promises) {
  const GuaranteeSet judged = all_judged(promises);
  if (promises.offers.empty() || promises.offers == judged) return "";
  // Offers leave out what is checked only on request, whether the settings give it or not.
  const bool on_request =
      is_opt_in(id) || (id == Guarantee::kRealTime && promises.slots == Slots::kNone);
  if (on_request && !promises.offers.contains(id)) return "";
  return promises.offers.contains(id) ? ", not documented" : ", documented";
}

std::string guarantee_line(Guarantee id, const CampaignSummary& summary,
                           const Declaration& promises) {
  const GuaranteeTally& tally = summary[id];
  std::string line = fmt::format("  {:<20} {:<7}", to_string(id), tally.word());
  if (tally.is_known()) {
    line +=
        fmt::format("broke in {}, in ways that --known accepts", counted(tally.runs_known, "run"));
  } else if (const std::string why = summary.why_not(id); !why.empty()) {
    line += why;
    // The common order of a feed is searched only where total is claimed.
    if (!tally.claimed && tally.judged > 0 && tally.broken == 0 && id != Guarantee::kTotal) {
      line += fmt::format("; held without being claimed (checked {})", times(tally.judged));
    }
  } else if (tally.runs_broken > 0) {
    line += fmt::format("in {} of {} checked{}", grouped(tally.runs_broken),
                        counted(tally.runs_judged, "run"), documented(id, promises));
  } else if (const std::string part = why_partly_checked(summary, id); !part.empty()) {
    line = fmt::format("  {:<20} unknown, {}", to_string(id), part);
  } else if (tally.runs_could_fail == 0) {
    if (tally.named) line = fmt::format("  {:<20} unknown, ", to_string(id));
    line += "nothing in any run could have broken it";
  } else {
    line += fmt::format("checked {}, in {}", times(tally.judged),
                        counted(tally.runs_could_fail, "run"));
    if (id == Guarantee::kNoLostUpdates && leaves_out_lost_updates(summary)) {
      line += "; for compare-and-set only";
    }
  }
  return line + '\n';
}

/// The queues of a backend that holds messages back.
std::string holds_text(const HoldTally& holds) {
  if (holds.runs == 0) return {};
  std::string text = "  hold-back            " + to_string(holds.metrics) + '\n';
  if (holds.stalled > 0) {
    text += fmt::format("  stalled              {} in {} of {} never went; first: {}\n",
                        counted(holds.stalled, "message"), grouped(holds.runs_stalled),
                        counted(holds.runs, "run"), holds.first_stall);
  }
  return text;
}

std::string long_fault_line(const CampaignSummary& summary) {
  const LongFaultTally& tally = summary.long_faults;
  if (tally.faults == 0) return {};
  if (!summary.reach.fails_over)
    return fmt::format("  {:<20} {}\n", "long faults", grouped(tally.faults));
  return fmt::format(
      "  {:<20} {}, {} of them at the leader{}, the longest {:.1f} s; {}\n", "long faults",
      grouped(tally.faults), grouped(tally.at_leader),
      tally.overlapping == 0 ? "" : ", " + grouped(tally.overlapping) + " during another",
      std::chrono::duration<double>(tally.longest).count(),
      tally.leader_known == 0     ? "the leader was not known"
      : tally.leader_changes == 0 ? "no leader change"
                                  : counted(tally.leader_changes, "leader change"));
}

std::string message_line(const Coverage& coverage) {
  if (coverage.node_calls == 0) return {};
  if (coverage.node_messages == 0)
    return "  messages             none between nodes, so no fault of links can hit\n";
  return fmt::format(
      "  messages             {:.1f} between nodes for each call\n",
      static_cast<double>(coverage.node_messages) / static_cast<double>(coverage.node_calls));
}

/// How each fault that was asked for fared.
std::string fault_lines(const CampaignSummary& s) {
  std::string text;
  for (const auto& [name, tally] : s.asked_faults()) {
    text += fmt::format(
        "  {:<20} armed in {}, fired {}, hit an operation {}, in {:.1f} % of all runs\n", name,
        counted(tally.runs_armed, "run"), times(tally.fired), times(tally.hit),
        100 * per_run(tally.runs_hit, s));
  }
  text += long_fault_line(s) + crash_lines(s);
  return text.empty() ? text : "\n  faults\n" + text;
}

/// What has several lines, a server's log for instance, stands below its first one.
std::string indented(std::string text) {
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 5) {
    text.insert(at + 1, "    ");
  }
  return text;
}

/// "write". JSON and metrics keep the names of the Session's methods.
std::string_view call_name(TimedCall call) {
  return to_string(call == TimedCall::kCommit ? CallType::kWrite
                   : call == TimedCall::kPoll ? CallType::kRead
                                              : CallType::kReceive);
}

/// What went wrong with calls of one kind: "300 times, the first: disk full".
std::string error_line(TimedCall call, std::string_view outcome, const CallErrors& errors) {
  if (errors.calls == 0) return {};
  return fmt::format("  {:<20} {}, the first: {}\n", fmt::format("{} {}", call_name(call), outcome),
                     times(errors.calls), indented(errors.first));
}

/// How long calls took and what went wrong with them, where that was measured.
std::string latency_lines(const CampaignSummary& s, bool errors_only = false) {
  std::string text;
  for (std::size_t i = 0; i < kTimedCallCount; ++i) {
    const auto call = static_cast<TimedCall>(i);
    const CallTally& tally = s.latencies[i];
    if (tally.calls() == 0) continue;
    if (!errors_only) {
      text += fmt::format("  {:<20} p50 {}, p99 {}, of {}\n",
                          fmt::format("{} took", call_name(call)), brief_time(tally.quantile(0.5)),
                          brief_time(tally.quantile(0.99)), counted(tally.calls(), "call"));
    }
    text += error_line(call, "failed", tally.failed) + error_line(call, "unknown", tally.unknown);
  }
  return text;
}

/// How often each optional method was called with success.
std::string method_lines(const CampaignSummary& s) {
  std::string used;
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    const auto type = static_cast<CallType>(i);
    if (!is_optional_method(type) || s.calls[i].succeeded == 0) continue;
    used += fmt::format("{}{} {}", used.empty() ? "" : ", ", to_string(type),
                        times(s.calls[i].succeeded));
  }
  const std::vector<std::string> invoked = decided_methods(s.coverage);
  if (!invoked.empty()) return fmt::format("  {:<20} {}\n", "called", listed(invoked));
  return used.empty() ? used : fmt::format("  {:<20} {}\n", "optional methods", used);
}

/// The errors that no fault was in force at. Without faults, latency_lines has those on threads.
std::string call_error_lines(const CampaignSummary& s) {
  const bool has_latency_lines =
      s.reach.on_threads && std::ranges::none_of(s.faults, &FaultTally::asked);
  std::string text;
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    const bool is_timed = static_cast<CallType>(i) <= CallType::kList;
    if (has_latency_lines && is_timed) continue;
    const auto add = [&](const CallErrors& errors, std::string_view when) {
      if (errors.calls == 0) return;
      text += fmt::format("  {:<20} {} of {} {} calls {}, the first: {}\n", "errors",
                          grouped(errors.calls), grouped(s.calls[i].calls),
                          to_string(static_cast<CallType>(i)), when, indented(errors.first));
    };
    add(s.calls[i].unexplained, "with no fault to explain it");
    add(s.calls[i].recovering, "after a fault");
  }
  return text;
}

/// ", but for 2 known failures", where some run showed one that is accepted.
std::string but_for_known(const CampaignResult& result) {
  const auto shown =
      std::count_if(result.known.begin(), result.known.end(),
                    [](const KnownFailure& known) { return known.runs > 0 && !known.is_over; });
  if (shown == 0 || result.verdict.verdict != Verdict::kHolds) return {};
  return ", but for " + counted(static_cast<std::uint64_t>(shown), "known failure");
}

/// How each failure that is accepted fared, and what would accept the others.
std::string known_lines(const CampaignResult& result, const std::string& file) {
  if (file.empty()) return {};
  std::string text = result.known.empty() ? "" : "\n  known failures\n";
  for (const KnownFailure& known : result.known) {
    text += fmt::format("  {:<20} in {}, {}{}\n", known.fingerprint, counted(known.runs, "run"),
                        known.text(), known.is_over ? " (expired, so it counts as a failure)" : "");
  }
  text += broad_warnings(result.known);
  std::string others;
  for (const FoundViolation& found : result.found) {
    for (const std::string& line : lines_of(found.to_accept)) {
      const bool is_listed = std::any_of(
          result.known.begin(), result.known.end(),
          [&](const KnownFailure& known) { return line.starts_with(known.fingerprint); });
      if (!is_listed) add_lines_to_accept(line, others);
    }
  }
  if (others.empty()) return text;
  return text + "\n  to accept the other failures temporarily, add to " + file +
         " with your reason:\n" + others;
}

std::string on_threads(const CampaignSummary& s) {
  return s.reach.has_seeded_threads
             ? "  determinism          virtual time: the seed schedules the threads\n"
             : "  determinism          none: the operating system schedules the threads\n";
}

/// What there is to say of runs under the deterministic scheduler.
std::string on_fibers(const CampaignSummary& s) {
  std::string text = "  strategies          ";
  for (const StrategyKind kind : kStrategyKinds) {
    if (s[kind].runs > 0) text += fmt::format(" {} {},", to_string(kind), grouped(s[kind].runs));
  }
  text.pop_back();
  return text + fmt::format("\n  determinism          {} repeated, with identical histories\n",
                            counted(s.compared, "run"));
}

/// What the runs on a backend exercised.
std::string statistics_lines(const CampaignSummary& s, bool threads) {
  const Counts& c = s.counts;
  const std::string switches =
      s.reach.has_network ? "nodes on a simulated network, "
      : threads           ? "clients on threads, one write each at a time, "
                          : fmt::format("{} switches inside operations ({:.1f} a run), ",
                                        grouped(s.switches_inside), per_run(s.switches_inside, s));
  std::string text = fmt::format(
      "\n  ordering constraints {} program order (P1), {} write before read (P2), {} observed "
      "order (P3)\n"
      "  cross-client         {} observations of another client's message ({:.1f} a run)\n"
      "  interleaving         {}{} overlapping calls\n"
      "  reads                {} found nothing, {} repeats, {} values skipped, {} duplicates\n"
      "  outcomes             {} unknown, {} failed\n",
      grouped(c.clauses_p1), grouped(c.clauses_p2), grouped(c.clauses_p3),
      grouped(c.foreign_observes), per_run(c.foreign_observes, s), switches, grouped(c.overlaps),
      grouped(c.reads_nothing), grouped(c.repeats), grouped(c.skipped), grouped(c.duplicates),
      grouped(c.info), grouped(c.fail));
  text += method_lines(s) + small_programs_line(s) + point_lines(s) + call_error_lines(s) +
          holds_text(s.holds);
  if (s.reach.has_network) return text + message_line(s.coverage);
  text += threads ? latency_lines(s) + on_threads(s) : on_fibers(s);
  return text;
}

std::string engine_lines(const CampaignSummary& s) {
  if (s.doubled_by_moves == 0) return {};
  return fmt::format("\nIn {}: {}\n", counted(s.doubled_by_moves, "run"),
                     documents::kDoubledByMoves);
}

/// What a campaign that holds has tested. Errors are never left out.
std::string brief_lines(const CampaignSummary& s) {
  std::vector<Guarantee> unclaimed;
  for (const Guarantee id : all_guarantees()) {
    const std::string why = s.why_not(id);
    if (!why.empty() && !goes_without_saying(why)) unclaimed.push_back(id);
  }
  std::string text = checked_lines(s) + message_line(s.coverage) + long_fault_line(s) +
                     method_lines(s) + call_error_lines(s) + latency_lines(s, true);
  if (s.holds.stalled > 0) text += holds_text(s.holds);
  if (!unclaimed.empty()) text += fmt::format("  {:<20} {}\n", "not checked", listed(unclaimed));
  return text + engine_lines(s);
}

/// The verdict of each guarantee.
std::string guarantee_lines(const CampaignResult& result) {
  const CampaignSummary& s = result.summary;
  std::string text;
  for (const Guarantee id : all_guarantees()) {
    if (breaks_only_when_shrunk(result, id) && !s[id].is_known()) {
      text += fmt::format("  {:<20} breaks in the shrunk run only\n", to_string(id));
    } else if (!goes_without_saying(s.why_not(id))) {
      text += guarantee_line(id, s, result.declared.promises);
    }
  }
  return text;
}

/// "shrunk from 120 events to 6"
std::string shrinking_text(const FoundViolation& found) {
  if (found.events == 0 && found.shrunk_calls == 0) return "and it needs no call";
  return shrunk_sizes(found) + (found.shrink_finished ? "" : "; smaller may be possible");
}

/// "A: write, delete; B: read"
std::string program_in_words(const CallProgram& program) {
  const bool names_topics = topics_in(program) > 1;
  std::vector<std::string> clients;
  for (ClientId client = 0; client < program.size(); ++client) {
    std::vector<std::string> calls;
    for (const ListedCall& call : program[client]) {
      const CallType type = call.kind == ListedCall::Kind::kWrite    ? CallType::kWrite
                            : call.kind == ListedCall::Kind::kRead   ? CallType::kRead
                            : call.kind == ListedCall::Kind::kDelete ? CallType::kDelete
                                                                     : CallType::kCompareAndSet;
      calls.emplace_back(to_string(type));
      if (names_topics) calls.back() += fmt::format(" t{}", call.topic);
    }
    if (calls.empty()) continue;
    clients.push_back(fmt::format("{}: {}", client_label(client), fmt::join(calls, ", ")));
  }
  return fmt::format("{}", fmt::join(clients, "; "));
}

/// One kind of violation: by its shrunk run, where there is one that fails reliably. What went
/// wrong stands first, what made it last.
std::string violation_text(const FoundViolation& found, const PlanOptions& plan, bool threads,
                           bool verbose) {
  const bool of_engine = !found.sync_plan.empty();
  const bool shrunk = found.shrunk_comes_first();
  std::string text = shrunk ? found.shrunk_explanation : found.explanation;
  const bool is_alone = !found.counterexample.empty() && (!verbose || found.is_error);
  if (is_alone) text = '\n' + found.counterexample;
  text += note_lines(found.notes);
  if (found.plan.program.empty()) {
    text += fmt::format("  seed {}, ", found.seed);
    if (found.plan_events != 0 && found.plan_events != plan.events)
      text += fmt::format("--events {}, ", found.plan_events);
    if (plan.strategy) text += fmt::format("--strategy {}, ", to_string(*plan.strategy));
    if (!threads && !of_engine) text += fmt::format("{} scheduling, ", to_string(found.strategy));
  } else {
    text += fmt::format("  program {} ({}), ", program_text(found.plan.program),
                        program_in_words(found.plan.program));
  }
  text += found.is_error ? "the first run with such an error"
                         : counted(found.runs, "run") + " of this kind";
  if (shrunk) text += ", " + shrinking_text(found);
  text += '\n';
  if (!found.thrown_at.empty()) text += "  thrown in " + visible(found.thrown_at) + '\n';
  const std::string doubt = found.shrunk_replays.doubt();
  if (shrunk && !doubt.empty()) text += "  the shrunk run " + doubt + '\n';
  if (!shrunk && !found.shrunk_explanation.empty()) {
    text += "  " + shrinking_text(found) + ", but that run " + doubt + '\n';
  }
  if (found.runs_before > 0) {
    text += fmt::format(
        "  it does not break on its own, but only after {} in the same process: look at what a "
        "reset "
        "leaves behind\n",
        counted(found.runs_before, "other run"));
  }
  // A value that nobody wrote to its key came with an intact payload.
  const bool is_intact =
      found.fingerprint ==
      fingerprint(Violation{.guarantee = Guarantee::kIntegrity, .reason = Reason::kNobodyWrote});
  if (found.guarantee == Guarantee::kIntegrity && !found.is_error && !is_intact &&
      plan.faults.empty() && !of_engine) {
    text += "  to check whether values are corrupted: causalcheck doctor " +
            shell_word(plan.backend) + " --check payloads\n";
  }
  if (!found.folder.empty()) text += "  artifact " + found.folder + '\n';
  if (!found.shrunk_folder.empty() && (verbose || !shrunk)) {
    text += "  shrunk   " + found.shrunk_folder + '\n';
  }
  if (!found.test_file.empty() && !found.shrunk_folder.empty()) {
    text += "  test     " + found.shrunk_folder + '/' + found.test_file + '\n';
  }
  return text;
}

/// The commands that show `found` again: all, or the best one.
std::string again_lines(const CampaignOptions& options, const FoundViolation& found, bool all) {
  std::string text;
  for (const WayBack& way : ways_back(options, found)) {
    if (all || text.empty()) text += way.text();
  }
  return text;
}

/// "  2 runs, 315 events in 0.3 s (6.3 runs/s)"
std::string extent_line(const CampaignResult& result) {
  const CampaignSummary& s = result.summary;
  const double seconds = seconds_of(result.elapsed);
  std::string text = fmt::format("  {}, {} in {}", counted(s.runs, "run"),
                                 counted(s.events, "event"), duration_text(result.elapsed));
  if (seconds > 0 && s.runs > 1) {
    const double rate = static_cast<double>(s.runs) / seconds;
    text += rate < 100 ? fmt::format(" ({:.1f} runs/s)", rate)
                       : fmt::format(" ({} runs/s)", grouped(static_cast<std::uint64_t>(rate)));
  }
  return text + (result.interrupted ? "; interrupted, what was found is kept\n" : "\n");
}

/// Whether the backend's settings are documented to allow what broke, where that is known.
std::string documented_lines(const CampaignResult& result) {
  std::string text;
  std::set<Guarantee> told;
  for (const FoundViolation& found : result.found) {
    const Declaration& promises = result.declared.promises;
    if (documented(found.guarantee, promises).empty() || !told.insert(found.guarantee).second)
      continue;
    text += guarantee_line(found.guarantee, result.summary, promises);
  }
  return text;
}

std::string problem_lines(const CampaignResult& result) {
  std::string text;
  for (const std::string& problem : result.problems) text += "problem: " + problem + '\n';
  return text;
}

}  // namespace

std::string failures_to_text(const CampaignOptions& options, const CampaignResult& result,
                             bool verbose) {
  const bool threads = result.declared.execution == Execution::kThreads;
  std::string text;
  for (const auto* const findings : {&result.found, &result.errors}) {
    for (const FoundViolation& found : *findings) {
      if (!verbose) text += violation_text(found, options.plan, threads, false);
      text += again_lines(options, found, verbose);
    }
  }
  return text;
}

std::string causes_to_text(const CampaignResult& result) {
  constexpr std::size_t kSentenceBytesMax = 160;
  std::string text = fmt::format("\n{}:\n  fingerprint   runs  what happened\n",
                                 counted(result.found.size() + result.errors.size(), "cause"));
  for (const auto* const findings : {&result.found, &result.errors}) {
    for (const FoundViolation& found : *findings) {
      std::string whole = found.shrunk_comes_first() ? found.shrunk_sentence : found.sentence;
      // A long path may stand before an assertion.
      const bool is_crash = found.guarantee == Guarantee::kAvailability && !found.cause.empty();
      if (is_crash && whole.size() > kSentenceBytesMax)
        whole = whole.substr(0, whole.find(": ")) + ": " + visible(found.cause);
      const std::string_view start = utf8_start(whole, kSentenceBytesMax);
      text += fmt::format("  {:<11} {:>6}  {}{}\n", found.fingerprint, grouped(found.runs), start,
                          start == whole ? "" : "...");
    }
  }
  return text;
}

std::string duration_text(std::chrono::nanoseconds time) {
  const double seconds = seconds_of(time);
  if (seconds < 60) return fmt::format("{:.1f} s", seconds);
  const auto whole = static_cast<std::uint64_t>(seconds);
  if (whole < 3600) return fmt::format("{} min {} s", whole / 60, whole % 60);
  return fmt::format("{} h {} min", whole / 3600, whole % 3600 / 60);
}

std::string campaign_to_text(const CampaignOptions& options, const CampaignResult& result,
                             bool verbose, std::string_view more_rows) {
  const CampaignSummary& s = result.summary;
  std::string text = fmt::format(
      "{}: {}{}{}{}\n", options.plan.backend, to_string(result.verdict.verdict),
      result.verdict.why.empty() ? "" : ", ", indented(result.verdict.why), but_for_known(result));
  const bool threads = result.declared.execution == Execution::kThreads;
  if (!verbose && !result.found.empty()) {
    text += extent_line(result);
    const bool has_stopped = options.on_violation == OnViolation::kStop && !result.interrupted &&
                             result.found.front().plan.program.empty();
    if (has_stopped) text.insert(text.size() - 1, "; --keep-going looks for other failures");
    return text + long_fault_line(s) + drawn_less_line(s) + documented_lines(result) +
           known_lines(result, options.known_file) + std::string(more_rows) + problem_lines(result);
  }
  for (const auto* const findings : {&result.found, &result.errors}) {
    if (!verbose || findings->empty()) continue;
    for (const FoundViolation& found : *findings)
      text += violation_text(found, options.plan, threads, true);
    text += '\n';
  }
  text += extent_line(result) + '\n';

  const bool is_brief =
      !verbose && result.verdict.verdict == Verdict::kHolds && result.known.empty();
  // The calls that end or hang a store say more than the statistics of its runs.
  const bool has_counterexample =
      !verbose && result.known.empty() && !result.errors.empty() &&
      result.errors.front().shrunk_comes_first() &&
      (result.errors.front().went_down || is_of_api(result.errors.front().plan.script));
  if (is_brief) {
    text += brief_lines(s);
  } else if (!has_counterexample) {
    text += guarantee_lines(result) + known_lines(result, options.known_file);
    text += options.subject_kind == SubjectKind::kSyncEngine ? engine_lines(s)
                                                             : statistics_lines(s, threads);
  }
  if (verbose) text += kind_lines(result);
  text += drawn_less_line(s);
  if (!result.declared.limit.empty()) {
    text += fmt::format("  limit                {}\n", result.declared.limit);
  }
  text += level_lines(s) + not_tested_lines(s);
  if (s.vacuous + s.contaminated + s.cut_off > 0) {
    text += fmt::format("  without a verdict    {} vacuous, {} contaminated, {} cut off\n",
                        grouped(s.vacuous), grouped(s.contaminated), grouped(s.cut_off));
  }
  for (const std::string& folder : result.unknown_folders) {
    text += "  history and logs     " + folder + '\n';
  }
  text += more_rows;

  text += is_brief ? "  --verbose says why a guarantee was not checked, and adds statistics\n"
                   : fault_lines(s);
  return text + problem_lines(result);
}

}  // namespace causalcheck::cli
