#include "harness/workload/table/api_script.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>
#include <string>

#include "checker/model/models.h"
#include "checker/model/watch_changes.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/burst_draws.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/chain_draws.h"
#include "harness/workload/table/client_restarts.h"
#include "harness/workload/table/cluster_draws.h"
#include "harness/workload/table/damage_draws.h"
#include "harness/workload/table/effect_draws.h"
#include "harness/workload/table/fault_draws.h"
#include "harness/workload/table/fill_draws.h"
#include "harness/workload/table/handle_draws.h"
#include "harness/workload/table/kill_draws.h"
#include "harness/workload/table/life_draws.h"
#include "harness/workload/table/log_draws.h"
#include "harness/workload/table/maelstrom_draws.h"
#include "harness/workload/table/method_draws.h"
#include "harness/workload/table/network/delivery_reads.h"
#include "harness/workload/table/network/network_draws.h"
#include "harness/workload/table/network/node_draws.h"
#include "harness/workload/table/operation_draws.h"
#include "harness/workload/table/result_links.h"
#include "harness/workload/table/scale_draws.h"
#include "harness/workload/table/small_draws.h"
#include "harness/workload/table/tour_draws.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {
namespace {

constexpr std::size_t kCallsOfALongFault = 100;
// Under faults each call is a request of its own, and may wait for a disk.
constexpr std::size_t kKeysUnderFaultsMax = 600;
constexpr std::size_t kQueueCallsMax = 1000;
constexpr std::size_t kLogCallsMax = 400;  // a read returns all records
constexpr std::size_t kTargetedCalls = 40;
constexpr std::uint32_t kTargetedKeys = 8;
constexpr std::size_t kKeysOfARangeDelete = 160;
constexpr std::size_t kWatchedCallsMin = 12;
constexpr std::size_t kWatchedCallsMax = 60;

/// Writes the script of one run.
class ApiScriptMaker {
 public:
  /// A network adds its faults to the finished script, so `plan` then has none.
  ApiScriptMaker(const PlanOptions& options, const ApiMenu& menu, Plan& plan, FaultSet of_network)
      : options_(options),
        variety_(options.variety.value_or(Variety{})),
        menu_(menu),
        plan_(plan),
        draws_(split_mix(plan.seed) + 11),
        arguments_(draws_, menu.offer, menu.pools),
        faults_(draws_, menu, plan),
        network_faults_(of_network) {}

  [[nodiscard]] std::size_t key_count() const { return arguments_.keys().size(); }

  void make() {
    choose_layout();
    const std::optional<MaelstromWorkload> workload = maelstrom_workload(menu_.offer);
    if (workload && workload->has_requests()) {
      draw_requests(*workload, menu_.offer.network->nodes, options_.events, plan_);
    } else if (kind_ == KindOfRun::kSmallProgram && host_.takes_faults_and_waits) {
      make_small_run();
    } else if (plan_.turn && !can(KindOfRun::kSet)) {
      make_targeted_run(*plan_.turn);
    }
    if (plan_.script.empty()) make_run();
    link_results(menu_, draws_, plan_.script);
    faults_.finish();
    add_calls_of_cluster(parts(), options_);
    aim_kills(parts(), options_.long_faults);
    if (menu_.offer.network) add_network(workload);
  }

 private:
  void add_network(const std::optional<MaelstromWorkload>& workload) {
    if (settle_in(plan_.script) == plan_.script.size()) calls_.add_call({ApiVerb::kSettle}, "A");
    draw_network(draws_, menu_, network_faults_, is_sequential_, plan_);
    if (workload) {
      pace_requests(*workload, plan_);
    } else {
      draw_node_terms(menu_, faults_of(options_.faults), is_sequential_, plan_);
      if (!is_sequential_ && !plan_.turn)
        draw_delivery_reads(menu_, faults_of(options_.faults), plan_);
    }
    plan_.faults = names_of(faults_in(plan_.script));
  }

