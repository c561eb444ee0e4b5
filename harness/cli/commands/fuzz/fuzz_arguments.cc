#include "harness/cli/commands/fuzz/fuzz_arguments.h"

#include <chrono>
#include <optional>
#include <string_view>

#include "harness/campaign/artifacts.h"
#include "harness/campaign/planner/default_budget.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/environment.h"
#include "harness/cli/output.h"
#include "harness/faults/disk_faults.h"
#include "harness/run/fresh_name.h"
#include "harness/shrink/budget.h"
#include "harness/support/files/files.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

bool names_race(const FuzzArguments& a) { return a.program.contains(':'); }

/// Understands which seeds to run and for how long.
std::optional<Refusal> take_extent(const FuzzArguments& a, CampaignOptions& options) {
  if (!a.seeds.empty() && !(a.seed.empty() && a.runs.empty())) {
    return Refusal::because(
        "--seeds sets both the first seed and the number of runs; leave out --seed and --runs");
  }
  options.first_seed = a.seed.empty() ? fresh_seed() : 0;
  if (!a.seed.empty()) {
    const Attempt<std::uint64_t> seed = parse_number(a.seed, "--seed");
    if (!seed) return seed.error();
    options.first_seed = *seed;
    if (a.time.empty() && a.runs.empty()) options.runs = 1;
  }
  if (!a.seeds.empty()) {
    const Attempt<SeedRange> range = parse_seeds(a.seeds);
    if (!range) return range.error();
    options.first_seed = range->first;
    options.runs = range->last - range->first + 1;
    if (*options.runs == 0) return Refusal::because("--seeds: that is every seed there is");
  }
  if (!a.runs.empty()) {
    const Attempt<std::uint64_t> runs = parse_count(a.runs, "--runs");
    if (!runs) return runs.error();
    options.runs = *runs;
  }
  if (!a.time.empty()) {
    const Attempt<std::chrono::nanoseconds> time = parse_duration(a.time);
    if (!time) return Refusal::because("--time: " + time.error().text);
    options.time = *time;
  } else if (!options.runs && !a.every_interleaving) {
    use_default_budget(options);
  }
  if (!a.max_time.empty()) {
    if (a.every_interleaving) {
      return Refusal::because("--max-time does not apply to --every-interleaving");
    }
    const Attempt<std::chrono::nanoseconds> time = parse_duration(a.max_time);
    if (!time) return Refusal::because("--max-time: " + time.error().text);
    options.max_time = *time;
    options.is_max_time_given = true;
  }
  options.plans_evidence = true;
  if (!a.shard.empty()) {
    const Attempt<Shard> shard = parse_shard(a.shard);
    if (!shard) return shard.error();
    options.shard = shard->index;
    options.shards = shard->count;
  }
  return std::nullopt;
}

/// Understands what comes before the seeds, or in their place.
std::optional<Refusal> take_search(const FuzzArguments& a, CampaignOptions& options) {
  if (!a.small_first.empty() && a.small_first != "yes" && a.small_first != "no") {
    return Refusal::because("--small-first: use yes or no");
  }
  if (!a.strategy.empty() && a.strategy != "plain") {
    const std::optional<StrategyKind> kind = parse_strategy_kind(a.strategy);
    if (!kind || kind == StrategyKind::kDetours || kind == StrategyKind::kSearch) {
      return Refusal::because(
          "--strategy: use rare-paths, plain, swarm, uniform, priorities, stall, stay or "
          "partial-order");
    }
    options.plan.strategy = kind;
  }
  if (a.every_interleaving) options.first_seed = 1;
  if (a.program.empty()) return std::nullopt;
  if (names_race(a)) {
    options.plan.clients = 1 + static_cast<std::uint32_t>(std::ranges::count(a.program, ','));
    return std::nullopt;
  }
  const Attempt<CallProgram> program = parse_program(a.program);
  if (!program) return Refusal::because("--program: " + program.error().text);
  options.plan.clients = static_cast<std::uint32_t>(program->size());
  return std::nullopt;
}

/// Understands how far violations are shrunk.
std::optional<Refusal> take_shrinking(const FuzzArguments& a, CampaignOptions& options) {
  ShrinkOptions shrink;
  if (a.shrink_time == "0" || a.shrink_time == "0s" || a.shrink_time == "0ms") return std::nullopt;
  if (!a.shrink_time.empty()) {
    const Attempt<std::chrono::nanoseconds> time = parse_duration(a.shrink_time);
    if (!time) return Refusal::because("--shrink-time: " + time.error().text);
    shrink.time = *time;
  } else {
    follow_gains(shrink);
  }
  if (!a.shrink_runs.empty()) {
    const Attempt<std::uint64_t> runs = parse_number(a.shrink_runs, "--shrink-runs");
    if (!runs) return runs.error();
    shrink.runs_max = *runs;
  }
  if (shrink.time.count() > 0 && shrink.runs_max > 0) options.shrink = shrink;
  return std::nullopt;
}

