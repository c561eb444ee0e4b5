#include "harness/cli/print/json/campaign_json.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/levels/level_ladder.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/json/report_json.h"
#include "harness/formats/json/json_codec.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck::cli {
namespace {

using nlohmann::ordered_json;

ordered_json tallies_json(const CampaignSummary& s, const GuaranteeSet& offers) {
  ordered_json json = ordered_json::object();
  for (const Guarantee id : all_guarantees()) {
    const GuaranteeTally& tally = s[id];
    if (is_opt_in(id) && !tally.claimed) continue;
    ordered_json entry{{"verdict", tally.word()}};
    if (tally.runs_known > 0) entry["runs_known"] = tally.runs_known;
    if (tally.answer() == Answer::kNotApplicable) {
      entry["why"] = s.why_not(id);
    } else {
      entry["judged"] = tally.judged;
      entry["broken"] = tally.broken;
      entry["runs_judged"] = tally.runs_judged;
      entry["runs_could_fail"] = tally.runs_could_fail;
      entry["runs_broken"] = tally.runs_broken;
      // It takes a fault to break `outcome`, so a campaign holds without exercising it.
      const bool needs_results = !tally.is_known() && (tally.named || id != Guarantee::kOutcome);
      if (tally.runs_could_fail == 0 && needs_results) entry["verdict"] = "unknown";
      // Offers leave out convergence, whether the store gives it or not.
      if (tally.runs_broken > 0 && !offers.empty()) {
        entry["documented"] = !offers.contains(id) && id != Guarantee::kConvergence;
      }
    }
    if (const std::string why = why_partly_checked(s, id); !why.empty()) {
      entry["verdict"] = "unknown";
      entry["why"] = why;
    }
    json[std::string(to_string(id))] = std::move(entry);
  }
  return json;
}

ordered_json faults_json(const CampaignSummary& s) {
  ordered_json json = ordered_json::object();
  for (const auto& [name, tally] : s.asked_faults()) {
    json[name] = {{"runs_armed", tally.runs_armed},
                  {"fired", tally.fired},
                  {"hit", tally.hit},
                  {"runs_hit", tally.runs_hit}};
    if (!s.engine_faults.contains(name)) json[name]["decided"] = tally.decided;
    if (tally.images > 0) json[name]["images"] = tally.images;
  }
  return json;
}

ordered_json errors_json(const CallErrors& errors) {
  return {{"calls", errors.calls}, {"first", errors.first}};
}

ordered_json calls_json(const AllCallOutcomes& all) {
  ordered_json json = ordered_json::object();
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    const CallOutcomes& calls = all[i];
    if (calls.calls == 0) continue;
    ordered_json& entry = json[std::string(to_string(static_cast<CallType>(i)))];
    entry = {
        {"calls", calls.calls}, {"succeeded", calls.succeeded}, {"refused", calls.refused.calls}};
    if (calls.unexplained.calls > 0) entry["unexplained"] = errors_json(calls.unexplained);
    if (calls.recovering.calls > 0) entry["after_fault"] = errors_json(calls.recovering);
  }
  return json;
}

ordered_json not_tested_json(const CampaignSummary& s) {
  ordered_json json = ordered_json::array();
  for (const Untested& one : not_tested(s)) {
    json.push_back({{"id", one.id}, {"text", one.text}});
    for (const std::string& what : one.gaps) json.back()["gaps"].push_back(gap_name(what));
  }
  return json;
}

/// Empty where no calls were timed.
ordered_json latency_json(const Latencies& latencies) {
  ordered_json json;
  for (std::size_t i = 0; i < kTimedCallCount; ++i) {
    const CallTally& tally = latencies[i];
    if (tally.calls() == 0) continue;
    ordered_json& entry = json[std::string(to_string(static_cast<TimedCall>(i)))];
    entry = {{"calls", tally.calls()},
             {"p50_ns", tally.quantile(0.5).count()},
             {"p99_ns", tally.quantile(0.99).count()}};
    if (tally.failed.calls > 0) entry["failed"] = errors_json(tally.failed);
    if (tally.unknown.calls > 0) entry["unknown"] = errors_json(tally.unknown);
  }
  return json;
}

ordered_json again_json(const CampaignOptions& options, const FoundViolation& found) {
  ordered_json json = ordered_json::array();
  for (const WayBack& way : ways_back(options, found)) {
    json.push_back(
        {{"command", way.command}, {"fails", way.replays.fails}, {"tries", way.replays.tries}});
  }
  return json;
}