  void choose_layout() {
    if (kind_ == KindOfRun::kIoErrors) faults_.inject_io_errors_often();
    layout_.length = std::clamp<std::size_t>(options_.events * draws_.one_of<4>({1, 2, 4, 12}) / 4,
                                             4, kDrawnCallsMax);
    if (faults_.has_frequent_io_errors()) layout_.length = std::clamp(options_.events, 4U, 200U);
    if (kind_ == KindOfRun::kNoFaults) layout_.length = kTargetedCalls;
    if (faults_.has_long_faults())
      layout_.length = kCallsOfALongFault * (1 + plan_.later_faults.size());
    layout_.overlaps =
        can_overlap() && draws_.one_in(is_synchronous(menu_.offer) ? 10 : host_.runs_per_overlap);
    layout_.has_several_clients = !menu_.contract.is_one_session && draws_.one_in(2);
    if (!menu_.offer.network) return;
    // Each call makes many messages, and a long life of a queue is only a longer script.
    layout_.length = kind_ == KindOfRun::kLife
                         ? kQueueCallsMax / 2
                         : std::max<std::size_t>(4, std::min<std::size_t>(layout_.length / 2,
                                                                          options_.events * 3 / 4));
    if (is_rough_) layout_.length = std::max<std::size_t>(layout_.length, options_.events * 5 / 8);
    layout_.has_several_clients = true;
    // A client whose call hangs at a node that is cut off has to give it up before its next one.
    const bool has_spare_clients = menu_.contract.sees_latest() || draws_.one_in(4);
    plan_.clients = std::max(options_.clients, host_.readers * (has_spare_clients ? 2 : 1));
  }

  void make_run() {
    using enum KindOfRun;
    if (kind_ == kLife && can(kMap)) {
      add_life(parts(), variety_);
      return add_final_reads();
    }
    if (kind_ && is_at_scale(*kind_)) return add_run_at_scale(*kind_, parts());
    if (kind_ == kBurst && has_bursts(menu_) && can_overlap()) return add_bursts(parts());
    if (kind_ == kOverwrites && can(kMap)) return make_effect_run(add_overwrites);
    if (kind_ == kSweep && can(kMap)) return make_sweep_run();
    std::optional<KindOfRun> script = kind_;
    if (!script || !can(*script)) {
      script =
          draw_short_script(menu_, plan_, faults_.is_calm() && network_faults_.empty(), draws_);
    }
    if (!script) return;
    if (!kind_ || is_short_script(*kind_)) plan_.kind = to_string(*script);
    switch (*script) {
      case kMap:
        return make_map_run();
      case kQueue:
        return make_queue_run();
      case kLog:
        return make_log_run();
      case kOperations:
        return make_own_run();
      case kTransactions:
        return make_transaction_run();
      case kWatches:
        return make_watch_run();
      case kChains:
        return can(kMap) ? make_chain_run() : make_log_chain_run();
      case kEffects:
        return make_effect_run(add_effect_probes);
      case kSet:
        return make_set_run();
      default:
        return;
    }
  }

  [[nodiscard]] bool can(KindOfRun kind) const { return can_run(kind, menu_, plan_); }
  [[nodiscard]] std::uint32_t readers() const {
    assert(host_.readers <= plan_.clients);
    return host_.readers == 0 ? plan_.clients : host_.readers;
  }
  [[nodiscard]] bool can_overlap() const { return menu_.offer.overlaps && plan_.clients > 1; }
  [[nodiscard]] bool has_replicas() const {
    return !menu_.contract.is_one_session || !menu_.contract.sees_latest();
  }
  [[nodiscard]] bool has_plain_steps() const {
    return menu_.contract.has_step("get") && menu_.contract.has_step("put");
  }
  /// A crash replaces the process anyway, and no run that records crash images may do so.
  [[nodiscard]] bool may_replace_process() const {
    return menu_.contract.is_in_folder && menu_.contract.is_one_session && faults_.is_calm() &&
           (faults_of(options_.faults) & kWithImages).empty();
  }
  [[nodiscard]] bool has_text_keys() const { return !menu_.contract.has_number_keys; }
  [[nodiscard]] ScriptDraws parts() {
    return {draws_, arguments_, faults_, methods_, calls_, menu_, plan_};
  }
  [[nodiscard]] ChainDraws chains() {
    return {draws_, arguments_, faults_, menu_, plan_, layout_.spaces};
  }

