#include "harness/search/search.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "harness/campaign/shards/checkpoint.h"
#include "harness/search/search_subject.h"
#include "harness/search/searched_programs.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

// From one client to the next, where a backend reads their clocks.
constexpr std::int32_t kClocksApartMs = 200;

bool has_any_of(std::string_view letters, const std::string& calls) {
  return calls.find_first_of(letters) != std::string::npos;
}

Attempt<void> validate_scope(const PlanOptions& plan, const SearchScope& scope) {
  struct Range {
    const char* name;
    std::uint32_t value, low, high;
  };
  for (const Range& r :
       {Range{"clients", plan.clients, 1, kProgramClientsMax},
        Range{"topics", plan.topics, 1, kProgramTopicsMax},
        Range{"calls", scope.calls, 1, kProgramCallsMax},
        Range{"surprises", scope.surprises, plan.faults.empty() ? 0U : 1U, kSurprisesMax}}) {
    if (r.value >= r.low && r.value <= r.high) continue;
    return Refusal::because(fmt::format("in this search {} must be from {} to {}, not {}", r.name,
                                        r.low, r.high, r.value));
  }
  if (scope.kinds.find_first_not_of("wrdc") != std::string::npos ||
      !has_any_of("wdc", scope.kinds)) {
    return Refusal::because(
        "the kinds of calls are letters, as in wrd, of which one has to write: w writes, r reads, "
        "d "
        "deletes, c writes on a condition");
  }
  return {};
}

std::string search_flags(const CampaignOptions& options, const SearchScope& scope) {
  const SearchScope usual;
  std::string flags = " --every-interleaving";
  if (!scope.only_race.empty()) {
    flags += " --program=" + shell_word(scope.only_race);
  } else if (scope.only.empty()) {
    flags += fmt::format(" --clients {} --calls {}", options.plan.clients, scope.calls);
    if (scope.kinds != usual.kinds) flags += " --call-kinds " + shell_word(scope.kinds);
  } else {
    flags += " --program=" + program_text(scope.only);
  }
  if (options.plan.topics > 1) flags += fmt::format(" --topics {}", options.plan.topics);
  if (scope.surprises != usual.surprises) flags += fmt::format(" --surprises {}", scope.surprises);
  if (scope.ignore_touches) flags += " --ignore-touches";
  return flags + judging_flags(options.plan, options.settings, options.grounding);
}

/// How far the search of each program is.
struct SearchPosition {
  struct Outcome {
    bool done = false;
    Explored explored{};
  };
  std::vector<Outcome> programs{};
  std::map<std::uint64_t, Explorer> begun{};  // by program; those that are not done

  void keep_in(Bookmark& bookmark) {
    for (Outcome& program : programs) {
      bookmark.keep(program.done);
      program.explored.keep_in(bookmark);
    }
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, explorer] : begun) numbers.push_back(number);
    bookmark.keep_all(numbers);
    for (const std::uint64_t number : numbers) begun[number].keep_in(bookmark);
  }
};

class ProgramSearch final : public SearchSubject {
 public:
  ProgramSearch(const CampaignOptions& options, SearchScope scope,
                std::shared_ptr<const SearchedPrograms> programs, const Backend& backend)
      : SearchSubject([this](std::uint64_t seed) { return begin(seed - 1); }),
        options_(options),
        scope_(std::move(scope)),
        programs_(std::move(programs)),
        declared_(backend.declare()),
        nodes_(static_cast<std::uint32_t>(backend.nodes().size())) {
    position_.programs.resize(programs_->all.size());
  }

  [[nodiscard]] std::optional<std::uint64_t> seeds() const override {
    return programs_->all.size();
  }
  std::string stage() override {
    const SearchTally now = tally();
    return fmt::format("{} of {} left", grouped(now.left()), counted(now.all.programs, "program"));
  }
  void restore(const CampaignResult& earlier) override;
  void conclude(CampaignResult& result) override;
  SearchTally tally() override;

 private:
  class Runs;

  [[nodiscard]] std::unique_ptr<GuidedRuns> begin(std::size_t program);
  [[nodiscard]] ExplorerOptions how_to_explore(const CallProgram& program) const;
  [[nodiscard]] bool spent() const { return scope_.runs_max && runs_ >= *scope_.runs_max; }

  const CampaignOptions& options_;
  const SearchScope scope_;
  const std::shared_ptr<const SearchedPrograms> programs_;  // the commands keep them, too
  const BackendDeclaration declared_;
  const std::uint32_t nodes_;
  std::uint64_t runs_before_ = 0;
  std::atomic<std::uint64_t> runs_{0};  // counted where they are limited
  std::mutex mutex_{};
  SearchPosition position_{};
  const SearchedProgram* broken_ = nullptr;
};

