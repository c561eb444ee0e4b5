#include "harness/workload/table/kind_table.h"

#include <algorithm>
#include <array>
#include <cassert>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/table/burst_draws.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/maelstrom_draws.h"
#include "harness/workload/table/network/network_draws.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {
namespace kind_table {
namespace {

using enum KindOfRun;

/// What a row of the table may ask about a campaign and its store.
struct Setting : StoreTraits {
  FaultSet faults{};
  std::uint32_t clients = 1;
  Variety variety{};  // all false unless keys and clients are ours to choose
  bool has_workload = false;
  bool has_long_fault = false;

  [[nodiscard]] bool has(ApiVerb verb) const { return table != nullptr && menu_has(*table, verb); }
  [[nodiscard]] bool is_set() const {
    return table != nullptr && table->offer.network && table->offer.network->is_grow_only;
  }
  [[nodiscard]] bool is_map() const {
    return !is_set() && has(ApiVerb::kPut) && has(ApiVerb::kGet);
  }
  [[nodiscard]] bool is_log() const { return has(ApiVerb::kCommitRecord); }
  [[nodiscard]] bool may_lag() const { return is_map() && !table->contract.sees_latest(); }
  [[nodiscard]] bool has_virtual_network() const {
    return table != nullptr && table->offer.network && !table->offer.network->is_real_time;
  }
  [[nodiscard]] bool is_on_disk() const { return is_in_folder && variety.keys; }
  [[nodiscard]] bool takes_long_runs() const { return variety.events && !has_long_fault; }
};

/// The short scripts together have the share kShortScripts, however many of them a store gets.
constexpr std::uint32_t kShortScripts = 300;
constexpr std::uint32_t kUsualCost = 100;

struct Share {
  std::uint32_t share = 0;  // 0: the store gets no such run
  std::uint32_t cost = kUsualCost;
};

constexpr Share only_if(bool applies, Share share) { return applies ? share : Share{}; }

Share of_transactions(const Setting& s) {
  if (!s.has(ApiVerb::kTransact) || !s.table->offer.overlaps || s.clients < 2 || s.has_long_fault)
    return {};
  const model::Contract& contract = s.table->contract;
  const bool are_isolated = contract.claims_isolation || contract.is_atomic(ApiVerb::kTransact);
  const std::uint32_t share = !are_isolated ? 3 : s.faults.empty() ? 100 : 25;
  return only_if(contract.is_serializable || (contract.has_step("get") && contract.has_step("put")),
                 {share, 25});
}

Share of_chains(const Setting& s) {
  if (s.is_log() && !s.is_map()) return {s.table->contract.is_one_session ? 5U : 20U};
  return s.may_lag() ? Share{60} : only_if(s.is_map() && !s.table->contract.is_one_session, {10});
}

Share of_effects(const Setting& s) {
  if (s.may_lag() && s.table->offer.library.settles && !s.has_long_fault)
    return {s.table->contract.reads_own_writes || !s.faults.empty() ? 12U : 30U};
  return only_if(s.is_map() && can_restart_after_writes(*s.table, s.faults), {2});
}

Share of_overwrites(const Setting& s) {
  if (!s.is_map() || !s.has_virtual_network() || s.faults.empty()) return {};
  return {30, 160 + ticks_of_an_absence(*s.table) / 40};
}

Share of_bursts(const Setting& s) {
  return only_if(s.takes_long_runs() && s.table != nullptr && has_bursts(*s.table),
                 {s.faults.empty() ? 300U : 150U, 600});
}

Share of_lives(const Setting& s) {
  if (!s.takes_long_runs()) return {};
  if (s.is_on_disk()) return {s.faults.empty() ? 600U : 400U, s.faults.empty() ? 1000U : 500U};
  if (s.has_virtual_network()) return {60, 1200};
  if (s.table == nullptr) return {};
  // An ordered map that the run has to itself.
  const model::Contract& contract = s.table->contract;
  return only_if((contract.is_sorted || s.has(ApiVerb::kScan)) && contract.is_owned &&
                     contract.is_one_session && contract.sees_latest() && !contract.is_in_folder &&
                     !contract.evicts && !contract.capacity,
                 {s.faults.empty() ? 200U : 50U, 4000});
}

// Such runs differ little from each other, so the first finds most of what they can.
template <KindOfRun kKind>
Share at_scale(const Setting& s) {
  if (!s.takes_long_runs() || (!s.variety.values && kKind != kGenerations) || s.table == nullptr ||
      !can_scale(kKind, *s.table))
    return {};
  if (s.table->offer.library.has_storage_calls) return {40, 200};
  if (!s.has(ApiVerb::kReopen)) return {10, 800};
  return (s.faults & kFaultsOfFolder).empty() ? Share{50, 400} : Share{100, 250};
}

Share of_images(const Setting& s) {
  return only_if(s.is_on_disk() && !(s.faults & kWithImages).empty(),
                 {(s.faults - kWithImages).empty() ? 700U : 500U, 300});
}

Share of_io_errors(const Setting& s) {
  return only_if(s.is_on_disk() && s.faults.contains(FaultKind::kIoError),
                 {(s.faults & kWithImages).empty() ? 400U : 300U, 200});
}

Share of_error_sweeps(const Setting& s) {
  return only_if(of_io_errors(s).share > 0 && s.table != nullptr && s.table->offer.takes_stretches,
                 {(s.faults & kWithImages).empty() ? 700U : 400U, 500});
}

// A run that starts the store again takes as long as dozens that do not.
Share of_no_faults(const Setting& s) {
  return only_if(s.is_on_disk() && s.table != nullptr && !(s.faults & kCuts).empty(), {200, 400});
}

Share of_cascades(const Setting& s) {
  if (s.table == nullptr) return {2 * kShortScripts, 2 * kUsualCost};
  const TableOffer& offer = s.table->offer;
  if (!s.takes_strings || (!offer.library.needs_cascades && !s.has_workload)) return {};
  // Only they compare the replicas of such a table after a long fault.
  if (s.has_long_fault) return {kShortScripts};
  // A cascade takes as long as many scripts. It pays where calls race or go to replicas.
  if (!s.faults.empty() || offer.connects) return {100};
  return {100, is_synchronous(offer) ? 8500U : 500U};
}

struct Row {
  KindOfRun kind{};
  std::string_view name{};
  std::string_view stores{};  // this and `meaning` are for the manual
  std::string_view meaning{};
  Share (*share)(const Setting&) = nullptr;  // null: it comes on top of the ordinary seeds
};

constexpr auto kRows = std::to_array<Row>({
    {kMap, "map", "a map", "calls a random subset of the verbs, mostly on a few keys",
     [](const Setting& s) { return only_if(s.is_map(), {30}); }},
    {kQueue, "queue", "a queue", "calls the verbs of a queue, and drains it",
     [](const Setting& s) { return only_if(s.has(ApiVerb::kEnqueue), {20}); }},
    {kLog, "log", "a log", "calls a random subset of the verbs of a log, on a few topics",
     [](const Setting& s) { return only_if(s.is_log(), {30}); }},
    {kOperations, "operations", "operations of your own", "calls those operations",
     [](const Setting& s) { return only_if(s.has(ApiVerb::kOperation), {20}); }},
    {kTransactions, "transactions", "`transact`", "lets many clients overlap transactions",
     of_transactions},
    {kWatches, "watches", "watches", "writes while clients watch",
     [](const Setting& s) {
       return only_if(s.is_map() && WatchDraws::is_offered(*s.table), {30});
     }},
    {kChains, "chains", "several clients or replicas, or a log",
     "builds causal chains, in which each client reads the last write and then writes", of_chains},
    {kEffects, "effects", "replicas",
     "makes each kind of write, and reads it once the lag is over. Nodes may restart then",
     of_effects},
    {kSet, "set", "a set that only grows", "adds each element once",
     [](const Setting& s) { return only_if(s.is_set(), {10}); }},
    {kOverwrites, "overwrites", "nodes with faults",
     "overwrites and deletes keys while a node is away, for longer than any of its timers",
     of_overwrites},
    {kBurst, "burst", "concurrent calls", "repeats conflicting calls in tight loops", of_bursts},
    {kLife, "soak", "a folder, nodes, or a disposable ordered store",
     "fills, drains and rewrites one store, so that it gets old and full", of_lives},
    {kGenerations, "generations", "a folder, or a simulation with storage calls",
     "reopens or commits over 10 and 100 times, so that numbers in names gain a digit",
     at_scale<kGenerations>},
    {kBlockEnds, "block-ends", "a disposable store that can be reopened",
     "writes short records across a multiple of 32 or 64 KiB, and makes the store recover",
     at_scale<kBlockEnds>},
    {kSizes, "sizes", "a disposable store that is no cache",
     "writes values of each size near 512, 4,096, 32,768 and 65,536 bytes, and one of over 1 MiB",
     at_scale<kSizes>},
    {kCrashImages, "crash-images", "a folder with `crash`, `power-loss` or `corruption`",
     "opens the folders that a fault could have left at each file call", of_images},
    {kIoErrors, "io-errors", "a folder with `io-error`", "fails a file call at every third write",
     of_io_errors},
    {kSweep, "sweep", "a table in a folder with `io-error`, or a cluster with faults of disks",
     "aims a fault at each site of the store's file calls", of_error_sweeps},
    {kNoFaults, "no-faults", "a folder with `crash` or `power-loss`",
     "is a short run or a soak run without faults, which is much quicker", of_no_faults},
    {kCascade, "cascade", "older adapters",
     "lets writers and readers answer each other, without a script", of_cascades},
    {kSmallProgram, "small-program", "a simulation",
     "holds one call midway, while other clients make theirs"},
    {kEachFault, "each-fault", "a fault that has hit nothing yet", "injects it a few times"},
    {kRace, "race", "calls that have not overlapped yet", "overlaps them"},
    {kTour, "tour", "a verb of a map that is untested",
     "calls every method once, and reads each write back"},
    {kCounterTour, "counter-tour", "untested counters", "does the same for `increment`"},
    {kNamespaceTour, "namespace-tour", "untested namespaces", "does the same for namespaces"},
    {kQueueTour, "queue-tour", "an untested verb of a queue", "does the same for a queue"},
    {kWatchTour, "watch-tour", "untested watches", "does the same for watches"},
    {kOperationTour, "operation-tour", "an untested operation", "does the same for operations"},
    {kOptionTour, "option-tour", "an untested choice of a `draw`",
     "does the same with that choice"},
    {kRangeTour, "range-tour", "a folder with crash images", "deletes a range of many keys"},
});
static_assert(kRows.size() == static_cast<std::size_t>(kRangeTour) + 1);
static_assert(std::ranges::is_sorted(kRows, {}, &Row::kind));

const Row& row_of_kind(KindOfRun kind) { return kRows[static_cast<std::size_t>(kind)]; }

std::vector<KindDeck::Card> cards_for(const Setting& setting) {
  const auto workload =
      setting.table == nullptr ? std::nullopt : maelstrom_workload(setting.table->offer);
  if (workload && workload->has_requests()) return {{kOperations, kShortScripts, kUsualCost}};
  std::vector<KindDeck::Card> cards;
  std::uint32_t of_scripts = 0;
  for (const Row& row : kRows) {
    const Share share = row.share == nullptr ? Share{} : row.share(setting);
    if (share.share > 0) cards.push_back({row.kind, share.share, share.cost});
    if (is_short_script(row.kind)) of_scripts += share.share;
  }
  for (KindDeck::Card& card : cards) {
    if (is_short_script(card.kind))
      card.share = card.share * kShortScripts / std::max(of_scripts, 1U);
  }
  // Such a run only opens and closes a table that has no verb to call.
  if (cards.empty()) cards.push_back({kOperations, kShortScripts, kUsualCost});
  return cards;
}

/// The card at `place`, which goes from 0 to 2^32 - 1. Each covers a stretch as long as its part of
/// the runs.
KindOfRun kind_at(const std::vector<KindDeck::Card>& cards, std::uint64_t place) {
  const auto runs_of = [](const KindDeck::Card& card) { return 1000 * card.share / card.cost; };
  std::uint64_t all = 0;
  for (const KindDeck::Card& card : cards) all += runs_of(card);
  std::uint64_t lot = place * all >> 32U;
  for (const KindDeck::Card& card : cards) {
    if (lot < runs_of(card)) return card.kind;
    lot -= runs_of(card);
  }
  return cards.back().kind;
}

Setting setting_of(const ApiMenu& menu, const Plan& plan, bool is_calm) {
  Setting setting{{.table = &menu}};
  if (!is_calm) setting.faults = kCuts;
  setting.clients = plan.clients;
  setting.has_long_fault = plan.long_fault.has_value();
  return setting;
}

}  // namespace
}  // namespace kind_table