  void choose_methods(const std::function<bool(ApiVerb)>& fits) {
    // A reopening heals all faults first.
    const bool may_reopen = !faults_.has_long_faults();
    methods_.choose(
        [&](ApiVerb verb) { return (may_reopen || verb != ApiVerb::kReopen) && fits(verb); });
  }
  void weigh_methods() { methods_.weigh(arguments_.keys().size() > kFewKeysMax); }

  void choose_keys(bool are_few) {
    const std::vector<KeyFamily>& families = menu_.pools.families;
    if (!variety_.keys) return arguments_.choose_keys(families.front(), options_.topics);
    if (!are_few && !is_brief_ && host_.takes_many_keys && !faults_.has_long_faults() &&
        draws_.one_in(40)) {
      const std::size_t count = draws_.one_of<8>({40, 40, 40, 150, 150, 150, 600, kManyKeysMax});
      return choose_many_keys(faults_.is_calm() ? count : std::min(count, kKeysUnderFaultsMax));
    }
    const KeyFamily& family = draws_.one_in(3) ? families.front() : draws_.pick(families);
    arguments_.choose_keys(family, are_few ? draws_.between(1, 3)
                                           : draws_.one_of<6>({1, 2, 3, 5, 8, host_.few_keys_max}));
  }

  void choose_many_keys(std::size_t count) {
    arguments_.choose_keys(menu_.pools.families.front(), std::min(count, menu_.pools.keys_max));
  }

  void choose_spaces() {
    if (menu_.offer.has_namespaces && has_text_keys() && draws_.one_in(3)) {
      layout_.spaces = {Datum(), "a", "ab", "b"};
    }
  }

  [[nodiscard]] bool draws_races() {
    return plan_.turn ? kind_ == KindOfRun::kRace : draws_.one_in(2);
  }

  /// Leaves the script empty where a short run of any kind serves the target.
  void make_targeted_run(std::uint32_t turn) {
    using enum KindOfRun;
    if (kind_ == kEachFault && !host_.takes_faults_and_waits) return;
    const bool is_map = can(kMap);
    layout_.overlaps = can_overlap() && kind_ == kRace;
    layout_.length =
        kind_ == kEachFault ? 4 + 2 * faults_.inject_each_kind(is_map ? 2 : 1) : kTargetedCalls;
    if (kind_ == kChains || kind_ == kTransactions) return;
    if (kind_ == kRangeTour) {
      if (!is_map) return;
      choose_many_keys(kKeysOfARangeDelete);
      return TourDraws(draws_, arguments_, menu_, plan_.script).add_range_delete(turn);
    }
    if (kind_ == kRace) {
      const bool closes = has_closing_bursts(menu_) && can_overlap() && plan_.faults.empty();
      if (closes && turn % 2 == 0) add_closing_bursts(parts());
      return;
    }
    methods_.take_turns();
    arguments_.choose_keys(menu_.pools.families.front(),
                           variety_.keys ? kTargetedKeys : options_.topics);
    if (kind_ && is_tour(*kind_)) return make_tour(turn, is_map);
    if (!is_map) {
      layout_.length *= 3;  // not every call is a write
      return;
    }
    const bool writes_all = kind_ == kEachFault && turn > 0;
    if (writes_all) calls_.use_counters_or_texts(menu_.pools.puts_counters && turn % 2 == 0);
    choose_methods([](ApiVerb verb) { return verb == ApiVerb::kPut; });
    calls_.add_calls();
    if (writes_all) calls_.add_each_write();
    calls_.read_all_keys("A");
    add_final_reads();
  }

  void make_small_run() {
    add_small_program(parts(), variety_.keys ? draws_.one_of<4>({1, 2, 2, 3}) : options_.topics);
    const bool is_map = methods_.uses(ApiVerb::kGet);
    if (is_map && !menu_.contract.sees_latest()) add_final_reads();
    if (methods_.uses(ApiVerb::kEnqueue)) add_drain();
  }

