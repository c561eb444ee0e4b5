// What follows from CampaignOptions: commands, limits, and whether they are valid.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "checker/visible.h"
#include "harness/campaign/campaign.h"
#include "harness/report/summary/summary_text.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/kind_table.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kJobsMax = 1024;
// What a run may take, whatever the limit: a store that syncs each write to a slow disk.
constexpr std::chrono::milliseconds kRunLimitPerEvent{20};

const char* disposable_flag(const CampaignOptions& options) {
  return options.subject_kind != SubjectKind::kSyncEngine && is_disposable_by_flag()
             ? " --disposable"
             : "";
}

}  // namespace

std::string seeds_command(const CampaignOptions& options, const SeedFlags& seeds) {
  std::string command = "causalcheck fuzz " + shell_word(options.plan.backend);
  if (options.subject_kind == SubjectKind::kBackend) {
    command = fuzz_command(options.plan, options.settings, options.grounding, seeds);
  } else if (options.subject_kind == SubjectKind::kSyncEngine) {
    command += seed_flags(seeds);
  }
  command += options.subject_flags + limit_flags(options.limits) + disposable_flag(options);
  return options.known_file.empty() ? command
                                    : command + " --known " + shell_word(options.known_file);
}

std::string again_command(const CampaignOptions& options, std::uint64_t seed) {
  return options.again.seed ? options.again.seed(seed) : seeds_command(options, {seed, 1});
}

std::string again_command(const CampaignOptions& options, const std::string& folder) {
  if (options.again.folder) return options.again.folder(folder);
  return replay_command(folder) + replay_flags(options);
}

std::string replay_flags(const CampaignOptions& options) {
  RunLimits timeouts{.call_timeout = options.limits.call_timeout,
                     .stall_timeout = options.limits.stall_timeout};
  const bool by_calls = options.grounding == Grounding::kInstrumentation;
  return limit_flags(timeouts) + disposable_flag(options) +
         (by_calls ? " --grounding instrumentation" : "");
}

std::chrono::milliseconds run_limit(const CampaignOptions& options) {
  if (const std::optional<Time> stall = options.limits.stall()) {
    // Calls that are open when a run on threads is given up need time to come back.
    const Time call = options.limits.call_timeout.value_or(CascadeTimes{}.call_deadline);
    return std::chrono::ceil<std::chrono::milliseconds>(*stall + 3 * call + options.stuck_after);
  }
  return std::max(options.run_limit, kRunLimitPerEvent * options.plan.events);
}

ThreadsLimits threads_limits(const CampaignOptions& options) {
  ThreadsLimits limits;
  limits.after_deadline = options.stuck_after;
  limits.run = run_limit(options) / 2;
  return limits;
}

RunnerOptions judged_as(const CampaignOptions& options, std::string instance) {
  return {.settings = options.settings,
          .grounding = options.grounding,
          .instance = std::move(instance),
          .times = options.times,
          .limits = threads_limits(options),
          .asked = options.limits,
          .stop = options.stop,
          .has_other_jobs = options.jobs > 1};
}

Attempt<void> validate(const CampaignOptions& options) {
  const auto refuse = [](std::string text) -> Attempt<void> {
    return Refusal::because(std::move(text));
  };
  if (const auto ok = validate(options.plan); !ok) return ok;
  if (!options.plan.kind.empty() && !parse_kind_of_run(options.plan.kind)) {
    return refuse(fmt::format("there is no kind of run \"{}\"; the kinds are {}",
                              visible(options.plan.kind), listed(names_of_all_kinds())));
  }
  if (options.jobs < 1 || options.jobs > kJobsMax) {
    return refuse(fmt::format("jobs must be from 1 to {}, not {}", kJobsMax, options.jobs));
  }
  if (options.shard >= options.shards) {
    return refuse(fmt::format("there is no shard {} of {}: they are counted from 0", options.shard,
                              options.shards));
  }
  if (options.runs && *options.runs == 0) return refuse("at least one run is needed");
  if (options.runs &&
      *options.runs - 1 > std::numeric_limits<std::uint64_t>::max() - options.first_seed) {
    return refuse("the seeds end beyond the largest one");
  }
  if (options.time && options.time->count() <= 0) return refuse("the time must not be zero");
  if (options.max_time && (!options.time || *options.max_time < *options.time)) {
    return refuse(
        "--max-time needs a time limit that is no longer than itself; add --time, or leave out "
        "--runs");
  }
  return {};
}

}  // namespace causalcheck
