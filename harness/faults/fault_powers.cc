#include "harness/faults/fault_powers.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "checker/consistency.h"
#include "checker/model/table_offer.h"
#include "harness/faults/disk_faults.h"
#include "harness/faults/fails_over.h"
#include "harness/key_value_store.h"
#include "harness/run/record/listed_entries.h"
#include "harness/store/call.h"
#include "harness/store/contract_in_effect.h"
#include "harness/store/offers_api.h"
#include "harness/store/owns_folder.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/store/simulated.h"
#include "harness/support/text/nearest_word.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

constexpr FaultSet kLight{FaultKind::kDelay, FaultKind::kDropAnswer, FaultKind::kSkew};
// In a simulation these strike below the program's code, or not at all.
constexpr FaultSet kOfStorageCalls{
    FaultKind::kDelay,       FaultKind::kDropRequest, FaultKind::kDropAnswer,
    FaultKind::kLateRequest, FaultKind::kRefuse,      FaultKind::kReset,
    FaultKind::kTruncate,    FaultKind::kPartition,   FaultKind::kFlip};

FaultSet declared_faults(const FaultPowers& powers) {
  const DiskFaults* const disk = powers.folder == nullptr ? nullptr : powers.folder->disk_faults();
  const bool detects = disk != nullptr && disk->disk_traits().detects_corruption;
  return detects ? FaultSet{FaultKind::kCorruption} & can_undergo(powers) : FaultSet();
}

/// What a table promises to survive by its silence, whether or not this machine can inject it.
FaultSet faults_by_default(const FaultPowers& powers) {
  const TableOffer offer = offer_of(powers.api);
  if (offer.network) return default_network_faults(offer);
  if (offer.json["s3"].is_true()) return {FaultKind::kDropAnswer, FaultKind::kRestartClient};
  return offer.is_in_folder && powers.folder != nullptr ? kFaultsSurvivedByDefault : FaultSet();
}

// What a profile stands for with such a backend; none for other words.
std::optional<FaultSet> profile_of(std::string_view word, const FaultPowers& powers) {
  if (word == "default")
    return (faults_by_default(powers) & can_undergo(powers)) | declared_faults(powers);
  if (word == "none") return FaultSet();
  if (word == "light") return kLight & can_undergo(powers);
  if (word != "heavy") return std::nullopt;
  FaultSet heavy = (can_undergo(powers) - kFaultsOutsideProfiles) | declared_faults(powers);
  // S3 applies a request once. Only a client library or a proxy that retries it doubles it.
  if (powers.simulation != nullptr) heavy.erase(FaultKind::kDuplicate);
  return heavy;
}

Attempt<void> add_kind(std::string_view word, const FaultPowers& powers, FaultSet& kinds) {
  const FaultSet fatal = faults_not_survived(offer_of(powers.api).contract);
  const auto kind = parse_fault_kind(word);
  if (!kind) {
    if (const auto profile = profile_of(word, powers)) {
      kinds = kinds | (*profile - fatal);
      return {};
    }
    std::vector<std::string> known = names_of(all_faults());
    known.insert(known.end(), {"none", "light", "heavy"});
    return Refusal::because(
        fmt::format("there is no fault \"{}\"; known are the profiles none, light and heavy, or a "
                    "list of {}{}",
                    word, to_string(all_faults()), did_you_mean(word, known, '"')));
  }
  if (const std::string_view lacks = lacks_for(*kind, powers); !lacks.empty()) {
    return Refusal::because(fmt::format("this backend does not support {}: {}; it supports {}",
                                        word, lacks, to_string(can_undergo(powers))));
  }
  if (fatal.contains(*kind))
    return Refusal::because(fmt::format("the contract's survives leaves out {}", word));
  kinds.insert(*kind);
  return {};
}