  void make_tour(std::uint32_t turn, bool is_map) {
    using enum KindOfRun;
    is_sequential_ = true;
    TourDraws tour(draws_, arguments_, menu_, plan_.script);
    if (is_map && kind_ != kQueueTour && kind_ != kOperationTour) {
      if (kind_ == kWatchTour) return tour.add_watches();
      if (kind_ == kNamespaceTour) return tour.add_namespaces();
      // Only waits and final reads may decide the writes of a replicated store, but they take long.
      const bool waits = turn > 0 && !menu_.contract.sees_latest() && menu_.offer.library.settles;
      if (waits && turn % 3 != 0) return make_effect_run(add_effect_probes);
      if (kind_ == kCounterTour) {
        tour.add_counters();
      } else {
        if (kind_ == kTour && may_replace_process()) tour.add_new_process();
        tour.add_map();
      }
      const bool compares_nodes =
          kind_ == kTour && menu_.offer.library.settles && reads_nodes(menu_, plan_);
      if (waits || compares_nodes || host_.always_settles) chains().add_final_reads(readers());
    } else if (menu_has(menu_, ApiVerb::kEnqueue) && kind_ != kOperationTour) {
      tour.add_queue();
      add_drain();
    } else if (can(kLog) && kind_ != kOperationTour) {
      make_log_run();
    } else if (menu_has(menu_, ApiVerb::kOperation)) {
      // An operation may have a precondition that only some orders meet.
      layout_.length = 4 * (turn + 1) * menu_.methods.size();
      make_own_run();
    }
  }

  // Short runs on few keys: a missing cause shows best while a key has had few writes.
  void make_chain_run() {
    choose_spaces();
    const std::vector<KeyFamily>& families = menu_.pools.families;
    const KeyFamily& family =
        variety_.keys && draws_.one_in(6) ? draws_.pick(families) : families.front();
    arguments_.choose_keys(family,
                           variety_.keys ? draws_.one_of<6>({1, 2, 2, 3, 4, 8}) : options_.topics);
    if (variety_.values && draws_.one_in(6)) arguments_.vary_values();
    if (!host_.takes_faults_and_waits) {
      chains().add_chains(layout_.length);  // the network decides when a link arrives
    } else if (!menu_.contract.sees_latest() && !faults_.has_long_faults() &&
               (plan_.turn || draws_.one_in(3))) {
      chains().add_awaited_chains();
    } else {
      chains().add_chains(faults_.is_calm() && draws_.one_in(3) ? 1 + layout_.length / 8
                                                                : layout_.length);
    }
    faults_.add_last_cut();
    add_final_reads();
  }

  void make_effect_run(decltype(add_effect_probes)& add_calls) {
    is_sequential_ = true;
    arguments_.choose_keys(menu_.pools.families.front(), variety_.keys ? 6 : options_.topics);
    add_calls(menu_, draws_, arguments_, plan_.script);
    chains().add_final_reads(readers());
  }

  // In real time, each wait for replicas takes as long as many runs.
  void add_final_reads(bool expires = false) {
    if (!menu_.offer.library.settles) return;
    const bool may_differ = !menu_.contract.sees_latest() || reads_nodes(menu_, plan_);
    const bool compares = host_.always_settles || (may_differ && draws_.one_in(4));
    const bool is_damaged = !has_hold(plan_.script) && faults_.add_corruption();
    const bool is_due = is_damaged || faults_.has_long_faults() || compares;
    if (!is_due && expires && calls_.add_wait_after_restarts()) return calls_.read_all_keys("A");
    if (is_due || faults_.may_reopen_at_end())
      chains().add_final_reads(has_replicas() ? readers() : 1);
    if (is_damaged) add_writes_after_damage(parts());
  }