std::string_view to_string(KindOfRun kind) { return kind_table::row_of_kind(kind).name; }

std::optional<KindOfRun> parse_kind_of_run(std::string_view name) {
  const auto row = std::ranges::find(kind_table::kRows, name, &kind_table::Row::name);
  return row == kind_table::kRows.end() ? std::nullopt : std::optional(row->kind);
}

std::vector<std::string> names_of_all_kinds() {
  std::vector<std::string> names;
  names.reserve(kind_table::kRows.size());
  for (const kind_table::Row& row : kind_table::kRows) names.emplace_back(row.name);
  return names;
}

KindDeck::KindDeck(const PlanOptions& options, const StoreTraits& store) {
  kind_table::Setting setting{store};
  setting.faults = faults_of(options.faults);
  setting.clients = options.clients;
  setting.has_workload = options.workload.has_value();
  if (options.variety && options.variety->keys && !options.workload && options.clients > 1)
    setting.variety = *options.variety;
  setting.has_long_fault = true;
  with_long_fault_ = kind_table::cards_for(setting);
  setting.has_long_fault = options.long_faults.one_in == 1 && !options.long_faults.kinds.empty();
  cards_ = kind_table::cards_for(setting);
  // Calls of nodes overlap only where they wait for messages.
  can_race_ = store.table != nullptr && store.table->offer.overlaps &&
              !store.table->offer.network && !is_synchronous(store.table->offer) &&
              options.clients > 1;
  const FaultSet long_faults = faults_of(options.long_faults.kinds);
  sweeps_nodes_ = setting.has_long_fault && options.long_faults.in_sequence && setting.is_map() &&
                  setting.variety.keys && !(long_faults & kWatchedLongFaults).empty() &&
                  !(long_faults & (kCuts | FaultSet{FaultKind::kIoError})).empty();

  const std::optional<KindOfRun> asked = parse_kind_of_run(options.kind);
  if (!asked) return;
  const bool is_possible = std::ranges::count(cards_, *asked, &Card::kind) > 0 ||
                           (is_only_targeted(*asked) && store.table != nullptr) ||
                           (*asked == KindOfRun::kSweep && sweeps_nodes_) ||
                           (*asked == KindOfRun::kCascade && store.takes_strings);
  cards_.assign(is_possible ? 1 : 0, {*asked, kind_table::kShortScripts, kind_table::kUsualCost});
  with_long_fault_ = cards_;
}