/// As `lacks_for`, of the kinds that need a store in a folder or a cluster file.
std::string_view lacks_for_disk_fault(FaultKind kind, const FaultPowers& powers) {
  if (powers.failover != nullptr && powers.failover->failover_traits().kinds.contains(kind)) {
    return "";
  }
  if (kind == FaultKind::kDiskLoss)
    return R"(it needs a cluster file with "survives_disk_loss", and several nodes)";
  if (kind == FaultKind::kMembership)
    return R"(it needs a cluster file with "join" and "leave", and several nodes)";
  if (kind == FaultKind::kShutdown) return "it needs a cluster file";
  if (kind == FaultKind::kBadLink)
    return "it needs a cluster file with several nodes, and --simulate";
  if (kind == FaultKind::kBadClock) return "it needs a cluster file, and --simulate";
  const DiskFaults* const disk = powers.folder == nullptr ? nullptr : powers.folder->disk_faults();
  if (powers.folder != nullptr && disk == nullptr) return "it needs plain threads";
  if (kind == FaultKind::kUpgrade) {
    return disk != nullptr && disk->disk_traits().has_old_version
               ? ""
               : R"(it needs a store made from a folder and --upgrade-from, or a cluster file with "upgrade")";
  }
  if (kind == FaultKind::kCorruption) {
    if (disk == nullptr) return "it needs a store made from a folder";
    if (powers.api == nullptr) return "";
    const std::vector<Invocation> methods = methods_in(offer_of(powers.api));
    return std::ranges::count(methods, ApiVerb::kGet, &Invocation::verb) > 0
               ? ""
               : "it needs put and get";
  }
  if (kind == FaultKind::kSlowDisk && disk != nullptr && powers.api == nullptr)
    return "it needs a table";
  if (disk != nullptr) return powers.folder->why_no_power_loss();
  return "it needs a store made from a folder, or a cluster file whose start command uses {data}";
}

template <class Object>
FaultPowers with_interfaces(Object& object, FaultPowers powers) {
  const auto add = [&object]<class Power>(Power*& power) {
    if (power == nullptr) power = dynamic_cast<Power*>(&object);
  };
  std::apply(
      [&](auto&... power) { (add(power), ...); },
      std::tie(powers.crash, powers.power, powers.pause, powers.partition, powers.lag, powers.store,
               powers.links, powers.proxied, powers.reports_crashes, powers.servers,
               powers.whole_logs, powers.folder, powers.failover, powers.keys, powers.api));
  return powers;
}

bool is_map(const TableOffer& offer) {
  const std::vector<Invocation> methods = methods_in(offer);
  return std::ranges::count(methods, ApiVerb::kPut, &Invocation::verb) > 0 &&
         std::ranges::count(methods, ApiVerb::kGet, &Invocation::verb) > 0;
}

bool can_die_in_call(const FaultPowers& powers) {
  if (powers.simulation == nullptr ||
      !powers.simulation->storage_faults().contains(FaultKind::kRestartClient))
    return false;
  const TableOffer offer = offer_of(powers.api);
  const Declaration declared =
      with_contract(powers.declared.promises, contract_in_effect(offer.json, powers.declared));
  return offer.connects && is_claimed(declared, Guarantee::kRealTime);
}

}  // namespace

FaultPowers with_powers_of(KeyValueStore& store, FaultPowers own) {
  return with_interfaces(store, std::move(own));
}

FaultPowers with_powers_of(ObjectStore& store, FaultPowers own) {
  return with_interfaces(store, std::move(own));
}

FaultPowers powers_of(Backend& backend) {
  FaultPowers powers = with_interfaces(backend, {});
  if (auto* lends = dynamic_cast<LendsFaultPowers*>(&backend)) powers = lends->fault_powers(powers);
  powers.declared = backend.declare();
  if (powers.declared.execution != Execution::kThreads) powers.proxied = nullptr;
  const bool has_timers =
      powers.declared.execution == Execution::kThreads || powers.simulation != nullptr;
  if (powers.failover != nullptr &&
      (!has_timers ||
       (backend.nodes().size() < 2 && !powers.failover->failover_traits().in_every_run))) {
    powers.failover = nullptr;
  }
  return powers;
}