  void make_map_run() {
    const ContractTerms& contract = menu_.contract;
    const bool has_texts = contract.takes_texts();
    const bool counts = menu_has(menu_, ApiVerb::kIncrement) && draws_.one_in(3);
    const bool appends = has_texts && !counts && draws_.one_in(2);
    const bool expires =
        !draws_.one_in(3) && (menu_has(menu_, ApiVerb::kPutExpiring) ||
                              menu_has(menu_, ApiVerb::kExpire) || menu_.contract.ttl_ms > 0);
    choose_spaces();
    // A write that a fault loses shows only if no later one replaces it.
    const bool may_lose_writes = faults_.restarts_process() || faults_.has_long_faults();
    const bool is_tree = menu_.contract.is_sorted || menu_has(menu_, ApiVerb::kScan);
    const std::uint32_t rarity = may_lose_writes ? 3 : layout_.overlaps ? 12 : is_tree ? 3 : 6;
    if (faults_.has_frequent_io_errors()) {
      arguments_.choose_keys(menu_.pools.families.front(), draws_.one_of<4>({1, 2, 4, 8}));
    } else if (variety_.keys && !is_brief_ && host_.takes_many_keys && layout_.spaces.size() == 1 &&
               draws_.one_in(rarity)) {
      choose_many_keys(draws_.one_of<6>({20, 20, 40, 40, 80, 160}));
    } else {
      choose_keys(layout_.overlaps || is_rough_);
    }
    if (variety_.keys && layout_.spaces.size() == 1 && !may_lose_writes)
      arguments_.try_near_capacity();
    const std::uint32_t runs = host_.runs_per_varied_values;
    if (variety_.values && (runs == 1 || draws_.one_in(runs))) arguments_.vary_values();
    if (variety_.values) arguments_.try_own_sizes();
    // Runs with disk faults are few, and a write that spills has to meet one.
    if (variety_.keys && menu_.contract.is_in_folder) arguments_.spill_writes();
    if (counts) arguments_.use_counters();
    if (appends) arguments_.use_texts();
    choose_methods([&](ApiVerb verb) {
      if (verb == ApiVerb::kIncrement || verb == ApiVerb::kOperation) return false;
      if (verb == ApiVerb::kBegin && layout_.spaces.size() > 1) return false;
      return arguments_.suit(verb) && !row_of(verb).is_of_queue_or_log() &&
             (expires || !needs_clock(verb));
    });
    for (const Invocation& method : menu_.methods) {
      if (counts && method.verb == ApiVerb::kIncrement) methods_.use(method);
      if (expires && method.verb == ApiVerb::kWait && !methods_.uses(method.verb))
        methods_.use(method);
    }
    // A write that is half done shows only to the reads before the next one.
    for (int i = 0; is_rough_ && i < 2; ++i)
      methods_.use(*std::ranges::find(menu_.methods, ApiVerb::kGet, &Invocation::verb));
    weigh_methods();
    if (arguments_.keys().size() > kFewKeysMax && methods_.uses(ApiVerb::kPut) &&
        !faults_.has_long_faults()) {
      fill_and_thin_out(parts(), layout_);
    }
    calls_.add_calls();
    if (host_.always_settles) return add_final_reads();
    if (!expires) add_rare_events();
    calls_.read_all_keys("A");
    read_whole_store();
    add_final_reads(expires);
  }

  void make_sweep_run() {
    layout_.length = kCallsOfASite * (1 + plan_.later_faults.size());
    layout_.overlaps = false;
    choose_keys(false);
    add_calls_between_sites(parts(), variety_);
    add_final_reads();
  }

  // Few runs get these, since each takes as long as many runs. A new process shows data that lived
  // in a global variable, and a pause lets the store's own timers fire.
  void add_rare_events() {
    constexpr std::uint32_t kRunsOfANewProcess = 64;
    if (may_replace_process() && draws_.one_in(kRunsOfANewProcess)) {
      calls_.add_call({ApiVerb::kReopen, kInNewProcess}, "A");
    } else if (!is_brief_ && faults_.is_calm() && draws_.one_in(calls_.runs_per_pause())) {
      calls_.add_pause();
      layout_.length = std::min(layout_.length, kTargetedCalls);
      calls_.add_calls();
    }
  }