ordered_json found_json(const CampaignOptions& options, const FoundViolation& found) {
  ordered_json json{{"guarantee", to_string(found.guarantee)},
                    {"sentence", found.sentence},
                    {"fingerprint", found.fingerprint},
                    {"seed", found.seed},
                    {"runs", found.runs},
                    {"strategy", to_string(found.strategy)},
                    {"plan_hash", found.plan_hash},
                    {"command", found.command},
                    {"artifact", found.folder},
                    {"again", again_json(options, found)},
                    {"runs_before", found.runs_before}};
  if (found.is_error) json.erase("guarantee");
  if (!found.plan.program.empty()) json["program"] = program_text(found.plan.program);
  if (!found.counterexample.empty()) json["counterexample"] = found.counterexample;
  if (!found.test_file.empty() && !found.shrunk_folder.empty()) {
    json["test"] = found.shrunk_folder + '/' + found.test_file;
  }
  if (!found.notes.empty()) json["notes"] = found.notes;
  if (found.shrunk_explanation.empty()) return json;
  json["shrunk"] = {{"events_before", found.events},       {"events", found.shrunk_events},
                    {"runs", found.shrink_runs},           {"finished", found.shrink_finished},
                    {"fails", found.shrunk_replays.fails}, {"tries", found.shrunk_replays.tries},
                    {"artifact", found.shrunk_folder}};
  if (found.shrunk_calls == 0) return json;
  json["shrunk"]["calls_before"] = found.calls;
  json["shrunk"]["calls"] = found.shrunk_calls;
  json["shrunk"]["faults"] = found.shrunk_faults;
  json["shrunk"]["fingerprint"] = found.shrunk_fingerprint;
  return json;
}

/// Gives `campaign` the fields of a sync engine: only its own guarantees, unknown where they were
/// not exercised, and one violation for each finding of a saved run.
void adapt_to_sync_engine(ordered_json& campaign, const CampaignResult& result) {
  for (const Guarantee id : all_guarantees()) {
    const GuaranteeTally& tally = result.summary[id];
    const std::string name(to_string(id));
    if (!tally.claimed) {
      campaign["guarantees"].erase(name);
      continue;
    }
    ordered_json& entry = campaign["guarantees"][name];
    entry.update({{"judged", tally.judged},
                  {"runs_judged", tally.runs_could_fail},
                  {"runs_broken", tally.runs_broken}});
    if (tally.runs_could_fail == 0 && !tally.is_known()) entry["verdict"] = "unknown";
  }
  campaign["counts"]["doubled_by_moves"] = result.summary.doubled_by_moves;
  const ordered_json kinds = std::exchange(campaign["violations"], ordered_json::array());
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    for (const auto& finding : parse_ordered_json(result.found[i].sync_findings)) {
      ordered_json& entry = campaign["violations"].emplace_back(kinds[i]);
      entry.erase("strategy");
      if (finding.is_object()) entry.update(finding);
    }
  }
}

ordered_json known_json(const std::vector<KnownFailure>& known) {
  ordered_json json = ordered_json::array();
  for (const KnownFailure& one : known) {
    json.push_back({{"fingerprint", one.fingerprint},
                    {"until", one.until},
                    {"reason", one.reason},
                    {"runs", one.runs},
                    {"accepted", !one.is_over}});
  }
  return json;
}

ordered_json campaign_summary_json(const CampaignSummary& s) {
  ordered_json json{{"runs", s.runs},
                    {"held", s.held},
                    {"broke", s.broke},
                    {"vacuous", s.vacuous},
                    {"contaminated", s.contaminated},
                    {"cut_off", s.cut_off},
                    {"compared", s.compared},
                    {"events", s.events},
                    {"switches_inside", s.switches_inside}};
  json.update(counts_json(s.counts));
  return json;
}

ordered_json holds_json(const HoldTally& holds) {
  const HoldMetrics& m = holds.metrics;
  ordered_json json{{"delivered", m.delivered},
                    {"held", m.held},
                    {"depth_max", m.depth_max},
                    {"age_max_ns", m.age_max.count()},
                    {"refused", m.refused},
                    {"dropped", m.dropped},
                    {"given_up", m.given_up},
                    {"retransmitted", m.retransmitted},
                    {"duplicates", m.duplicates},
                    {"stalled", holds.stalled},
                    {"runs_stalled", holds.runs_stalled}};
  if (holds.stalled > 0) json["first_stall"] = holds.first_stall;
  return json;
}

}  // namespace

