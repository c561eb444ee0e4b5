#include "harness/search/search.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>
#include <typeinfo>
#include <utility>

#include "harness/campaign/summary_text.h"
#include "harness/key_value/key_value_backend.h"
#include "harness/object_log/object_log.h"
#include "harness/record/payload.h"
#include "harness/search/programs.h"
#include "harness/text/words.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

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

Attempt<std::vector<CallProgram>> programs_for(const Backend& backend,
                                               const CampaignOptions& options,
                                               const SearchScope& scope) {
  const BackendDeclaration declared = backend.declare();
  if (declared.execution != Execution::kDeterministic) {
    return Refusal::because(
        "this backend runs on threads, where the machine decides who goes on: its interleavings "
        "cannot be gone through. Fuzz it with seeds");
  }
  if (has_any_of("d", scope.only.empty() ? scope.kinds : program_text(scope.only)) &&
      (deletes_of(declared) == Deletes::kNone || !options.plan.deletes)) {
    return Refusal::because("this backend has no deletes: leave out the d");
  }
  if (!scope.only.empty()) return std::vector<CallProgram>(1, scope.only);
  ProgramSpace space{options.plan.clients, scope.calls};
  for (const char kind : std::string_view("wrdc")) {
    if (scope.kinds.find(kind) == std::string::npos) continue;
    const bool of_all_topics = kind == 'r' && declared.promises.reads == Reads::kFeed;
    for (std::uint32_t topic = 0; topic < (of_all_topics ? 1 : options.plan.topics); ++topic) {
      space.alphabet.push_back(
          {static_cast<ListedCall::Kind>(kind), static_cast<std::uint8_t>(topic)});
    }
  }
  // These two never tell their store who calls. Any other may give each client a node of its own.
  space.clients_alike = !declared.reads_clock && (typeid(backend) == typeid(ObjectLog) ||
                                                  typeid(backend) == typeid(KeyValueBackend));
  return all_programs(space);
}

// Tells builds apart: what one has gone through says nothing of the backend in another.
std::string this_build() {
  std::error_code error;
  const std::uintmax_t bytes = fs::file_size("/proc/self/exe", error);
  const fs::file_time_type linked = fs::last_write_time("/proc/self/exe", error);
  return fmt::format("causalcheck search, build {}-{:x}", bytes,
                     static_cast<std::uint64_t>(linked.time_since_epoch().count()));
}

// What a search has done; all of it goes into a bookmark.
struct Standing {
  struct Begun {
    std::uint64_t program = 0;
    Explorer explorer{};
  };
  struct Outcome {
    bool done = false;
    Explored explored{};
  };
  std::vector<Outcome> programs{};
  std::vector<Begun> begun{};
  CampaignSummary summary{};  // only what the verdict depends on

  void keep_in(Bookmark& bookmark) {
    for (Outcome& program : programs) {
      bookmark.keep(program.done);
      program.explored.keep_in(bookmark);
    }
    bookmark.keep_all(begun, [&](Begun& one) {
      bookmark.keep(one.program);
      one.explorer.keep_in(bookmark);
    });
    bookmark.keep(summary.runs, summary.vacuous);
    for (GuaranteeTally& g : summary.guarantees) {
      bookmark.keep(g.claimed, g.runs_judged, g.runs_could_fail, g.judged);
    }
    for (FaultTally& fault : summary.faults) bookmark.keep(fault.runs_armed, fault.hit);
  }
};

class ProgramSearch {
 public:
  ProgramSearch(const CampaignOptions& options, const SearchScope& scope,
                std::vector<CallProgram> programs, std::unique_ptr<Backend> backend)
      : options_(options),
        scope_(scope),
        programs_(std::make_shared<const std::vector<CallProgram>>(std::move(programs))),
        declared_(backend->declare()),
        nodes_(static_cast<std::uint32_t>(backend->nodes().size())),
        first_backend_(std::move(backend)) {
    standing_.programs.resize(programs_->size());
  }

  SearchResult run();

 private:
  class Runs;

  [[nodiscard]] CampaignOptions as_campaign();
  [[nodiscard]] std::unique_ptr<GuidedRuns> begin(std::size_t program);
  [[nodiscard]] ExplorerOptions how_to_explore(const CallProgram& program) const;
  [[nodiscard]] bool spent() const { return scope_.runs_max && runs_ >= *scope_.runs_max; }
  [[nodiscard]] SearchTally tally();
  [[nodiscard]] std::string bookmark_path() const;
  void open_bookmark(const std::string& path);
  void leave_bookmark(const std::string& path, SearchResult& result);
  void say(const std::string& text) const {
    if (options_.on_search) options_.on_search(text);
  }

