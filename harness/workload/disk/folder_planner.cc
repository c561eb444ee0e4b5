#include "harness/workload/disk/folder_planner.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "checker/cause_marks.h"
#include "checker/model/open_transactions.h"
#include "checker/model/table_offer.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/seed_turns.h"
#include "harness/workload/table/life_draws.h"
#include "harness/workload/table/plain_calls.h"
#include "harness/workload/table/tour_draws.h"

namespace causalcheck {
namespace {

// The images of one run get so long. A store that needs a new process for each sees a sample.
constexpr std::chrono::seconds kImagesTime{1};
// With a number of runs, what a seed finds should not depend on the load of the machine. So this
// many images are read even if they take ten times as long.
constexpr std::size_t kImagesLeast = 100;
// Of one survey. The next one has other calls, and so other sites.
constexpr Time kSweepTime = std::chrono::seconds(2);
constexpr std::chrono::seconds kLifeTime{15};
// By the scale of a life: the least budget of a campaign that has such lives.
constexpr std::array<Time, kLifeScaleMax + 1> kBudgetOfScale{
    Time(), std::chrono::seconds(8), std::chrono::minutes(1), std::chrono::minutes(10)};
constexpr std::size_t kContinuationsMax = 2;
constexpr std::size_t kLossesAfterKillsMax = 3;
constexpr std::size_t kLossesOfFirstYoungStoreMax = 8;
// One in so many seeds takes its images from an old store.
constexpr std::uint64_t kSeedsPerOldStore = 3;
constexpr std::size_t kKeysOfAnOldStore = 500;
// A survey is worth at least so many runs. With a number of runs, it gets no more.
constexpr std::uint32_t kRunsOfASurvey = 6;
// So many tries give a site its first and last call, and two others.
constexpr std::uint32_t kTriesOfASite = 4;
constexpr std::size_t kKeysOfAPlainImage = 8;  // each takes a request in each image

/// The numbers of the cases of each image, in a random order of the images.
std::vector<std::vector<std::size_t>> cases_by_image(const std::vector<ImageCase>& cases,
                                                     std::size_t calls, std::uint64_t seed) {
  std::map<std::size_t, std::vector<std::size_t>> cases_of;
  for (std::size_t i = 0; i < cases.size(); ++i) {
    if (cases[i].calls <= calls) cases_of[cases[i].image].push_back(i);
  }
  std::vector<std::vector<std::size_t>> images;
  images.reserve(cases_of.size());
  for (auto& [image, numbers] : cases_of) images.push_back(std::move(numbers));
  ShapeDraws draws(seed);
  for (std::size_t left = images.size(); left > 1; --left) {
    std::swap(images[left - 1], images[draws.below(left)]);
  }
  return images;
}

std::string without_digits(std::string text) {
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

/// Like a fingerprint, it tells a new store that does not open from one with data. Empty if the
/// store has opened.
std::string cause_of_refusal(const std::string& refusal, const ImageCase& fault,
                             const CallScript& calls) {
  if (refusal.empty()) return {};
  const std::size_t returned = fault.calls - (fault.is_in_call && fault.calls > 0 ? 1 : 0);
  const bool is_new = std::ranges::none_of(std::span(calls).first(returned), &ScriptEntry::writes);
  return is_new ? refusal + std::string(kOfNewStore) : refusal;
}

bool has_old_store(const PlanOptions& options, const Plan& plan) {
  return kind_of(plan) == KindOfRun::kCrashImages &&
         one_seed_in(kSeedsPerOldStore, plan.seed, 900) &&
         options.variety.value_or(Variety{}).events;
}

// Without faults, a long life shows a wrong statement sooner than any other run.
bool is_calm_life(const PlanOptions& options, const Plan& plan) {
  return kind_of(plan) == KindOfRun::kNoFaults && one_seed_in(2, plan.seed, 901) &&
         life_scale_of(plan.seed) == 0 && options.variety.value_or(Variety{}).events;
}

/// Makes `plan` one that runs `script`, and arms `faults`.
void use_script(CallScript script, FaultSet faults, Plan& plan) {
  plan.workload = {};
  plan.strategy = {};
  plan.clock_offsets_ms.clear();
  plan.clients = plan.topics = plan.pipeline = 1;
  // The log checker's tables would grow with the square of the keys.
  if (!is_of_api(script)) plan.topics_apart = true;
  plan.faults = names_of(faults);
  plan.events = static_cast<std::uint32_t>(script.size());
  plan.script = std::move(script);
  fit_to_script(plan);
}

template <class Fits>
std::size_t end_of_last(const CallScript& script, Fits fits) {
  return static_cast<std::size_t>(script.rend() -
                                  std::ranges::find_if(script.rbegin(), script.rend(), fits));
}

/// A plain script with a final read of every key in place of its last reads. A second client makes
/// one read before them.
CallScript with_final_reads(CallScript script) {
  const std::size_t end = end_of_last(script, &ScriptEntry::writes);
  const auto reads = [](const ScriptEntry& entry) { return !entry.steps.empty(); };
  const auto tail = [&] { return script.begin() + static_cast<std::ptrdiff_t>(end); };
  script.erase(std::remove_if(tail(), script.end(), reads), script.end());
  if (end > 0)
    script.insert(
        tail(),
        {.client = "B", .steps = {{.key = script[end - 1].steps[0].key}}, .reconnects = true});
  for (std::string& key : keys_of(script)) {
    script.push_back({.kind = ScriptEntry::Kind::kFinalRead, .steps = {{.key = std::move(key)}}});
  }
  return script;
}

/// For each entry up to the last write before the final reads: whether no transaction is open.
/// Empty if calls overlap, as they may for a table that is no map.
std::vector<bool> places_to_end(const CallScript& script) {
  std::vector<bool> places;
  std::size_t writes_end = 0;
  model::TransactionRule transaction(true);
  for (const ScriptEntry& entry : std::span(script).first(settle_in(script))) {
    if (entry.start != 0 || row_of(entry.invocation.verb).is_of_queue_or_log()) return {};
    places.push_back(!places.empty() && !transaction.is_open());
    if (entry.writes() || transaction.is_open()) writes_end = places.size();
    if (entry.is(Verb::kInvoke)) static_cast<void>(transaction.admits(entry.invocation));
  }
  places.resize(writes_end);
  return places;
}

/// Of the images of a tour: those between its calls, and then those within its calls of `maintain`,
/// of operations and of a log, each of which changes the files in a way of its own.
void keep_images_of_tour(const std::vector<ImageCase>& cases, const CallScript& calls,
                         std::vector<std::vector<std::size_t>>& images) {
  const auto is_in_call = [&](std::size_t i) { return cases[i].is_in_call; };
  const auto is_in_own_way = [&](std::size_t i) {
    if (cases[i].calls == 0) return false;
    const ApiVerb verb = calls[cases[i].calls - 1].invocation.verb;
    return verb == ApiVerb::kMaintain || verb == ApiVerb::kOperation || row_of(verb).is_on_log();
  };
  const auto is_between = [&](const auto& image) {
    return !std::ranges::all_of(image, is_in_call);
  };
  std::erase_if(images, [&](const auto& image) {
    return !is_between(image) && std::ranges::none_of(image, is_in_own_way);
  });
  std::stable_partition(images.begin(), images.end(), is_between);
}

/// Most sites are in the maintenance, so a survey calls each way of it after its writes.
void add_maintenance(const ApiMenu& menu, CallScript& script) {
  for (const Invocation& method : menu.methods) {
    if (method.verb != ApiVerb::kMaintain) continue;
    script.insert(script.begin() + static_cast<std::ptrdiff_t>(settle_in(script)),
                  {.verb = Verb::kInvoke, .invocation = method});
  }
}

bool is_put(const ScriptEntry& entry) { return entry.invocation.verb == ApiVerb::kPut; }

struct FlawedCase {
  ImageFlaw flaw = ImageFlaw::kNone;
  std::size_t number = 0;
};

/// The first of the worst cases with these `numbers`. Errors: those of the user's model.
Result<FlawedCase> worst_case(const std::vector<ImageCase>& cases,
                              const std::vector<std::size_t>& numbers, const ImageReading& reading,
                              ImageJudge& judge) {
  FlawedCase worst;
  for (const std::size_t number : numbers) {
    const Result<ImageFlaw> flaw = judge.flaw_of(reading, cases[number]);
    if (flaw.has_error()) return flaw.error();
    if (*flaw > worst.flaw) worst = {*flaw, number};
  }
  return worst;
}

}  // namespace

bool FolderPlanner::is_too_large(const PlanOptions& options, const Plan& plan) const {
  if (budget_ != Budget::kTime) return false;
  // Aging cannot end early, so a slow store needs a long campaign for it.
  if (has_old_store(options, plan))
    return recorded_call_ * static_cast<int>(kAgingCallsMax) > pace_.time / 2;
  return kind_of(plan) == KindOfRun::kLife &&
         pace_.time < kBudgetOfScale.at(life_scale_of(plan.seed));
}

bool FolderPlanner::complete(const PlanOptions& options, Plan& plan) {
  const bool has_broken = stage_ == Stage::kConfirms || stage_ == Stage::kForces;
  if (has_broken && !suspect_refusal_.empty()) known_refusals_.insert(suspect_refusal_);
  stage_ = Stage::kDone;
  tour_.reset();
  resumes_sweep_ = false;
  using enum KindOfRun;
  const std::optional<KindOfRun> kind = kind_of(plan);
  if (is_calm_life(options, plan)) {
    plan.kind = to_string(kLife);
    choose_menu(options, plan);
    begin_life({}, plan);
    plan.kind = to_string(kNoFaults);
    return true;
  }
  if (kind != kCrashImages && kind != kIoErrors && kind != kSweep && kind != kLife) return false;
  choose_menu(options, plan);
  kinds_ = faults_of(options.faults) & kWithImages;
  if (kind == kCrashImages) {
    plain_menu_.pools.keys_max = kKeysOfAPlainImage;
    if (begin_round(plan, has_old_store(options, plan))) return true;
    plan.kind.clear();
    return false;
  }
  if (kind == kSweep && begin_sweep(plan)) return true;
  if (kind != kLife) {
    plan.kind = to_string(kIoErrors);
    draw_script(faults_of(options.faults) & (kCuts | FaultSet{FaultKind::kIoError}), plan);
    return true;
  }
  begin_life(faults_of(plan.faults) & kFaultsOfFolder, plan);
  return true;
}

void FolderPlanner::begin_life(FaultSet faults, Plan& plan) {
  draw_script(faults, plan);
  stage_ = Stage::kLives;
  may_end_at_ = places_to_end(plan.script);
  scale_ = life_scale_of(plan.seed);
}

void FolderPlanner::choose_menu(const PlanOptions& options, Plan& plan) {
  options_ = options;
  // The images of a table are read in stretches.
  if (offer_of(table_.api).takes_stretches) {
    // An old store gets the options of a long life.
    Plan like = plan;
    if (has_old_store(options, plan)) like.kind = to_string(KindOfRun::kLife);
    menu_ = &table_.planner->draw_menu(options, like);
    plan.options = like.options;
    return;
  }
  plain_menu_ = plain_menu(has_deletes_ && options.deletes, disk_.disk_traits().maintains);
  menu_ = &plain_menu_;
  if (options_.variety) options_.variety->values = false;  // plain checks need unique values
}

void FolderPlanner::draw_script(FaultSet faults, Plan& plan) {
  const bool is_life = kind_of(plan) == KindOfRun::kLife;
  ShapeDraws draws(split_mix(plan.seed) + 12);
  plan.faults = names_of(faults);
  draw_api_script(options_, *menu_, plan);
  if (!is_life) lengthen_values(menu_->pools, draws, plan.script);
  if (!is_plain()) {
    if (table_.causes != nullptr) table_.causes->avoid(plan);
    return;
  }
  const auto values = is_life ? LoweredValues::kBySize : LoweredValues::kSpelledOut;
  plan.store = StoreNeed::kAny;
  use_script(with_final_reads(lowered(plan.script, values)), {}, plan);
}

FaultSet FolderPlanner::kinds_of_round() const {
  return script_.only_reads() && !tour_ ? kinds_ : kinds_ & kCuts;
}

// A run of watches, for instance, may have too few writes.
bool FolderPlanner::draw_image_script(const Plan& plan, std::uint32_t length, ShapeDraws& draws) {
  constexpr int kScriptsTried = 8;
  for (int i = 0; i < kScriptsTried; ++i) {
    Plan calm{.seed = draws.below(UINT32_MAX), .clients = 1};
    if (tour_) {
      calm.kind = to_string(tour_->kind);
      calm.turn = tour_->turn;
    }
    calm.options = plan.options;
    draw_api_script(options_, *menu_, calm);
    if (stage_ == Stage::kSweeps) add_maintenance(*menu_, calm.script);
    if (table_.causes != nullptr) table_.causes->avoid(calm);
    script_ = image_script_of(calm.script, *menu_, length, draws);
    if (tour_ && tour_->kind == KindOfRun::kRangeTour)
      script_.aging_calls = end_of_last(script_.calls, is_put);
    const bool is_whole = !script_.calls.empty() && !script_.reads.empty();
    const bool has_faults = stage_ == Stage::kSweeps || !kinds_of_round().empty();
    if (is_whole && has_faults && calm.options == plan.options) return true;
  }
  return false;
}

bool FolderPlanner::draw_old_store(const Plan& plan, ShapeDraws& draws) {
  if (is_plain() || !menu_has(*menu_, ApiVerb::kPut) || !menu_has(*menu_, ApiVerb::kGet))
    return false;
  ApiMenu smaller = *menu_;
  smaller.pools.keys_max = std::min(smaller.pools.keys_max, kKeysOfAnOldStore);
  // A life that expects faults makes few calls, with long lists.
  Plan life{.seed = draws.below(UINT32_MAX), .clients = 1};
  life.faults = names_of({FaultKind::kCrash});
  life.options = plan.options;
  life.kind = to_string(KindOfRun::kLife);
  draw_api_script(options_, smaller, life);
  if (table_.causes != nullptr) table_.causes->avoid(life);
  script_ = image_script_of_life(life.script, smaller, draws.one_of<3>({4, 10, 24}), draws);
  return !script_.reads.empty() && life.options == plan.options;
}

std::uint32_t FolderPlanner::draw_length(ShapeDraws& draws) const {
  return std::clamp(options_.events * draws.one_of<3>({1, 2, 4}) / 5, 2U, 200U);
}

bool FolderPlanner::begin_round(Plan& plan, bool may_be_old) {
  ShapeDraws draws(split_mix(plan.seed) + 12);
  const std::uint32_t length = tour_ ? kAgingCallsMax : draw_length(draws);
  FaultSet armed = kinds_;
  const bool is_old = may_be_old && draw_old_store(plan, draws);
  if (!is_old && !draw_image_script(plan, length, draws)) return false;
  if (is_plain()) {
    script_ = lowered(script_);
  } else {
    plan.store = menu_->contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
    // The images are judged by the claims of the run, and corruption would waive most of those.
    if (!(armed & kCuts).empty()) armed = armed & kCuts;
    add_invariants(*menu_, script_.reads);
  }
  use_script(script_.whole(), armed, plan);
  stage_ = Stage::kRecords;
  return true;
}

// The few random scripts of a short campaign may never let a rare verb change anything, or many
// keys.
std::optional<FolderPlanner::Tour> FolderPlanner::next_tour() const {
  if (is_plain() || (kinds_ & kCuts).empty()) return std::nullopt;
  std::vector<Tour> tours;
  const auto writes = [](const Invocation& method) { return row_of(method.verb).writes; };
  if (std::ranges::count_if(menu_->methods, writes) > 2 || menu_has(*menu_, ApiVerb::kMaintain)) {
    tours.push_back({KindOfRun::kTour});
    if (menu_has(*menu_, ApiVerb::kIncrement)) tours.push_back({KindOfRun::kCounterTour});
  }
  if (menu_has(*menu_, ApiVerb::kOperation)) tours.push_back({KindOfRun::kOperationTour});
  for (std::uint32_t i = 0; i < range_deletes_of(*menu_).size(); ++i)
    tours.push_back({KindOfRun::kRangeTour, i});
  return tours_begun_ < tours.size() ? std::optional(tours[tours_begun_]) : std::nullopt;
}

bool FolderPlanner::begin_tour(Plan& plan) {
  tour_ = next_tour();
  if (!tour_) return false;
  ++tours_begun_;
  return begin_round(plan, false);
}

bool FolderPlanner::has_room_for_sweep() const {
  if (budget_ == Budget::kTime) return swept_for_ < kSweepTime && !pace_.is_seed_over();
  if (sites_.fewest_tries() >= kTriesOfASite) return false;
  if (budget_ == Budget::kCount) return sweep_runs_ == 0;
  return swept_for_ < 4 * kSweepTime || sweep_.owes_runs();
}

bool FolderPlanner::begin_sweep(Plan& plan) {
  sweep_runs_ = 0;
  swept_for_ = {};
  if (is_plain() || !has_room_for_sweep()) return false;
  ShapeDraws draws(split_mix(plan.seed) + 13);
  stage_ = Stage::kSweeps;
  resumes_sweep_ = budget_ == Budget::kTime && sites_.seeds_that_owe().contains(plan.seed);
  if (!draw_image_script(plan, draw_length(draws), draws)) {
    stage_ = Stage::kDone;
    return false;
  }
  plan.store = menu_->contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
  add_invariants(*menu_, script_.reads);
  ImageScript young = script_;
  add_witnesses(*menu_, young);
  sweep_.begin(std::move(young), plan.seed, kinds_.contains(FaultKind::kPowerLoss));
  swept_ = plan;
  return go_on_with_sweep(plan);
}

// After the first survey, which shows whether the store is too slow for it.
void FolderPlanner::add_old_store_to_sweep(Time of_a_call) {
  if (!options_.variety.value_or(Variety{}).events ||
      of_a_call * static_cast<int>(kAgingCallsMax) > pace_.cap / 8)
    return;
  ShapeDraws draws(split_mix(swept_.seed) + 15);
  ImageScript old = script_;
  if (add_aging(*menu_, draws, old)) sweep_.add_old_store(std::move(old));
}

bool FolderPlanner::go_on_with_sweep(Plan& plan) {
  const bool goes_on =
      resumes_sweep_ ? sweep_.owes_runs() : sweep_runs_ < kRunsOfASurvey || has_room_for_sweep();
  if (!goes_on && !sweep_.owes_surveys()) return false;
  std::optional<CallScript> script = sweep_.next();
  if (!script) return false;
  if (!sweep_.is_surveying()) ++sweep_runs_;
  plan = swept_;
  use_script(*std::move(script), {}, plan);
  return true;
}

void FolderPlanner::begin_run(const Plan& plan) {
  began_ = pace_.work();
  if (stage_ == Stage::kRecords)
    disk_.record_images(kinds_of_round(), plan.seed, script_.aging_calls);
  if (stage_ == Stage::kForces) disk_.force_image(suspect_);
  if (stage_ == Stage::kSweeps) disk_.trace_stacks(sweep_.is_surveying());
}

bool FolderPlanner::skips_call(std::size_t place) {
  if (stage_ != Stage::kLives || place >= may_end_at_.size()) return false;
  // A few seeds must not take minutes because one of them has a large life.
  Time limit = kLifeTime;
  if (budget_ != Budget::kCount) limit = std::max(limit, kBudgetOfScale.at(scale_) / 4);
  const bool is_over = pace_.work() - began_ > limit || pace_.is_seed_over();
  if (!skipped_from_ && is_over && may_end_at_[place]) skipped_from_ = place;
  return skipped_from_ && place >= *skipped_from_;
}

bool FolderPlanner::end_run(Plan& plan) {
  if (stage_ == Stage::kRecords) {
    // Starting the store and taking the images count too, so the least of all runs is the best
    // guess.
    const Time each = (pace_.work() - began_) / std::ssize(plan.script);
    recorded_call_ = recorded_call_ == Time() ? each : std::min(recorded_call_, each);
  }
  if (stage_ == Stage::kSweeps) {
    disk_.trace_stacks(false);
    sweep_.note_run(disk_.take_file_calls());
    const Time took = pace_.work() - began_;
    if (sweep_.is_in_first_survey()) add_old_store_to_sweep(took / std::ssize(plan.script));
    swept_for_ += took;
  }
  if (stage_ == Stage::kLives) stage_ = Stage::kDone;
  const std::optional<std::size_t> first = std::exchange(skipped_from_, std::nullopt);
  if (!first) return false;
  const auto at = [&](std::size_t place) {
    return plan.script.begin() + static_cast<std::ptrdiff_t>(place);
  };
  const auto end = at(may_end_at_.size());
  plan.script.erase(std::remove_if(at(*first), end, std::mem_fn(&ScriptEntry::is_call)), end);
  return true;
}

Attempt<bool> FolderPlanner::go_on(Plan& plan, const History& history,
                                   const std::function<bool()>& is_stopped) {
  if (stage_ == Stage::kSweeps && !is_stopped() && go_on_with_sweep(plan)) return true;
  const Stage stage = std::exchange(stage_, Stage::kDone);
  if (stage == Stage::kConfirms) {
    // A failure that --known accepts does not break its run.
    if (failure_in(history) != nullptr && !suspect_refusal_.empty())
      known_refusals_.insert(suspect_refusal_);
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
  const Result<std::optional<std::size_t>> found = find_suspect(plan, history, is_stopped);
  if (found.has_error()) return Refusal::because(found.error().text);
  const std::optional<std::size_t> suspect = *found;
  if (!suspect) return !is_stopped() && take_next_run(plan);
  suspect_ = *suspect;
  use_script(script_.up_to(cases_[suspect_]), {}, plan);
  stage_ = Stage::kConfirms;
  return true;
}

bool FolderPlanner::take_next_run(Plan& plan) {
  if (continuations_.empty()) {
    if (owes_young_store_ && script_.aging_calls > 0 && begin_round(plan, false)) return true;
    owes_young_store_ = false;
    return begin_tour(plan);
  }
  use_script(std::move(continuations_.back()), {}, plan);
  continuations_.pop_back();
  stage_ = Stage::kContinues;
  return true;
}

Result<std::optional<std::size_t>> FolderPlanner::find_suspect(
    const Plan& plan, const History& history, const std::function<bool()>& is_stopped) {
  ImageJudge judge(script_, history, table_.api, disk_.disk_traits().detects_corruption);
  std::optional<std::size_t> suspect;
  ImageFlaw worst = ImageFlaw::kNone;
  const Time began = pace_.work();
  std::size_t images_read = 0;
  bool may_be_closed = false;
  std::vector<std::size_t> sound;  // the cases whose images have opened
  auto images = cases_by_image(cases_, script_.calls.size(), plan.seed);
  if (tour_) keep_images_of_tour(cases_, script_.calls, images);
  for (const auto& cases : images) {
    const bool is_owed =
        ((tour_ || budget_ != Budget::kTime) && images_read++ < kImagesLeast) || lacks_images();
    const Time until = began + (is_owed ? 10 : 1) * kImagesTime;
    if (worst == ImageFlaw::kFailure || is_stopped() || pace_.work() > until) break;
    const std::size_t image = cases_[cases.front()].image;
    const auto is_damaged = [&](std::size_t i) { return cases_[i].kind == FaultKind::kCorruption; };
    const auto reads =
        std::span(judge.reads())
            .first(judge.reads().size() -
                   (std::ranges::any_of(cases, is_damaged) ? script_.strict_reads() : 0));
    std::string refusal;
    for (const bool in_new_process : {false, true}) {
      const Result<ImageReading> reading = disk_.read_image(image, reads, in_new_process);
      if (reading.has_error()) return reading.error();
      may_be_closed = may_be_closed || in_new_process || reading->has_error;
      if (!in_new_process) refusal = without_digits(reading->refusal);
      std::vector<std::size_t> unknown = cases;
      std::erase_if(unknown, [&](std::size_t i) {
        return known_refusals_.contains(cause_of_refusal(refusal, cases_[i], script_.calls));
      });
      if (unknown.empty()) break;
      const Result<FlawedCase> flawed = worst_case(cases_, unknown, *reading, judge);
      // The user's model needs an open store, which an earlier image may have taken away.
      if (flawed.has_error() && !may_be_closed)
        return Error(flawed.error().code, "the model failed: " + flawed.error().text);
      if (flawed.has_error()) return suspect;
      if (flawed->flaw <= worst) break;
      if (!in_new_process) continue;
      worst = flawed->flaw;
      suspect = flawed->number;
      suspect_refusal_ = cause_of_refusal(refusal, cases_[*suspect], script_.calls);
    }
    ++news_[static_cast<std::size_t>(cases_[cases.front()].kind)].images;
    if (lacks_images()) --images_required_;
    const bool is_torn =
        std::ranges::all_of(cases, [&](std::size_t i) { return cases_[i].may_be_torn; });
    if (!tour_ && is_torn && refusal.empty() && continuations_.size() < kContinuationsMax)
      continuations_.push_back(script_.continued_after(cases_[cases.front()]));
    if (!tour_ && refusal.empty()) sound.insert(sound.end(), cases.begin(), cases.end());
  }
  add_power_losses_after_kills(sound, plan.seed,
                               is_claimed(history.declared, Guarantee::kRealTime));
  return suspect;
}

// Most kills leave the same things unsynced, so each kind of loss gets a run before any gets two.
void FolderPlanner::add_power_losses_after_kills(const std::vector<std::size_t>& cases,
                                                 std::uint64_t seed, bool reads_bind) {
  std::map<std::string, std::vector<std::size_t>> by_loss;
  for (const std::size_t i : cases) {
    if (!cases_[i].unsynced.empty()) by_loss[without_digits(cases_[i].unsynced)].push_back(i);
  }
  if (by_loss.empty()) return;
  ShapeDraws draws(seed);
  const std::size_t first = draws.below(by_loss.size());
  const bool writes_first = draws.one_in(4) == reads_bind;
  const std::size_t most = owes_young_store_ && script_.aging_calls == 0
                               ? kLossesOfFirstYoungStoreMax
                               : kLossesAfterKillsMax;
  for (std::size_t i = 0; i < std::min(most, 2 * by_loss.size()); ++i) {
    const auto place = static_cast<std::ptrdiff_t>((first + i) % by_loss.size());
    const ImageCase& kill = cases_[draws.pick(std::next(by_loss.begin(), place)->second)];
    const bool writes = (i < by_loss.size()) == writes_first;
    continuations_.push_back(writes ? script_.continued_after(kill) : script_.reread_after(kill));
  }
}

void FolderPlanner::add_news(FaultTallies& tallies, Coverage& coverage) {
  for (const auto& [site, errors] : sweep_.take_news())
    coverage.faults_at_site[std::string(to_string(FaultKind::kIoError))][site] += errors;
  for (std::size_t i = 0; i < tallies.size(); ++i) {
    tallies[i].images += std::exchange(news_[i].images, 0);
  }
}

}  // namespace causalcheck