ordered_json campaign_members(const CampaignOptions& options, const CampaignResult& result,
                              const std::string& command) {
  const CampaignSummary& s = result.summary;
  ordered_json json{{"verdict", to_string(result.verdict.verdict)}};
  if (!result.verdict.why.empty()) json["why"] = result.verdict.why;
  json["backend"] = options.plan.backend;
  json["command"] = command;
  if (result.failure) {
    json["error"] = {{"seed", result.failed_seed}, {"text", result.failure->text}};
  }
  json["guarantees"] = tallies_json(s, result.declared.promises.offers);
  json["faults"] = faults_json(s);
  if (const LongFaultTally& tally = s.long_faults; tally.faults > 0) {
    json["long_faults"] = {
        {"count", tally.faults},
        {"at_leader", tally.at_leader},
        {"leader_known", tally.leader_known},
        {"leader_changes", tally.leader_changes},
        {"overlapping", tally.overlapping},
        {"targets", tally.targets},
        {"longest_ms", std::chrono::floor<std::chrono::milliseconds>(tally.longest).count()}};
  }
  json["calls"] = calls_json(s.calls);
  if (const std::uint64_t programs = attempts_at({KindOfRun::kSmallProgram}, s); programs > 0) {
    json["small_programs"] = {{"runs", programs},
                              {"points_held", points_in(s.coverage.points_held)},
                              {"points_seen", points_in(s.coverage.points_seen)}};
  }
  for (const auto& [name, tally] : s.kinds) {
    json["kinds"][name] = {
        {"runs", tally.runs}, {"calls", tally.calls}, {"shortened", tally.shortened}};
  }
  if (!s.drawn_less.empty()) json["drawn_less"] = s.drawn_less;
  if (!s.coverage.faults_at_site.empty()) json["faults_at_site"] = s.coverage.faults_at_site;
  if (!s.coverage.decided.empty()) {
    json["decided"] = {{"methods", s.coverage.decided},
                       {"options", s.coverage.decided_by_option},
                       {"after_faults", s.coverage.decided_after_fault}};
  }
  for (const auto& [name, runs] : s.coverage.runs_at_point)
    json["points"][name] = {{"reached", runs}, {"true", 0}};
  for (const auto& [name, runs] : s.coverage.runs_with_true_point)
    json["points"][name]["true"] = runs;
  if (const LevelsFound found = levels_found(s.coverage); !s.coverage.levels.empty()) {
    json["consistency"] = {{"scope", found.claims_each_key ? "key" : "all"},
                           {"strongest", found.strongest},
                           {"next", found.next},
                           {"counterexample", found.folder}};
  }
  json["not_tested"] = not_tested_json(s);
  if (ordered_json latency = latency_json(s.latencies); !latency.empty()) {
    json["latency"] = std::move(latency);
  }
  json["violations"] = ordered_json::array();
  for (const FoundViolation& found : result.found) {
    json["violations"].push_back(found_json(options, found));
  }
  for (const FoundViolation& error : result.errors)
    json["errors"].push_back(found_json(options, error));
  if (!options.known_file.empty()) json["known"] = known_json(result.known);
  json["counts"] = campaign_summary_json(s);
  if (s.holds.runs > 0) json["holds"] = holds_json(s.holds);
  json["seconds"] = seconds_of(result.elapsed);
  for (const auto& [name, time] : result.time_by_kind)
    json["seconds_by_kind"][name] = seconds_of(time);
  json["interrupted"] = result.interrupted;
  if (!result.declared.limit.empty()) json["limit"] = result.declared.limit;
  json["problems"] = result.problems;
  if (!result.unknown_folders.empty()) json["unknown_artifacts"] = result.unknown_folders;
  if (options.subject_kind == SubjectKind::kSyncEngine) adapt_to_sync_engine(json, result);
  return json;
}

std::string campaign_to_json(const CampaignOptions& options, const CampaignResult& result,
                             const std::string& command) {
  return json_object(campaign_members(options, result, command));
}

std::string failure_to_json(const std::string& backend, const std::string& text) {
  return json_object({{"verdict", to_string(Verdict::kUnknown)},
                      {"backend", backend},
                      {"error", {{"text", text}}}});
}

}  // namespace causalcheck::cli