  const CampaignOptions& options_;
  const SearchScope& scope_;
  const std::shared_ptr<const std::vector<CallProgram>> programs_;  // the commands keep them, too
  const BackendDeclaration declared_;
  const std::uint32_t nodes_;
  std::unique_ptr<Backend> first_backend_;
  std::atomic<std::uint64_t> runs_{0};  // counted where they are limited
  std::mutex mutex_{};
  Standing standing_{};
};

// Those of one program. Hands in how far it came when it goes.
class ProgramSearch::Runs final : public GuidedRuns {
 public:
  Runs(ProgramSearch& search, Plan plan, Standing::Begun begun)
      : search_(search), plan_(std::move(plan)), begun_(std::move(begun)) {}
  ~Runs() override {
    const std::lock_guard lock(search_.mutex_);
    search_.standing_.programs[begun_.program] = {done_, begun_.explorer.explored()};
    if (!done_) search_.standing_.begun.push_back(std::move(begun_));
  }
  Runs(const Runs&) = delete;
  Runs& operator=(const Runs&) = delete;

  [[nodiscard]] const Plan& plan() const override { return plan_; }
  Guide& guide() override { return begun_.explorer; }
  Attempt<bool> go_on(const History& history, Verdict verdict) override {
    if (search_.scope_.runs_max) ++search_.runs_;
    Attempt<bool> more = begun_.explorer.advance(history);
    if (!more) return more;
    done_ = !*more || verdict == Verdict::kBreaks;
    return !done_ && !search_.spent();
  }

 private:
  ProgramSearch& search_;
  const Plan plan_;
  Standing::Begun begun_;
  bool done_ = false;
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
  if (scope_.ignore_touches || !options_.plan.faults.empty()) how.equivalence = Equivalence::kNone;
  return how;
}

std::unique_ptr<GuidedRuns> ProgramSearch::begin(std::size_t program) {
  const std::lock_guard lock(mutex_);
  if (standing_.programs[program].done || spent()) return nullptr;
  Plan plan = program_plan(options_.plan, (*programs_)[program]);
  plan.seed = program + 1;
  for (std::uint32_t i = 0; declared_.reads_clock && i < plan.clients; ++i) {
    plan.clock_offsets_ms.push_back(kClocksApartMs * static_cast<std::int32_t>(i));
  }
  Standing::Begun begun{program, Explorer(how_to_explore(plan.program))};
  const auto earlier = std::ranges::find(standing_.begun, program, &Standing::Begun::program);
  if (earlier != standing_.begun.end()) {
    begun = std::move(*earlier);
    standing_.begun.erase(earlier);
  }
  return std::make_unique<Runs>(*this, std::move(plan), std::move(begun));
}

CampaignOptions ProgramSearch::as_campaign() {
  CampaignOptions campaign = options_;
  campaign.first_seed = 1;
  campaign.runs = programs_->size();
  campaign.shrink.reset();
  campaign.tries_again = false;
  campaign.so_far = nullptr;
  campaign.earlier = nullptr;
  campaign.guided = [this](std::uint64_t seed) { return begin(seed - 1); };
  campaign.make_backend = [this]() -> Result<std::unique_ptr<Backend>> {
    if (first_backend_ != nullptr) return std::move(first_backend_);
    return options_.make_backend();
  };
  if (!campaign.again.seed) {
    campaign.again.seed = [options = options_, scope = scope_,
                           all = programs_](std::uint64_t seed) {
      SearchScope one = scope;
      one.only = all->at(seed - 1);
      return search_command(options, one);
    };
  }
  if (options_.progress) {
    campaign.progress = [this](CampaignProgress progress) {
      const SearchTally now = tally();
      progress.stage =
          fmt::format("{} of {} left", grouped(now.left()), counted(now.all.programs, "program"));
      options_.progress(progress);
    };
  }
  return campaign;
}

SearchTally ProgramSearch::tally() {
  const std::lock_guard lock(mutex_);
  SearchTally sum{scope_};
  sum.runs_before = standing_.summary.runs;
  for (std::size_t i = 0; i < programs_->size(); ++i) {
    if (i % options_.shards != options_.shard) continue;
    const ProgramsTally size{callers_in((*programs_)[i]), calls_in((*programs_)[i])};
    if (sum.sizes.empty() || sum.sizes.back().callers != size.callers ||
        sum.sizes.back().calls != size.calls) {
      sum.sizes.push_back(size);
    }
    for (ProgramsTally* into : {&sum.sizes.back(), &sum.all}) {
      ++into->programs;
      if (standing_.programs[i].done) ++into->done;
      into->explored.add(standing_.programs[i].explored);
    }
  }
  return sum;
}

