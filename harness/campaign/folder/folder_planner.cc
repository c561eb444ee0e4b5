#include "harness/campaign/folder/folder_planner.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "harness/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr FaultSet kWithImages{FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kCorruption};
// The images of one run get so long. A store that needs a new process for each sees a sample.
constexpr std::chrono::seconds kImagesTime{1};
// With a number of runs, what a seed finds should not depend on the load of the machine. So this
// many images are read even if they take ten times as long.
constexpr std::size_t kImagesLeast = 100;
constexpr Time kRoundsTimeMax = std::chrono::seconds(4);
constexpr std::chrono::seconds kEarlyAgingTime{3};
constexpr std::chrono::seconds kAgingTime{15};
constexpr std::size_t kContinuationsMax = 2;

/// What is wrong with a reading, the mildest first.
enum class Flaw : std::uint8_t { kNone, kLostWrite, kForeignValue, kFailure };

/// The values that a store may show after a fault in a script of calls that do not overlap.
class AllowedValues {
 public:
  AllowedValues(const CallScript& script, bool detects_corruption)
      : detects_corruption_(detects_corruption) {
    const std::vector<std::string> keys = keys_of(script);
    writes_.resize(keys.size());
    for (std::size_t i = 0; i < script.size(); ++i) {
      if (!script[i].writes()) continue;
      const ScriptStep& step = script[i].steps[0];
      const auto key = static_cast<std::size_t>(std::ranges::find(keys, step.key) - keys.begin());
      writes_[key].emplace_back(i + 1, step.value);
    }
  }

  [[nodiscard]] Flaw flaw_of(const ImageReading& reading, const ImageCase& fault) const {
    const bool is_damaged = fault.kind == FaultKind::kCorruption;
    if (reading.has_crashed || (reading.has_error && !is_damaged)) return Flaw::kFailure;
    Flaw worst = Flaw::kNone;
    for (std::size_t key = 0; key < std::min(reading.values.size(), writes_.size()); ++key) {
      worst = std::max(worst, flaw_of(writes_[key], reading.values[key], fault));
    }
    return worst == Flaw::kLostWrite && is_damaged && !detects_corruption_ ? Flaw::kNone : worst;
  }

 private:
  using Value = std::optional<std::string>;
  using Writes = std::vector<std::pair<std::size_t, Value>>;  // with the number of each call

  static Flaw flaw_of(const Writes& writes, const Value& read, const ImageCase& fault) {
    bool is_newest = !read;
    bool was_written = !read;
    for (const auto& [call, value] : writes) {
      if (call > fault.calls) break;
      was_written = was_written || value == read;
      is_newest = value == read || (is_newest && fault.is_in_call && call == fault.calls);
    }
    return is_newest ? Flaw::kNone : was_written ? Flaw::kLostWrite : Flaw::kForeignValue;
  }

  const bool detects_corruption_;
  std::vector<Writes> writes_{};  // by key
};

/// The calls of `script` up to `fault`, that fault, and the final reads.
CallScript script_up_to(const ImageCase& fault, const CallScript& script) {
  CallScript calls(script.begin(), script.begin() + static_cast<std::ptrdiff_t>(fault.calls));
  // A fault that belongs to a call counts the file calls from its start, also after its return.
  if (calls.empty() || calls.back().is(Verb::kGet) || fault.kind == FaultKind::kCorruption) {
    calls.push_back({.kind = ScriptEntry::Kind::kFault});
  }
  calls.back().faults = {{fault.kind}};
  calls.back().draws = fault.draws;
  std::ranges::copy_if(script, std::back_inserter(calls), [](const ScriptEntry& entry) {
    return entry.kind == ScriptEntry::Kind::kFinalRead;
  });
  return calls;
}

/// The same, with another write and another fault before the final reads. A recovery that leaves
/// a torn record in place reads well, and loses only what is written after it.
CallScript continued_after(const ImageCase& fault, const CallScript& script) {
  CallScript calls = script_up_to(fault, script);
  ScriptEntry write = script.front();
  write.steps[0].value = "after";
  calls.insert(std::ranges::find(calls, ScriptEntry::Kind::kFinalRead, &ScriptEntry::kind),
               {write, {.kind = ScriptEntry::Kind::kFault, .faults = {{fault.kind}}}});
  return calls;
}

}  // namespace