std::string_view lacks_for(FaultKind kind, const FaultPowers& powers) {
  if (has_nodes(powers)) return why_not_on_network(kind, offer_of(powers.api));
  if (kFaultsOnlyOfNetworks.contains(kind))
    return "it is not a set of nodes on a simulated network";
  if (powers.simulation != nullptr && !kFaultsInsideCalls.contains(kind)) {
    if (kind == FaultKind::kSkew && powers.simulation->traits().has_real_processes)
      return "the clients of the S3 endpoint share one clock";
    if (kind == FaultKind::kSkew || powers.simulation->storage_faults().contains(kind)) return "";
    if (kind == FaultKind::kDuplicate) return "in a simulation it needs a SimulatedS3";
    if (kOfStorageCalls.contains(kind)) return "it has no storage call to inject this into";
  }
  if (kind == FaultKind::kRestartClient && powers.api != nullptr && !is_map(offer_of(powers.api)) &&
      !can_die_in_call(powers)) {
    return "it needs put and get, or a linearizable table over S3";
  }
  if ((kind == FaultKind::kPowerLoss || kind == FaultKind::kIoError ||
       kind == FaultKind::kSlowDisk) &&
      !powers.no_disk_faults.empty())
    return powers.no_disk_faults;
  if (kFaultsOfS3.contains(kind))
    return "it is not a simulation with a SimulatedS3, and has no --s3";
  if ((kOnlyLongFaults | kOptInFaults).contains(kind)) return lacks_for_disk_fault(kind, powers);
  switch (kind) {
    case FaultKind::kCrash:
      return powers.crash == nullptr
                 ? "it has no process of its own that could be killed (process=child, where there "
                   "is such a setting, gives it one; an adapter of yours needs a store made from a "
                   "folder, or the capability crash)"
                 : "";
    case FaultKind::kPowerLoss:
      if (powers.folder != nullptr) return powers.folder->why_no_power_loss();
      return powers.power == nullptr
                 ? "nothing knows what it has synced (disk=loop or files=simulated, where there is "
                   "such a setting, does; an adapter of yours needs a store made from a folder, or "
                   "a cluster file whose start command uses {data})"
                 : "";
    case FaultKind::kPartition:
      return powers.no_partitions;
    case FaultKind::kSkew:
      return powers.declared.reads_clock ? "" : "it does not read the wall clock";
    case FaultKind::kDuplicate: {
      const Declaration& promises = powers.declared.promises;
      // A second copy in a register may bury the reply to the first: no backend can keep causal
      // order then.
      const bool allows =
          promises.retries == Retries::kAtLeastOnce && promises.reads == Reads::kFeed;
      if (powers.store != nullptr || powers.links != nullptr || allows) return "";
      return "it is not an object store, has no links, and is not a feed that declares retries: "
             "at-least-once";
    }
    default:
      return "";
  }
}

// The client comes back under its name but without its state, so it could lose a session guarantee
// that a new client does not have. Linearizability makes no such difference between clients.
std::string_view lacks_for_death_in_call(const FaultPowers& powers, const Declaration& checked) {
  if (powers.api == nullptr) return "it needs a table";
  const TableOffer offer = offer_of_last_run(*powers.api);
  if (!offer.connects) return "all clients share one object; give the table a connect method";
  if (!is_claimed(checked, Guarantee::kRealTime)) return "it needs a linearizable store";
  return offer.contract.needs_sync ? "the store may lose writes that were not synced" : "";
}

FaultSet can_undergo(const FaultPowers& powers) {
  FaultSet kinds;
  const FaultSet all = all_faults();
  for (std::uint32_t i = 0; i < all.size(); ++i) {
    if (lacks_for(all.nth(i), powers).empty()) kinds.insert(all.nth(i));
  }
  return kinds;
}

Attempt<std::vector<std::string>> choose_faults(std::string_view words, Backend& backend) {
  const FaultPowers powers = powers_of(backend);
  FaultSet kinds;
  while (true) {
    const std::size_t comma = words.find(',');
    if (const auto added = add_kind(words.substr(0, comma), powers, kinds); !added) {
      return added.error();
    }
    if (comma == std::string_view::npos) return names_of(kinds);
    words.remove_prefix(comma + 1);
  }
}

std::map<std::string, std::string> forbidden_faults(const FaultPowers& powers) {
  std::map<std::string, std::string> forbidden;
  if (!powers.no_partitions.empty()) forbidden["partition"] = powers.no_partitions;
  const std::string& why =
      powers.folder != nullptr ? powers.folder->why_no_power_loss() : powers.no_disk_faults;
  if (!why.empty()) forbidden["power-loss"] = forbidden["io-error"] = why;
  return forbidden;
}

bool names_all_faults(std::string_view words, const FaultPowers& powers) {
  return fmt::format(",{},", words).contains(",heavy,") ||
         (words == "default" && has_default_faults(powers));
}

bool has_default_faults(const FaultPowers& powers) { return !faults_by_default(powers).empty(); }

bool has_nodes(const FaultPowers& powers) { return offer_of(powers.api).network.has_value(); }

}  // namespace causalcheck
