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
// A write is short, and all later ones fail, so that the store cannot undo it.
constexpr std::array kTornWrite{1U, 3U, 60'001U, 0U};
// Those that follow, if the disk is to heal after the call and the store to stay open.
constexpr std::array kStaysOpen{0U, 2U};
constexpr std::size_t kDrawsOfAnError = 16;
constexpr std::uint32_t kCallsAfterAnErrorMax = 24;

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

void aim_error(const ErrorAim& aim, ScriptEntry& entry) {
  entry.faults = {{FaultKind::kIoError}};
  entry.draws = draws_to_aim(aim);
}

bool is_in_transaction(const ScriptEntry& entry) { return entry.invocation.on.is_number(); }

/// Keeps the entries up to `last`, so many `more` calls, and the rest of their transaction.
void end_after(std::size_t last, std::size_t more, CallScript& script) {
  std::size_t end = last + 1;
  while (end < script.size() && script[end].is_call() &&
         (end <= last + more || is_in_transaction(script[end])))
    ++end;
  script.resize(end);
}

}  // namespace

void ErrorSweep::Survey::add_restart(FilePhase phase) { entries.push_back(restart_in(phase)); }

void ErrorSweep::Survey::add_later_write() {
  if (script.later_write) entries.push_back(*script.later_write);
  if (sync) entries.push_back(*sync);
}

std::vector<std::optional<std::size_t>> ErrorSweep::Survey::entries_of(
    const std::vector<SeenFileCall>& seen) const {
  std::vector<std::size_t> after_calls{0};  // by the number of calls, the entry that follows them
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (entries[i].is_call()) after_calls.push_back(i + 1);
  }
  std::vector<std::optional<std::size_t>> found;
  for (const SeenFileCall& call : seen) {
    std::optional<std::size_t>& entry = found.emplace_back();
    // The final reads count as a part of the last call.
    if (call.client_calls >= after_calls.size() || after_calls[call.client_calls] == entries.size())
      continue;
    const std::size_t next = after_calls[call.client_calls];
    if (call.aim.phase == FilePhase::kCall) {
      entry = next - 1;
    } else if (!entries[next].is_call()) {
      entry = next;
    }
  }
  return found;
}

std::string ErrorSweep::Survey::site_of(const SeenFileCall& call, std::size_t entry) const {
  constexpr std::array kPhases{"", "first open", "recovery", "close", "open"};
  const std::string phase = call.aim.phase == FilePhase::kCall
                                ? entries[entry].invocation.method()
                                : kPhases.at(static_cast<std::size_t>(call.aim.phase));
  return site_name(phase, call.name, call.file);
}

// Many engines open their files at the first read, so reads follow each recovery.
ErrorSweep::Survey& ErrorSweep::add_survey(ImageScript script) {
  Survey& survey = surveys_.emplace_back(std::move(script));
  const auto sync = std::ranges::find(survey.script.calls, ApiVerb::kSync,
                                      [](const ScriptEntry& one) { return one.invocation.verb; });
  if (sync != survey.script.calls.end()) survey.sync = *sync;
  if (surveys_.size() == 1) survey.add_restart(FilePhase::kFirstOpen);
  survey.entries.append_range(survey.script.calls);
  if (survey.sync) survey.entries.push_back(*survey.sync);
  survey.add_restart(FilePhase::kRecovery);
  survey.entries.append_range(reads_of_data(survey.script));
  return survey;
}

void ErrorSweep::begin(ImageScript script, std::uint64_t seed, bool loses_power) {
  seed_ = seed;
  loses_power_ = loses_power;
  surveys_.clear();
  surveys_begun_ = 0;
  sites_.clear();
  calls_at_sites_.clear();
  Survey& young = add_survey(std::move(script));
  young.add_later_write();
  young.add_restart(FilePhase::kOpen);
}

void ErrorSweep::add_old_store(ImageScript script) { add_survey(std::move(script)); }

void ErrorSweep::add_recovery_from(const Occurrence& write) {
  Survey survey = surveys_[write.survey];
  aim_error(write.aim, survey.entries[write.entry]);
  survey.entries[write.entry].draws.append_range(kTornWrite);
  survey.entries[write.entry].draws.append_range(kStaysOpen);
  survey.entries.resize(write.entry + 1);
  survey.entries.erase(survey.entries.begin());
  survey.first_new = survey.entries.size();
  survey.add_restart(FilePhase::kRecovery);
  survey.entries.append_range(reads_of_data(survey.script));
  surveys_.push_back(std::move(survey));
}