FolderScript folder_script_of(const PlanOptions& options, std::uint64_t seed) {
  const Variety variety = options.variety.value_or(Variety{});
  if (!variety.keys || options.workload || options.clients < 2) return FolderScript::kNone;
  if (seed % 4 == 0 && !(faults_of(options.faults) & kWithImages).empty())
    return FolderScript::kRecorded;
  if (seed % 4 == 3 && faults_of(options.faults).contains(FaultKind::kIoError))
    return FolderScript::kErrors;
  return variety.events && seed % 16 == 6 ? FolderScript::kAging : FolderScript::kNone;
}

bool FolderPlanner::skips_seed(const PlanOptions& options, std::uint64_t seed) const {
  return rounds_ == Rounds::kShareOfTime &&
         folder_script_of(options, seed) == FolderScript::kAging &&
         4 * aged_for_ > std::chrono::steady_clock::now() - campaign_began_;
}

bool FolderPlanner::complete(const PlanOptions& options, Plan& plan) {
  const bool has_broken = stage_ == Stage::kConfirms || stage_ == Stage::kForces;
  if (has_broken && !suspect_refusal_.empty()) known_refusals_.insert(suspect_refusal_);
  stage_ = Stage::kDone;
  const auto now = std::chrono::steady_clock::now();
  if (rounds_end_ > now) time_left_ = std::exchange(rounds_end_, now) - now;
  const FolderScript script = folder_script_of(options, plan.seed);
  if (script == FolderScript::kNone) return false;
  ShapeDraws draws(split_mix(plan.seed) + 12);
  verbs_ = {has_deletes_ && options.deletes, disk_.disk_traits().maintains};
  kinds_ = faults_of(options.faults) & kWithImages;
  if (script == FolderScript::kRecorded) {
    // Images get half of the time, or a quarter if other faults are injected too.
    const Time share = std::exchange(time_left_, {}) +
                       (now - rounds_end_) / (kinds_ == faults_of(options.faults) ? 1 : 3);
    rounds_end_ =
        now + (rounds_ == Rounds::kAll ? 2 * kRoundsTimeMax : std::min(share, kRoundsTimeMax));
    if (rounds_ == Rounds::kOne || !options.variety.value_or(Variety{}).events) rounds_end_ = now;
    round_ = 0;
    events_ = options.events;
    begin_round(plan);
    return true;
  }
  if (script == FolderScript::kErrors) {
    FaultSet cuts = kinds_;
    cuts.erase(FaultKind::kCorruption);
    const CallScript calls = draw_short_script(draws, verbs_, std::clamp(options.events, 4U, 200U));
    use_script(with_io_errors(calls, cuts, draws), {}, plan);
    return true;
  }
  const FaultSet faults = faults_of(plan.faults) & kFaultsOfFolder;
  use_script(draw_aging_script(draws, verbs_, faults), faults, plan);
  stage_ = Stage::kAges;
  return true;
}

void FolderPlanner::begin_round(Plan& plan) {
  ShapeDraws draws(split_mix(plan.seed) + 12 + (round_ << 8U));
  const std::uint32_t length = std::clamp(events_ * draws.one_of<3>({1, 2, 4}) / 5, 2U, 200U);
  use_script(draw_short_script(draws, verbs_, length), kinds_, plan);
  stage_ = Stage::kRecords;
}

void FolderPlanner::begin_run(const Plan& plan) {
  began_ = std::chrono::steady_clock::now();
  if (stage_ == Stage::kRecords) disk_.record_images(kinds_, plan.seed + (round_ << 32U));
  if (stage_ == Stage::kForces) disk_.force_image(suspect_);
}

bool FolderPlanner::skips_call(std::size_t place, bool is_late) {
  if (stage_ != Stage::kAges) return false;
  // Early in a campaign, a long run would delay what short ones find at once.
  const Time limit = rounds_ == Rounds::kShareOfTime
                         ? std::clamp<Time>(began_ - campaign_began_, kEarlyAgingTime, kAgingTime)
                         : kAgingTime;
  const bool is_over = is_late || std::chrono::steady_clock::now() - began_ > limit;
  if (!skipped_from_ && is_over && place > 0) skipped_from_ = place;
  return skipped_from_ && place >= *skipped_from_;
}

void FolderPlanner::end_run(Plan& plan) {
  if (stage_ == Stage::kAges) {
    stage_ = Stage::kDone;
    aged_for_ += std::chrono::steady_clock::now() - began_;
  }
  const std::size_t first = std::exchange(skipped_from_, std::nullopt).value_or(plan.script.size());
  const auto is_call = [](const ScriptEntry& one) { return one.kind == ScriptEntry::Kind::kCall; };
  CallScript& script = plan.script;
  script.erase(
      std::remove_if(script.begin() + static_cast<std::ptrdiff_t>(first), script.end(), is_call),
      script.end());
}