  // Each element is a key of its own, so that no later write hides its loss.
  void make_set_run() {
    const Invocation& read = first_way_of(menu_, ApiVerb::kKeys);
    for (std::size_t i = 1; i <= layout_.length; ++i) {
      const Datum element = Datum::of_number(static_cast<double>(i));
      const bool adds = !draws_.one_in(4);
      Invocation& call = calls_.add_call(adds ? first_way_of(menu_, ApiVerb::kPut) : read,
                                         client_label(draws_.below(plan_.clients)));
      if (adds) call.arguments = Datum::of_list({element, element});
    }
    const Invocation& get = first_way_of(menu_, ApiVerb::kGet);
    calls_.add_call(get, "A").arguments = Datum::of_list({Datum::of_number(1)});
    calls_.add_call({ApiVerb::kSettle}, "A");
    for (ClientId client = 0; client < readers(); ++client)
      calls_.add_call(read, client_label(client));
  }

  // Unlike a get, these also show a wrong count or a key that is listed twice.
  void read_whole_store() {
    for (const Invocation* const method : methods_.used()) {
      if (row_of(method->verb).group == ApiGroup::kStoreRead) calls_.add_drawn_call(*method, "A");
    }
  }

  // Without real time, only the writes of one client have a known order.
  void make_watch_run() {
    layout_.length = std::clamp(layout_.length, kWatchedCallsMin,
                                kWatchedCallsMax * (1 + plan_.later_faults.size()));
    if (!menu_.contract.sees_latest()) layout_.overlaps = layout_.has_several_clients = false;
    choose_keys(true);
    if (variety_.values && draws_.one_in(3)) arguments_.vary_values();
    choose_methods([this](ApiVerb verb) {
      if (!arguments_.suit(verb)) return false;
      return row_of(verb).writes ? model::has_known_changes(verb)
                                 : verb == ApiVerb::kMaintain || verb == ApiVerb::kReopen;
    });
    if (menu_has(menu_, deleting_verb(menu_)) && !methods_.uses(deleting_verb(menu_))) {
      methods_.use(first_way_of(menu_, deleting_verb(menu_)));
    }
    weigh_methods();
    WatchDraws watches(draws_, arguments_, menu_, plan_);
    if (!draws_.one_in(3)) watches.add_some();
    calls_.add_calls(&watches);
    watches.add_last();
    calls_.read_all_keys("A");
  }

  void make_queue_run() {
    layout_.overlaps = can_overlap() && draws_races();
    layout_.has_several_clients = true;
    layout_.length = std::min<std::size_t>(layout_.length, kQueueCallsMax);
    choose_methods([&](ApiVerb verb) {
      return verb == ApiVerb::kWait ? awaits_redelivery()
                                    : row_of(verb).reach == ApiReach::kQueue ||
                                          row_of(verb).reach == ApiReach::kNothing;
    });
    weigh_methods();
    calls_.add_calls();
    // The last restart has given all messages back, and so hides a nack that did not.
    if (faults_.restarts_process() && menu_has(menu_, ApiVerb::kNack)) calls_.add_nacked_delivery();
    add_drain();
  }

  [[nodiscard]] bool awaits_redelivery() const {
    return menu_.pools.moves_clock && faults_.is_calm() && menu_.contract.redelivery_ms > 0;
  }

  void add_drain() {
    if (awaits_redelivery()) calls_.add_redelivery_wait();
    calls_.add_call({ApiVerb::kDrain}, "A");
  }

  void make_log_run() {
    layout_.overlaps = can_overlap() && draws_races();
    layout_.has_several_clients = has_replicas() || draws_.one_in(2);
    layout_.length =
        kind_ == KindOfRun::kLife ? kLogCallsMax : std::min(layout_.length, kLogCallsMax);
    add_log_calls(parts(), variety_, layout_);
    add_final_log_reads(parts(), has_replicas() ? readers() : 1);
  }

  void make_log_chain_run() {
    add_log_chains(parts(), std::min(layout_.length, kLogCallsMax));
    add_final_log_reads(parts(), has_replicas() ? readers() : 1);
  }