// Named after all that decides which runs are made and how they are judged. Empty: there is none.
std::string ProgramSearch::bookmark_path() const {
  if (!scope_.resumes || options_.out.empty()) return {};
  std::string asked =
      fmt::format("{} {}/{}", search_command(options_, scope_), options_.shard, options_.shards);
  for (const KnownFailure& known : options_.known) {
    if (!known.is_over) asked += ' ' + known.fingerprint;
  }
  return (fs::path(options_.out) / ("search-" + hex_hash(asked) + ".bookmark")).string();
}

void ProgramSearch::open_bookmark(const std::string& path) {
  std::error_code error;
  if (!fs::exists(path, error)) return;
  Attempt<Bookmark> bookmark = Bookmark::read(path, this_build());
  if (!bookmark) return say(bookmark.error().text + "; the search begins anew");
  Standing kept = standing_;
  kept.keep_in(*bookmark);
  if (!bookmark->used_up()) return say(path + " is of another search; this one begins anew");
  standing_ = std::move(kept);
  say("going on where this search stopped; to begin anew, remove " + path);
}

// Only a search without any finding may be continued: the next one would not tell of it.
void ProgramSearch::leave_bookmark(const std::string& path, SearchResult& result) {
  const CampaignSummary& s = standing_.summary;
  if (result.campaign.failure) return;
  if (result.tally.left() == 0 || s.broke + s.cut_off + s.contaminated > 0) {
    std::error_code error;
    fs::remove(path, error);
    if (error) result.campaign.problems.push_back(path + " was not removed: " + error.message());
    return;
  }
  Bookmark bookmark;
  standing_.keep_in(bookmark);
  if (const Attempt<void> written = bookmark.write(path, this_build()); written) {
    result.tally.bookmark = path;
  } else {
    result.campaign.problems.push_back("the search cannot be continued: " + written.error().text);
  }
}

SearchResult ProgramSearch::run() {
  const std::string path = bookmark_path();
  if (!path.empty()) open_bookmark(path);
  const CampaignOptions campaign = as_campaign();
  SearchResult result{run_campaign(campaign), tally(), campaign.again};
  standing_.summary.merge(result.campaign.summary);
  result.campaign.summary.guarantees = standing_.summary.guarantees;
  CampaignVerdict& verdict = result.campaign.verdict;
  if (std::optional<RunFailure>& failure = result.campaign.failure) {
    const std::size_t program =
        std::min<std::size_t>(result.campaign.failed_seed, programs_->size()) - 1;
    if (failure->text.starts_with("livelock")) {
      failure->kind = RunFailure::Kind::kMisuse;
      failure->text += "\nA client that waits for another one has to sleep, not to yield.";
    }
    failure->text.insert(0, "program " + program_text((*programs_)[program]) + ": ");
  } else if (result.tally.left() == 0) {
    // All switches were tried, even where no call has room for one.
    verdict = judge_campaign(standing_.summary, false, options_.plan.clients);
  } else if (verdict.verdict != Verdict::kBreaks) {
    verdict = {Verdict::kUnknown,
               fmt::format("nothing broke, with {} of {} left", grouped(result.tally.left()),
                           counted(result.tally.all.programs, "program"))};
  }
  if (!path.empty()) leave_bookmark(path, result);
  return result;
}

}  // namespace

Attempt<SearchResult> search_every_interleaving(const CampaignOptions& options,
                                                const SearchScope& scope) {
  if (const Attempt<void> valid = validate_scope(options.plan, scope); !valid) return valid.error();
  Result<std::unique_ptr<Backend>> backend = options.make_backend();
  if (!backend) {
    SearchResult none;
    none.campaign.failure = RunFailure{RunFailure::Kind::kBackend, backend.error().text};
    return none;
  }
  Attempt<std::vector<CallProgram>> programs = programs_for(**backend, options, scope);
  if (!programs) return programs.error();
  return ProgramSearch(options, scope, *std::move(programs), *std::move(backend)).run();
}

std::string search_command(const CampaignOptions& options, const SearchScope& scope) {
  const SearchScope usual;
  std::string command =
      "causalcheck fuzz " + shell_word(options.plan.backend) + " --every-interleaving";
  if (scope.only.empty()) {
    command += fmt::format(" --clients {} --calls {}", options.plan.clients, scope.calls);
    if (scope.kinds != usual.kinds) command += " --call-kinds " + shell_word(scope.kinds);
  } else {
    command += " --program=" + program_text(scope.only);
  }
  if (options.plan.topics > 1) command += fmt::format(" --topics {}", options.plan.topics);
  if (scope.surprises != usual.surprises)
    command += fmt::format(" --surprises {}", scope.surprises);
  if (scope.ignore_touches) command += " --ignore-touches";
  command += judging_flags(options.plan, options.settings, options.grounding);
  command += limit_flags(options.limits);
  if (!options.known_file.empty()) command += " --known " + shell_word(options.known_file);
  return command;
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