Attempt<bool> FolderPlanner::go_on(Plan& plan, const std::function<bool()>& is_stopped) {
  const Stage stage = std::exchange(stage_, Stage::kDone);
  if (stage == Stage::kConfirms) {
    // Background threads have made other file calls this time, so the next run gets the folder.
    stage_ = Stage::kForces;
    const ImageCase& fault = cases_[suspect_];
    if (fault.is_in_call && fault.calls > 0) plan.script[fault.calls - 1].is_unanswered = true;
    return true;
  }
  if (stage == Stage::kContinues) return !is_stopped() && take_next_run(plan);
  if (stage != Stage::kRecords) return false;
  continuations_.clear();
  cases_ = disk_.finish_recording();
  const Result<std::optional<std::size_t>> found = find_suspect(plan, is_stopped);
  if (found.has_error()) return Refusal::because(found.error().text);
  const std::optional<std::size_t> suspect = *found;
  if (!suspect) return !is_stopped() && take_next_run(plan);
  suspect_ = *suspect;
  use_script(script_up_to(cases_[suspect_], plan.script), {}, plan);
  stage_ = Stage::kConfirms;
  return true;
}

bool FolderPlanner::take_next_run(Plan& plan) {
  if (continuations_.empty()) {
    const auto now = std::chrono::steady_clock::now();
    rounds_end_ = std::max(rounds_end_, now);
    if (now == rounds_end_ || cases_.empty()) return false;
    ++round_;
    begin_round(plan);
    return true;
  }
  use_script(std::move(continuations_.back()), {}, plan);
  continuations_.pop_back();
  stage_ = Stage::kContinues;
  return true;
}

Result<std::optional<std::size_t>> FolderPlanner::find_suspect(
    const Plan& plan, const std::function<bool()>& is_stopped) {
  const AllowedValues allowed(plan.script, disk_.disk_traits().detects_corruption);
  std::map<std::size_t, std::vector<std::size_t>> cases_of;  // by image
  for (std::size_t i = 0; i < cases_.size(); ++i) cases_of[cases_[i].image].push_back(i);
  std::vector<std::size_t> images;
  images.reserve(cases_of.size());
  for (const auto& [image, cases] : cases_of) images.push_back(image);
  ShapeDraws draws(plan.seed);
  for (std::size_t left = images.size(); left > 1; --left) {
    std::swap(images[left - 1], images[draws.below(left)]);
  }
  std::optional<std::size_t> suspect;
  Flaw worst = Flaw::kNone;
  const auto began = std::chrono::steady_clock::now();
  std::size_t images_read = 0;
  for (const std::size_t image : images) {
    const bool is_owed = rounds_ != Rounds::kShareOfTime && images_read++ < kImagesLeast;
    const auto until = began + (is_owed ? 10 : 1) * kImagesTime;
    if (worst == Flaw::kFailure || is_stopped() || std::chrono::steady_clock::now() > until) break;
    const std::vector<std::size_t>& cases = cases_of[image];
    std::string refusal;
    for (const bool in_new_process : {false, true}) {
      const Result<ImageReading> reading = disk_.read_image(image, in_new_process);
      if (reading.has_error()) return reading.error();
      if (!in_new_process) refusal = reading->refusal;
      std::erase_if(refusal, [](char c) { return c >= '0' && c <= '9'; });
      if (known_refusals_.contains(refusal)) break;
      const auto flaw_of = [&](std::size_t i) { return allowed.flaw_of(*reading, cases_[i]); };
      const std::size_t flawed = std::ranges::max(cases, {}, flaw_of);
      if (flaw_of(flawed) <= worst) break;
      if (!in_new_process) continue;
      worst = flaw_of(flawed);
      suspect = flawed;
      suspect_refusal_ = refusal;
    }
    ++news_[static_cast<std::size_t>(cases_[cases.front()].kind)].images;
    const bool is_torn =
        std::ranges::all_of(cases, [&](std::size_t i) { return cases_[i].may_be_torn; });
    if (round_ == 0 && is_torn && refusal.empty() && continuations_.size() < kContinuationsMax)
      continuations_.push_back(continued_after(cases_[cases.front()], plan.script));
  }
  return suspect;
}

void FolderPlanner::add_news(FaultTallies& tallies) {
  for (std::size_t i = 0; i < tallies.size(); ++i) {
    tallies[i].images += std::exchange(news_[i].images, 0);
  }
}

}  // namespace causalcheck