/// Whether everything that the campaign is to leave can be written where it should be.
Attempt<void> check_outputs(const FuzzArguments& a) {
  struct Output {
    std::string_view flag;
    const std::string& path;
  };
  for (const Output& file : {Output{"--history", a.history}, Output{"--junit", a.junit}}) {
    if (const Attempt<void> can = expect_writable(file.flag, file.path); !can) return can.error();
  }
  for (const Output& folder :
       {Output{"--html", a.html}, Output{"--out", a.out}, Output{"--corpus", a.corpus}}) {
    if (folder.path.empty()) continue;
    if (folder.path == "-") {
      return Refusal::because(std::string(folder.flag) + ": a folder is needed, and '-' is none");
    }
    if (const Attempt<void> can = expect_writable_folder(folder.path); !can) {
      return Refusal::because(std::string(folder.flag) + ": " + can.error().text);
    }
  }
  return {};
}

}  // namespace

Attempt<CampaignOptions> campaign_of(const FuzzArguments& a) {
  const Attempt<Judging> judging = understand(is_sync_engine(a.backend) ? JudgingWords() : a.words);
  if (!judging) return judging.error();
  CampaignOptions options;
  std::vector<std::string> variables = a.environment;
  if (!a.upgrade_from.empty()) variables.push_back(kOldVersionVariable + ('=' + a.upgrade_from));
  const Attempt<Environment> environment = set_environment(variables);
  if (!environment) return environment.error();
  options.plan.environment = *environment;
  options.plan.backend = a.backend;
  options.plan.clients = a.clients;
  options.plan.events = a.events;
  options.plan.topics = a.topics;
  options.plan.pipeline = a.pipeline;
  options.plan.kind = a.kind;
  options.jobs = a.jobs;
  if (!a.history.empty()) options.first_history = std::make_shared<std::string>();
  options.on_violation = a.keep_going ? OnViolation::kKeepGoing : OnViolation::kStop;
  options.settings = judging->settings;
  options.plan.deletes = options.settings.deletes != Deletes::kNone;
  options.grounding = judging->grounding;
  options.out = a.out;
  const Attempt<RunLimits> limits = parse_limits(a.limits);
  if (!limits) return limits.error();
  options.limits = *limits;
  if (!a.known.empty()) {
    Attempt<std::vector<KnownFailure>> known = read_known_failures(a.known);
    if (!known) return Refusal::because("--known: " + known.error().text);
    options.known = *std::move(known);
    options.known_file = a.known;
  }
  if (const std::optional<Refusal> problem = take_extent(a, options)) return *problem;
  if (const std::optional<Refusal> problem = take_search(a, options)) return *problem;
  if (const std::optional<Refusal> problem = take_shrinking(a, options)) return *problem;
  if (!a.confirm_time.empty()) {
    if (a.every_interleaving) {
      return Refusal::because("--confirm-time does not apply to --every-interleaving");
    }
    const bool is_off = a.confirm_time == "0" || a.confirm_time == "0s";
    const Attempt<std::chrono::nanoseconds> time =
        is_off ? Attempt<std::chrono::nanoseconds>(std::chrono::nanoseconds())
               : parse_duration(a.confirm_time);
    if (!time) return Refusal::because("--confirm-time: " + time.error().text);
    options.confirm_time = *time;
  }
  if (const Attempt<void> valid = validate(options); !valid) return valid.error();
  if (const Attempt<void> writable = check_outputs(a); !writable) return writable.error();
  return options;
}

SearchScope scope_of(const FuzzArguments& a, const CampaignOptions& options) {
  SearchScope scope = a.scope;
  if (names_race(a)) {
    scope.only_race = a.program;
  } else if (!a.program.empty()) {
    scope.only = parse_program(a.program).value();
  }
  scope.runs_max = options.runs;
  return scope;
}

bool begins_small(const FuzzArguments& a, const CampaignOptions& options) {
  if (options.subject_kind != SubjectKind::kBackend || options.shard != 0) return false;
  if (!a.kind.empty()) return false;
  if (!a.small_first.empty()) return a.small_first == "yes";
  const bool names_every_run = (!a.seed.empty() || !a.seeds.empty()) && options.runs;
  return !names_every_run;
}

std::string command_of(const FuzzArguments& a, const CampaignOptions& options) {
  std::string command = seeds_command(options, {options.first_seed, options.runs});
  if (a.every_interleaving && options.runs) command += " --runs " + std::to_string(*options.runs);
  if (options.time) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*options.time).count();
    command += " --time " + shell_word(a.time.empty() ? std::to_string(seconds) + "s" : a.time);
  }
  if (options.max_time) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*options.max_time).count();
    command += " --max-time " + std::to_string(seconds) + "s";
  }
  if (options.subject_kind == SubjectKind::kBackend && options.shard == 0 && a.kind.empty()) {
    // The command names its seed, so its own default may be another.
    const bool small = begins_small(a, options);
    if (small == options.runs.has_value())
      command += small ? " --small-first yes" : " --small-first no";
  }
  if (a.jobs != 1) command += " --jobs " + std::to_string(a.jobs);
  if (!a.shard.empty()) command += " --shard " + shell_word(a.shard);
  if (a.keep_going) command += " --keep-going";
  if (!a.junit.empty()) command += " --junit " + shell_word(a.junit);
  if (a.out != FuzzArguments{}.out) command += " --out " + shell_word(a.out);
  if (!a.corpus.empty()) command += " --corpus " + shell_word(a.corpus);
  if (!a.shrink_time.empty()) command += " --shrink-time " + shell_word(a.shrink_time);
  if (!a.confirm_time.empty()) command += " --confirm-time " + shell_word(a.confirm_time);
  if (!a.shrink_runs.empty()) command += " --shrink-runs " + shell_word(a.shrink_runs);
  return command;
}

}  // namespace causalcheck::cli
