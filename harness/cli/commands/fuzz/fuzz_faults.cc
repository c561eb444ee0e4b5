#include "harness/cli/commands/fuzz/fuzz_faults.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/campaign/machine_load.h"
#include "harness/cli/commands/fuzz/jobs_for_load.h"
#include "harness/faults/disk_faults.h"
#include "harness/faults/fails_over.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/file_system_choice.h"
#include "harness/faults/long_fault_options.h"
#include "harness/shrink/budget.h"
#include "harness/store/offers_api.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/owns_folder.h"
#include "harness/store/parsed_offers.h"
#include "harness/support/machine_limits.h"
#include "harness/workload/plan/long_fault.h"

namespace causalcheck::cli {
namespace {

/// A search has a scope of its own, and one kind of run need not meet each fault of a folder.
std::string fault_words(const FuzzArguments& a, const FaultPowers& powers) {
  const bool is_narrowed = a.every_interleaving || (!a.kind.empty() && !has_nodes(powers));
  return a.faults_given || is_narrowed ? a.faults : "default";
}

/// A cluster gets all its long faults unless the user names some.
bool has_default_of_cluster(const FuzzArguments& a, const FaultPowers& powers) {
  return !a.faults_given && a.long_faults != "none" && !a.every_interleaving &&
         powers.failover != nullptr && powers.failover->failover_traits().in_every_run;
}

/// So few events are not shared among several long faults.
bool has_one_long_fault(const FuzzArguments& a) {
  constexpr std::uint32_t kEventsOfOneFault = 200;
  return a.events_given && a.events <= kEventsOfOneFault;
}

// Each kind has to hit something, so a campaign without targeted runs gets no faults of requests.
FaultSet default_of_cluster(const CampaignOptions& options, const FaultPowers& powers) {
  constexpr FaultSet kOfRequests{FaultKind::kDelay, FaultKind::kReset, FaultKind::kTruncate};
  const bool is_untargeted = options.runs && (options.runs == 1 || options.shards > 1);
  return (powers.failover->failover_traits().kinds - kFaultsOutsideProfiles) |
         (powers.proxied == nullptr || is_untargeted ? FaultSet() : kOfRequests);
}

Attempt<FaultSet> kinds_asked_for(const FuzzArguments& a, const CampaignOptions& options,
                                  Backend& backend) {
  const FaultPowers powers = powers_of(backend);
  const FailoverTraits traits =
      powers.failover == nullptr ? FailoverTraits{} : powers.failover->failover_traits();
  const Attempt<std::vector<std::string>> names = choose_faults(fault_words(a, powers), backend);
  if (!names) return Refusal::because("--faults: " + names.error().text);
  FaultSet kinds = faults_of(*names);
  const bool has_long_faults = a.long_faults != "none";
  if (has_default_of_cluster(a, powers)) kinds = default_of_cluster(options, powers);
  if (has_one_long_fault(a) && (!a.faults_given || a.faults == "heavy"))
    kinds = kinds - (traits.kinds & kFaultsOfEveryRun);
  if (const FaultSet only_long = kinds & traits.kinds & kOnlyLongFaults;
      !has_long_faults && !only_long.empty()) {
    if (a.faults != "heavy") {
      return Refusal::because("--long-faults: a cluster meets " + to_string(only_long) +
                              " only as a long fault; leave out --long-faults none");
    }
    kinds = kinds - only_long;
  }
  if (a.upgrade_from.empty()) return kinds;
  if (powers.folder == nullptr || powers.folder->disk_faults() == nullptr ||
      powers.simulation != nullptr) {
    return Refusal::because(
        R"(--upgrade-from: it needs a store made from a folder, on plain threads; a cluster file has "upgrade")");
  }
  return kinds | FaultSet{FaultKind::kUpgrade};
}

/// How many nodes `backend` has, if they run in real time. Otherwise 0.
std::uint32_t real_time_nodes(Backend& backend) {
  const std::optional<NetworkOffer> network = offer_of(powers_of(backend).api).network;
  return network && network->is_real_time ? network->nodes : 0;
}

// One run may take longer than the usual budgets.
void use_real_time_budgets(const FuzzArguments& a, CampaignOptions& options) {
  if (a.time.empty() && options.time && options.max_time) {
    options.time = std::min<std::chrono::nanoseconds>(std::chrono::seconds(30), *options.max_time);
  }
  if (a.shrink_time.empty() && options.shrink) {
    options.shrink = {.runs_max = options.shrink->runs_max, .time = std::chrono::seconds(90)};
  }
}

}  // namespace

Attempt<void> use_faults(const FuzzArguments& a, Backend& backend, CampaignOptions& options) {
  const Attempt<FaultSet> kinds = kinds_asked_for(a, options, backend);
  if (!kinds) return kinds.error();
  options.plan.faults = names_of(*kinds);
  if (const FaultPowers powers = powers_of(backend);
      has_default_of_cluster(a, powers) || names_all_faults(fault_words(a, powers), powers)) {
    options.forbidden_faults = forbidden_faults(powers);
  }
  if (kinds->empty() && has_default_faults(powers_of(backend)) && !a.every_interleaving) {
    options.subject_flags += " --faults none";  // which is not the default there
  }
  if (real_time_nodes(backend) > 0) use_real_time_budgets(a, options);
  if (!a.file_system.empty()) {
    const Attempt<FileSystem> model =
        choose_file_system(a.file_system, options.plan.faults, backend);
    if (!model) return Refusal::because("--file-system: " + model.error().text);
    options.plan.file_system = *model;
  }
  const auto long_faults = choose_long_faults(a.long_faults, options.plan.faults, backend);
  if (!long_faults) return Refusal::because("--long-faults: " + long_faults.error().text);
  options.plan.long_faults = *long_faults;
  if (has_one_long_fault(a)) options.plan.long_faults.in_sequence = false;
  if (long_faults->one_in != 1 || powers_of(backend).simulation != nullptr) return {};
  // The usual times would be one or two runs.
  if (a.time.empty() && options.time && options.max_time) {
    if (a.max_time.empty()) options.max_time = std::chrono::minutes(5);
    options.time = std::min<std::chrono::nanoseconds>(std::chrono::minutes(1), *options.max_time);
  }
  if (!options.plan.long_faults.in_sequence) return {};
  if (a.shrink_time.empty() && options.shrink) {
    allow_for_long_faults(*options.shrink);
    // In real time a small gain may be luck, and is not worth another minute.
    if (powers_of(backend).remote == nullptr) options.shrink->time_max.reset();
  }
  if (!a.events_given) options.plan.events = events_of_sequence(*long_faults);
  return {};
}

void use_idle_processors(const FuzzArguments& a, Backend& backend, CampaignOptions& options) {
  OwnsFolder* const folder = powers_of(backend).folder;
  const DiskFaults* const disk = folder == nullptr ? nullptr : folder->disk_faults();
  if (a.jobs_given || options.runs || !options.time || !a.history.empty()) return;
  if (const std::uint32_t nodes = real_time_nodes(backend); nodes > 0) {
    constexpr std::uint32_t kNodesOfAProcessor = 16;  // they mostly wait
    options.jobs =
        std::clamp(kNodesOfAProcessor * usable_processors() / nodes, 2U, kAutomaticJobsMax);
    return;
  }
  const auto* const cluster = dynamic_cast<const OwnsCluster*>(&backend);
  const bool allows_copies = disk != nullptr ? disk->disk_traits().is_self_contained
                                             : cluster != nullptr && cluster->allows_copies();
  if (!allows_copies && !has_nodes(powers_of(backend))) return;
  options.jobs = automatic_jobs();
  if (cluster == nullptr) return;
  // A cluster mostly waits.
  options.jobs_for_load = [load = std::make_shared<JobsForLoad>(options.jobs)] {
    return load->jobs();
  };
  options.jobs = kAutomaticJobsMax;
}

}  // namespace causalcheck::cli