  void make_own_run() {
    layout_.overlaps = can_overlap() && !menu_.contract.has_weak_operations() &&
                       !menu_.contract.atomic.is_false() && draws_races();
    const OperationRun run = fit_operation_run(parts(), is_sequential_, layout_);
    choose_keys(run.is_searched);
    if (variety_.values) arguments_.vary_values();
    add_operation_calls(parts(), run, layout_.overlaps);
  }

  // Few keys that nobody has written, and twice as many clients.
  void make_transaction_run() {
    arguments_.choose_keys(menu_.pools.families.front(), draws_.between(2, 5));
    arguments_.use_texts();
    if (has_plain_steps() && (!menu_.contract.is_serializable ||
                              (plan_.turn ? *plan_.turn % 2 == 1 : draws_.one_in(4)))) {
      arguments_.use_plain_steps();
    }
    for (const Invocation& method : menu_.methods) {
      if (method.verb == ApiVerb::kTransact) methods_.use(method);
    }
    weigh_methods();
    plan_.clients = std::min(2 * readers(), kPlanClientsMax);
    calls_.add_busy_clients(kSearchedCallsMax);
    std::vector<Datum> steps;
    for (const Datum& key : arguments_.keys()) {
      steps.push_back(Datum::of_object({{"key", key}, {"op", "get"}}));
    }
    calls_.add_call(*methods_.used().front(), "A").arguments =
        Datum::of_list({Datum::of_list(std::move(steps))});
  }

  const PlanOptions& options_;
  const Variety variety_;
  const ApiMenu& menu_;
  const HostShares& host_ = menu_.host;
  Plan& plan_;
  const std::optional<KindOfRun> kind_ = kind_of(plan_);
  const bool is_brief_ = plan_.turn || kind_ == KindOfRun::kNoFaults;
  ShapeDraws draws_;
  ArgumentDraws arguments_;
  FaultDraws faults_;
  FaultSet network_faults_;
  const bool is_rough_ = !network_faults_.empty() && has_rough_links(menu_, plan_);
  MethodDraws methods_{draws_, menu_};
  RunLayout layout_{};
  bool is_sequential_ = false;  // each call needs the result of the one before
  CallDraws calls_{draws_, arguments_, faults_, methods_, menu_, layout_, plan_};
};

}  // namespace

std::size_t draw_api_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan) {
  const KindOfRun kind = kind_of(plan).value_or(KindOfRun::kMap);
  // A new process has the real clock again, so expiry needs some runs without restarts.
  const bool expires = menu_has(menu, ApiVerb::kPutExpiring) || menu_has(menu, ApiVerb::kExpire) ||
                       menu.contract.ttl_ms > 0 || menu.contract.redelivery_ms > 0;
  // The model of a queue checks its length and acks only until the first fault.
  const bool needs_calm = (expires && menu.pools.moves_clock) ||
                          menu_has(menu, ApiVerb::kEnqueue) ||
                          (plan.long_fault && menu_has(menu, ApiVerb::kBegin));
  if (needs_calm && is_short_script(kind) && !plan.turn && ShapeDraws(plan.seed).one_in(4))
    plan.faults.clear();
  if (kind == KindOfRun::kBurst || kind == KindOfRun::kNoFaults) plan.faults.clear();
  if (is_at_scale(kind))
    plan.faults =
        names_of(faults_of(options.faults) & (menu.contract.is_in_folder ? kCuts : FaultSet()));
  plan.workload = {};
  plan.strategy = {};
  plan.clock_offsets_ms.clear();
  plan.topics = plan.pipeline = 1;
  const FaultSet of_network =
      menu.offer.network ? take_network_faults(options, menu, plan) : FaultSet();
  ApiScriptMaker maker(options, menu, plan, of_network);
  maker.make();
  ShapeDraws ways(split_mix(plan.seed) + 33);
  choose_ways_of_handles(menu, plan.script, [&](std::size_t count) { return ways.below(count); });
  if (plan.script.empty()) {
    plan.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  }
  draw_reconnects(menu.offer, plan);
  draw_kept_connections(menu.offer, plan);
  plan.events = static_cast<std::uint32_t>(plan.script.size());
  plan.store = menu.contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
  return maker.key_count();
}

}  // namespace causalcheck