/// The runs of one program. Its explorer stays in the position until the program is done.
class ProgramSearch::Runs final : public GuidedRuns {
 public:
  Runs(ProgramSearch& search, Plan plan, Explorer& explorer)
      : search_(search), plan_(std::move(plan)), explorer_(explorer) {}

  [[nodiscard]] const Plan& plan() const override { return plan_; }
  Guide& guide() override { return explorer_; }
  Attempt<bool> go_on(const History& history, Verdict verdict) override {
    if (search_.scope_.runs_max) ++search_.runs_;
    Attempt<bool> more = explorer_.advance(history);
    if (!more) return more;
    const bool done = !*more || verdict == Verdict::kBreaks;
    if (!done) return !search_.spent() && ++runs_ != search_.scope_.runs_per_program;
    const std::lock_guard lock(search_.mutex_);
    search_.position_.programs[plan_.seed - 1] = {true, explorer_.explored()};
    search_.position_.begun.erase(plan_.seed - 1);
    return false;
  }

 private:
  ProgramSearch& search_;
  const Plan plan_;
  Explorer& explorer_;
  std::uint64_t runs_ = 0;
};

ExplorerOptions ProgramSearch::how_to_explore(const CallProgram& program) const {
  ExplorerOptions how{.surprises = scope_.surprises, .nodes = nodes_};
  how.time_matters = nodes_ > 1 || declared_.lag_max > Time::zero() || declared_.reads_clock;
  // Beyond writes and polls with slots, the checker asks in more ways which call came first.
  const Declaration judged = apply(options_.settings, promises_of(declared_));
  if (judged.slots == Slots::kNone || declared_.promises.reads == Reads::kFeed ||
      has_any_of("dc", program_text(program)) || options_.grounding != Grounding::kHappenedBefore) {
    how.equivalence = Equivalence::kCalls;
  }
  // The clients of a script wait for each other, which no footprint shows.
  if (scope_.ignore_touches || !options_.plan.faults.empty() || program.empty())
    how.equivalence = Equivalence::kNone;
  return how;
}

std::unique_ptr<GuidedRuns> ProgramSearch::begin(std::size_t program) {
  const std::lock_guard lock(mutex_);
  if (position_.programs[program].done || spent()) return nullptr;
  Plan plan = programs_->plan_of(program, options_.plan);
  plan.seed = program + 1;
  for (std::uint32_t i = 0; declared_.reads_clock && i < plan.clients; ++i) {
    plan.clock_offsets_ms.push_back(kClocksApartMs * static_cast<std::int32_t>(i));
  }
  Explorer& explorer =
      position_.begun.try_emplace(program, how_to_explore(plan.program)).first->second;
  return std::make_unique<Runs>(*this, std::move(plan), explorer);
}

SearchTally ProgramSearch::tally() {
  const std::lock_guard lock(mutex_);
  SearchTally sum{scope_};
  sum.runs_before = runs_before_;
  if (broken_ != nullptr) sum.broken = {broken_->text(), broken_->calls()};
  for (std::size_t i = 0; i < programs_->all.size(); ++i) {
    if (i % options_.shards != options_.shard) continue;
    const ProgramsTally size{programs_->all[i].callers(), programs_->all[i].calls()};
    if (sum.sizes.empty() || sum.sizes.back().callers != size.callers ||
        sum.sizes.back().calls != size.calls) {
      sum.sizes.push_back(size);
    }
    for (ProgramsTally* into : {&sum.sizes.back(), &sum.all}) {
      ++into->programs;
      if (position_.programs[i].done) ++into->done;
      into->explored.add(position_.programs[i].explored);
    }
  }
  return sum;
}

void ProgramSearch::restore(const CampaignResult& earlier) {
  runs_before_ = earlier.summary.runs;
  Bookmark bookmark(earlier.position);
  SearchPosition kept = position_;
  kept.keep_in(bookmark);
  const bool in_range = kept.begun.empty() || kept.begun.rbegin()->first < programs_->all.size();
  // Otherwise every program is searched again.
  if (bookmark.used_up() && in_range) position_ = std::move(kept);
}