// The multiples of the golden ratio spread more evenly than those of any other number.
KindOfRun KindDeck::kind_of(std::uint64_t seed, bool has_long_fault) const {
  assert(!cards_.empty());
  return kind_table::kind_at(has_long_fault ? with_long_fault_ : cards_,
                             seed * kSplitMixGamma >> 32U);
}

std::optional<KindOfRun> draw_short_script(const ApiMenu& menu, const Plan& plan, bool is_calm,
                                           ShapeDraws& draws) {
  std::vector<KindDeck::Card> cards =
      kind_table::cards_for(kind_table::setting_of(menu, plan, is_calm));
  std::erase_if(cards, [&](const KindDeck::Card& card) { return !can_run(card.kind, menu, plan); });
  if (cards.empty()) return std::nullopt;
  return kind_table::kind_at(cards, draws.between(0, UINT32_MAX));
}

bool can_run(KindOfRun kind, const ApiMenu& menu, const Plan& plan) {
  return is_short_script(kind) &&
         kind_table::row_of_kind(kind).share(kind_table::setting_of(menu, plan, false)).share > 0;
}

bool can_scale(KindOfRun kind, const ApiMenu& menu) {
  if (menu.offer.network || !menu_has(menu, ApiVerb::kPut) || !menu_has(menu, ApiVerb::kGet))
    return false;
  if (kind == KindOfRun::kGenerations)
    return menu_has(menu, ApiVerb::kReopen) || menu.offer.library.has_storage_calls;
  // Large values could fill the store of a user, and a cache may count bytes.
  const model::Contract& contract = menu.contract;
  if (!contract.is_owned || contract.evicts || contract.capacity ||
      longest_value(menu.pools) < 4096)
    return false;
  return has_blocks(menu) || (kind == KindOfRun::kSizes && menu.pools.has_huge_values);
}

bool has_blocks(const ApiMenu& menu) {
  return menu_has(menu, ApiVerb::kReopen) && !menu.offer.library.has_storage_calls;
}

bool is_synchronous(const TableOffer& offer) {
  return !offer.connects && (offer.is_synchronous || !offer.overlaps);
}

}  // namespace causalcheck
