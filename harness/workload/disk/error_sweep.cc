#include "harness/workload/disk/error_sweep.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {
namespace {

// The draws for SiteLedger::Turn::is_plain.
constexpr std::array kPlainError{0U, 0U, 0U, 1U};
// Those that follow, if the disk is to heal at once and the store to stay open.
constexpr std::array kStaysOpen{0U, 2U};
constexpr std::size_t kDrawsOfAnError = 16;

ScriptEntry restart_in(FilePhase phase) {
  return {.kind = ScriptEntry::Kind::kFault,
          .faults = {{FaultKind::kIoError}},
          .draws = draws_to_aim({phase})};
}

CallScript reads_of_data(const ImageScript& script) {
  CallScript reads(script.reads.begin(),
                   script.reads.end() - static_cast<std::ptrdiff_t>(script.strict_reads()));
  std::erase_if(reads,
                [](const ScriptEntry& read) { return !row_of(read.invocation.verb).only_reads(); });
  return reads;
}

}  // namespace

CallScript ErrorSweep::begin(ImageScript script, std::uint64_t seed, bool loses_power) {
  script_ = std::move(script);
  seed_ = seed;
  loses_power_ = loses_power;
  aimed_.reset();
  sites_.clear();
  calls_at_sites_.clear();
  survey_.clear();
  const auto sync = std::ranges::find_if(script_.calls, [](const ScriptEntry& entry) {
    return entry.invocation.verb == ApiVerb::kSync;
  });
  const auto add_sync = [&] {
    if (sync != script_.calls.end()) survey_.push_back(*sync);
  };
  add_restart(FilePhase::kFirstOpen);
  survey_.insert(survey_.end(), script_.calls.begin(), script_.calls.end());
  add_sync();
  add_restart(FilePhase::kRecovery);
  // Many engines open their files at the first read.
  survey_.append_range(reads_of_data(script_));
  if (script_.later_write) survey_.push_back(*script_.later_write);
  add_sync();
  add_restart(FilePhase::kOpen);
  restarts_[FilePhase::kClose] = restarts_[FilePhase::kOpen];
  calls_.clear();
  for (std::size_t i = 0; i < survey_.size(); ++i) {
    if (survey_[i].is_call()) calls_.push_back(i);
  }
  CallScript whole = survey_;
  whole.insert(whole.end(), script_.reads.begin(), script_.reads.end());
  return whole;
}

void ErrorSweep::add_restart(FilePhase phase) {
  restarts_[phase] = survey_.size();
  survey_.push_back(restart_in(phase));
}

std::optional<std::size_t> ErrorSweep::entry_of(const SeenFileCall& call) const {
  if (call.aim.phase != FilePhase::kCall) return restarts_.at(call.aim.phase);
  if (call.client_calls > calls_.size()) return std::nullopt;
  return calls_[call.client_calls - 1];
}

std::string ErrorSweep::site_of(const SeenFileCall& call, std::size_t entry) const {
  constexpr std::array kPhases{"", "first open", "recovery", "close", "open"};
  const std::string phase = call.aim.phase == FilePhase::kCall
                                ? survey_[entry].invocation.method()
                                : kPhases.at(static_cast<std::size_t>(call.aim.phase));
  return site_name(phase, call.name, call.file);
}

void ErrorSweep::note_run(const std::vector<SeenFileCall>& seen) {
  if (aimed_) {
    // Background work may have moved the error. In a later call, that is no longer the survey's.
    const auto failed = std::ranges::find_if(seen, &SeenFileCall::has_failed);
    if (failed == seen.end() || entry_of(*failed) != aimed_->entry) return;
    const SiteLedger::Site site{.name = site_of(*failed, aimed_->entry)};
    if (!calls_at_sites_.contains(site)) return;
    ledger_.note_hit(site);
    ++news_[site.name];
    return;
  }
  sites_.clear();
  calls_at_sites_.clear();
  for (const SeenFileCall& call : seen) {
    const std::optional<std::size_t> entry = entry_of(call);
    if (!entry) continue;
    const std::string site = site_of(call, *entry);
    sites_[site].push_back({*entry, call.aim});
    ++calls_at_sites_[{.name = site}];
    news_.try_emplace(site);
  }
  ledger_.add_survey(seed_, calls_at_sites_);
}

std::optional<CallScript> ErrorSweep::next() {
  ShapeDraws draws(split_mix(seed_) + ++runs_);
  const std::vector<SiteLedger::Turn> turns = ledger_.take_turns(calls_at_sites_, 1, draws);
  if (turns.empty()) return std::nullopt;
  const SiteLedger::Turn& turn = turns.front();
  aimed_ = sites_.at(turn.site.name).at(turn.call);
  return with_error(*aimed_, turn, draws);
}

CallScript ErrorSweep::with_error(const Occurrence& at, const SiteLedger::Turn& turn,
                                  ShapeDraws& draws) const {
  CallScript script = survey_;
  ScriptEntry& entry = script[at.entry];
  entry.faults = {{FaultKind::kIoError}};
  entry.draws = draws_to_aim(at.aim);
  if (turn.is_plain) entry.draws.insert(entry.draws.end(), kPlainError.begin(), kPlainError.end());
  const bool is_first_error = turn.is_plain && turn.tries <= 1;
  while (!is_first_error && entry.draws.size() < kDrawsOfAnError)
    entry.draws.push_back(draws.below(1U << 20U));
  // The error may undo a record, whose offset could then point into another one.
  for (ScriptEntry& later : std::span(script).subspan(at.entry + 1)) {
    if (row_of(later.invocation.verb).takes(ApiArgument::kOffset))
      later.invocation = {ApiVerb::kRead, {}, Datum::of_list({later.invocation.arguments.at(0)})};
  }
  // Later writes can hide a loss, and they can cause one.
  const std::size_t calls_end = 1 + script_.calls.size();
  if (at.entry < calls_end && draws.one_in(2)) {
    std::size_t end = at.entry + 1;
    while (end < calls_end && script[end].invocation.on.is_number()) ++end;
    script.erase(script.begin() + static_cast<std::ptrdiff_t>(end),
                 script.begin() + static_cast<std::ptrdiff_t>(calls_end));
  }
  // Reads before the restart see what the error has done to the store's memory. They would wait
  // for a transaction that is still open.
  const auto next = script.begin() + static_cast<std::ptrdiff_t>(at.entry + 1);
  if (is_first_error && at.aim.phase == FilePhase::kCall && !next->invocation.on.is_number()) {
    script[at.entry].draws.append_range(kStaysOpen);
    script.insert_range(script.insert(next, restart_in(FilePhase::kRecovery)),
                        reads_of_data(script_));
  }
  if (at.aim.phase != FilePhase::kFirstOpen) script.erase(script.begin());  // it saves a process
  if (loses_power_ && draws.one_in(2))
    script.push_back({.kind = ScriptEntry::Kind::kFault, .faults = {{FaultKind::kPowerLoss}}});
  script.insert(script.end(), script_.reads.begin(), script_.reads.end());
  return script;
}

std::map<std::string, std::uint64_t> ErrorSweep::take_news() { return std::exchange(news_, {}); }

}  // namespace causalcheck
