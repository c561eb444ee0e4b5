#include "harness/cli/commands/fuzz/logbook.h"

#include <utility>

#include "harness/cli/output.h"

namespace causalcheck::cli {
namespace {

constexpr std::size_t kSamplesMax = 512;

}  // namespace

Attempt<void> Logbook::open() {
  if (Attempt<void> can = expect_writable("--prometheus", a_.prometheus); !can) return can;
  if (a_.resume && a_.out.empty()) return Refusal::because("--resume needs a folder as --out");
  const bool for_merge = a_.resume || !a_.shard.empty();
  if (a_.out.empty() || !(for_merge || a_.every_interleaving)) return {};
  CampaignRecord asked = record_of(options_);
  asked.command = command_of(a_, options_);
  asked.seed_was_named = !a_.seed.empty() || !a_.seeds.empty();
  asked.corpus_place = a_.corpus;
  using Mode = Checkpoint::Mode;
  const Mode unasked = a_.every_interleaving ? Mode::kResumeUnfinished : Mode::kReplace;
  checkpoint_.emplace(options_, for_merge, [](const std::string& text) { complain(text); });
  const Attempt<void> opened = checkpoint_->open(asked, a_.resume ? Mode::kResume : unasked);
  if (!opened)
    return Refusal::because((a_.resume ? "--resume: " : "--out: ") + opened.error().text);
  if (options_.earlier == nullptr) return {};
  outcome_.campaign = *options_.earlier;
  if (!a_.every_interleaving) outcome_.samples = checkpoint_->record().samples;
  outcome_.resumed = {options_.earlier->summary.runs, is_finished()};
  return {};
}

bool Logbook::is_wanted() const {
  return checkpoint_ || !a_.html.empty() || !a_.prometheus.empty();
}

// However long it takes, the samples stay few: the one with the nearest neighbours goes.
void Logbook::sample(const CampaignProgress& progress) {
  const std::lock_guard lock(mutex_);
  std::vector<CampaignProgress>& samples = outcome_.samples;
  samples.push_back(progress);
  if (samples.size() <= kSamplesMax) return;
  const auto gap = [](auto at) { return at[1].elapsed - at[-1].elapsed; };
  auto densest = samples.begin() + 1;
  for (auto at = densest; at + 1 != samples.end(); ++at) {
    if (gap(at) < gap(densest)) densest = at;
  }
  samples.erase(densest);
}

void Logbook::update_record() {
  checkpoint_->record().corpus = outcome_.corpus;
  checkpoint_->record().samples = outcome_.samples;
}

std::vector<Unwritten> Logbook::note(const CampaignResult& so_far) {
  const std::lock_guard lock(mutex_);
  outcome_.campaign = so_far;
  if (checkpoint_) update_record();
  const Attempt<void> kept = checkpoint_ ? checkpoint_->save(so_far) : Attempt<void>();
  std::vector<Unwritten> unwritten = write_views(a_, options_, outcome_, Stage::kRunning);
  if (!kept) unwritten.push_back({"--out: " + kept.error().text});
  if (std::exchange(complained_, !unwritten.empty())) unwritten.clear();
  return unwritten;
}

void Logbook::close() {
  if (!checkpoint_) return;
  update_record();
  if (const Attempt<void> kept = checkpoint_->close(outcome_.campaign); !kept) {
    outcome_.unwritten.push_back({"--out: " + kept.error().text});
  }
  if (outcome_.searched.every) outcome_.searched.every->bookmark = checkpoint_->left_to_resume();
}

}  // namespace causalcheck::cli