void ProgramSearch::conclude(CampaignResult& result) {
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [program, explorer] : position_.begun) {
      position_.programs[program].explored = explorer.explored();
    }
    // A plan of the corpus has any seed.
    const std::uint64_t first = result.found.empty() ? 0 : result.found.front().seed;
    if (first > 0 && first <= programs_->all.size()) broken_ = &programs_->all[first - 1];
  }
  const SearchTally now = tally();
  result.seeds_done = 0;  // the position says which programs are done
  result.summary.interleaves =
      false;  // all switches are tried, even where no call has room for one
  if (std::optional<RunFailure>& failure = result.failure) {
    const std::size_t program =
        std::min<std::size_t>(result.failed_seed, programs_->all.size()) - 1;
    if (failure->is_livelock) {
      failure->kind = RunFailure::Kind::kMisuse;
      failure->text += "\nA client that waits for another one has to sleep, not to yield.";
    }
    failure->text.insert(0, "program " + programs_->all[program].text() + ": ");
    return;
  }
  result.verdict = judge_campaign(result.summary);
  if (now.left() == 0) return;
  if (result.verdict.verdict != Verdict::kBreaks) {
    doubt(fmt::format("nothing broke, with {} of {} left", grouped(now.left()),
                      counted(now.all.programs, "program")),
          result.verdict);
  } else if (options_.on_violation == OnViolation::kStop) {
    return;
  }
  Bookmark bookmark;
  const std::lock_guard lock(mutex_);
  position_.keep_in(bookmark);
  result.position = bookmark.numbers();
}

}  // namespace

Attempt<std::shared_ptr<SearchSubject>> use_search(const SearchScope& scope, Backend& backend,
                                                   CampaignOptions& options) {
  if (const Attempt<void> valid = validate_scope(options.plan, scope); !valid) return valid.error();
  Attempt<SearchedPrograms> programs = programs_for(backend, options, scope);
  if (!programs) return programs.error();
  const auto all = std::make_shared<const SearchedPrograms>(*std::move(programs));
  if (!options.again.seed) {
    options.again.seed = [options, scope, all](std::uint64_t seed) {
      SearchScope one = scope;
      const SearchedProgram& program = all->all.at(seed - 1);
      one.only = program.lists;
      if (program.is_race()) one.only_race = program.text();
      return search_command(options, one);
    };
  }
  const std::shared_ptr<SearchSubject> search =
      std::make_shared<ProgramSearch>(options, scope, all, backend);
  options.first_seed = 1;
  options.subject = search;
  options.subject_kind = SubjectKind::kSearch;
  options.subject_flags = search_flags(options, scope);
  return search;
}

Attempt<SearchResult> search_every_interleaving(const CampaignOptions& options,
                                                const SearchScope& scope) {
  if (const Attempt<void> valid = validate_scope(options.plan, scope); !valid) return valid.error();
  SearchResult result;
  Result<std::unique_ptr<Backend>> backend = options.make_backend();
  if (!backend) {
    result.campaign.failure = RunFailure{RunFailure::Kind::kBackend, backend.error().text};
    return result;
  }
  CampaignOptions campaign = options;
  campaign.earlier = nullptr;
  campaign.so_far = nullptr;
  const auto search = use_search(scope, **backend, campaign);
  if (!search) return search.error();
  campaign.make_backend = first_then(*std::move(backend), options.make_backend);
  std::optional<Checkpoint> checkpoint;
  Attempt<void> kept;
  if (scope.resumes && !options.out.empty()) {
    checkpoint.emplace(campaign, false, options.on_search);
    kept = checkpoint->open(record_of(campaign), Checkpoint::Mode::kResumeUnfinished);
    campaign.so_far = [&](const CampaignResult& so_far) { kept = checkpoint->save(so_far); };
  }
  result.campaign = run_campaign(campaign);
  result.tally = (*search)->tally();
  result.again = campaign.again;
  if (checkpoint && kept) kept = checkpoint->close(result.campaign);
  if (!kept) result.campaign.problems.push_back("the checkpoint: " + kept.error().text);
  if (checkpoint) result.tally.bookmark = checkpoint->left_to_resume();
  result.campaign.summary.runs -= result.tally.runs_before;
  return result;
}

std::string search_command(const CampaignOptions& options, const SearchScope& scope) {
  CampaignOptions search = options;
  search.subject_kind = SubjectKind::kSearch;
  search.subject_flags = search_flags(options, scope);
  return seeds_command(search, {});
}

Plan program_plan(const PlanOptions& options, const CallProgram& program) {
  Plan plan;
  plan.backend = options.backend;
  plan.clients = static_cast<std::uint32_t>(program.size());
  plan.topics = std::max(options.topics, topics_in(program));
  plan.events = calls_in(program);
  plan.strategy.kind = StrategyKind::kSearch;
  plan.faults = options.faults;
  plan.environment = options.environment;
  plan.program = program;
  return plan;
}

}  // namespace causalcheck