void ErrorSweep::list_sites(const std::vector<SeenFileCall>& seen) {
  const std::size_t number = surveys_begun_ - 1;
  const Survey& survey = surveys_[number];
  const std::vector<std::optional<std::size_t>> entries = survey.entries_of(seen);
  std::map<bool, std::vector<Occurrence>> last_writes;  // of a maintenance, and of another call
  for (std::size_t i = 0; i < seen.size(); ++i) {
    const std::optional<std::size_t> entry = entries[i];
    if (!entry || *entry < survey.first_new) continue;
    const Occurrence at{number, *entry, seen[i].aim};
    const SiteLedger::Site site{.name = survey.site_of(seen[i], at.entry), .stack = seen[i].stack};
    // The two ends get the first errors, and a run of a later survey takes longer.
    std::vector<Occurrence>& all = sites_[site];
    all.insert(number == 0 || all.empty() ? all.end() : all.end() - 1, at);
    calls_at_sites_[site] = std::max<std::size_t>(all.size(), 2);  // with later writes, and without
    news_.try_emplace(site.name);
    if (number > 0 || at.entry > survey.script.calls.size() || at.aim.phase != FilePhase::kCall ||
        at.aim.calls != FileCallClass::kWrites || is_in_transaction(survey.entries[at.entry + 1]))
      continue;
    auto& writes = last_writes[survey.entries[at.entry].invocation.verb == ApiVerb::kMaintain];
    if (!writes.empty() && writes.back().entry != at.entry) writes.clear();
    writes.push_back(at);
  }
  ledger_.add_survey(seed_, calls_at_sites_);
  for (const auto& [is_maintenance, writes] : last_writes)
    add_recovery_from(is_maintenance ? writes[writes.size() / 2] : writes.back());
}

void ErrorSweep::note_run(const std::vector<SeenFileCall>& seen) {
  if (!aimed_) return list_sites(seen);
  const Survey& survey = surveys_[aimed_->at.survey];
  const std::vector<std::optional<std::size_t>> entries = survey.entries_of(seen);
  for (std::size_t i = 0; i < seen.size(); ++i) {
    if (!seen[i].has_failed || entries[i].value_or(SIZE_MAX) < aimed_->at.entry) continue;
    // Background work may have moved the error to another file call.
    if (survey.site_of(seen[i], aimed_->at.entry) != aimed_->site.name) return;
    ledger_.note_hit(aimed_->site);
    ++news_[aimed_->site.name];
    return;
  }
}

std::optional<CallScript> ErrorSweep::next() {
  aimed_.reset();
  if (owes_surveys()) {
    const Survey& survey = surveys_[surveys_begun_++];
    CallScript whole = survey.entries;
    whole.append_range(survey.script.reads);
    return whole;
  }
  ShapeDraws draws(split_mix(seed_) + ++runs_);
  const std::vector<SiteLedger::Turn> turns = ledger_.take_turns(calls_at_sites_, 1, draws);
  if (turns.empty()) return std::nullopt;
  const SiteLedger::Turn& turn = turns.front();
  const std::vector<Occurrence>& all = sites_.at(turn.site);
  const Occurrence& at = all[turn.call % all.size()];
  aimed_ = {turn.site, at};
  return with_error(at, turn, draws);
}

CallScript ErrorSweep::with_error(const Occurrence& at, const SiteLedger::Turn& turn,
                                  ShapeDraws& draws) const {
  Survey run = surveys_[at.survey];
  CallScript& script = run.entries;
  const bool is_first_error = turn.is_plain && turn.tries <= 1;
  const bool is_of_sync = at.aim.calls == FileCallClass::kSyncs;
  // Later writes can cause a loss. They can also hide one, so the last call gets none.
  const bool writes_on = is_first_error ? turn.tries == 1 : draws.one_in(2);
  end_after(at.entry, writes_on && !is_first_error ? draws.below(kCallsAfterAnErrorMax) : 0,
            script);
  std::vector<std::uint32_t>& of_error = script[at.entry].draws;
  aim_error(at.aim, script[at.entry]);
  if (turn.is_plain) of_error.append_range(kPlainError);
  if (is_first_error) of_error.append_range(kStaysOpen);
  while (!is_first_error && of_error.size() < kDrawsOfAnError)
    of_error.push_back(draws.below(1U << 20U));
  // The error may undo a record, whose offset could then point into another one.
  for (ScriptEntry& later : std::span(script).subspan(at.entry + 1)) {
    if (row_of(later.invocation.verb).takes(ApiArgument::kOffset))
      later.invocation = {ApiVerb::kRead, {}, Datum::of_list({later.invocation.arguments.at(0)})};
  }
  // Reads before the restart see what the error has done to the store's memory.
  if (is_first_error) script.append_range(reads_of_data(run.script));
  // A log would get the same record twice.
  const auto is_later_write = [&](const ScriptEntry& one) {
    return run.script.later_write && one.invocation == run.script.later_write->invocation;
  };
  if (!writes_on || std::ranges::any_of(script, is_later_write)) run.script.later_write.reset();
  run.add_later_write();
  // After a kill, the recovery may sync what the error has left unsynced.
  if (loses_power_ && (is_first_error ? is_of_sync : draws.one_in(2))) {
    script.push_back({.kind = ScriptEntry::Kind::kFault, .faults = {{FaultKind::kPowerLoss}}});
  } else {
    run.add_restart(is_first_error || draws.one_in(2) ? FilePhase::kRecovery : FilePhase::kOpen);
  }
  if (at.survey == 0 && at.entry > 0) script.erase(script.begin());  // it saves a process
  script.append_range(run.script.reads);
  return std::move(script);
}

std::map<std::string, std::uint64_t> ErrorSweep::take_news() { return std::exchange(news_, {}); }

}  // namespace causalcheck
