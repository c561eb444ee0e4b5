#include "harness/workload/table/api_script.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "checker/model/models.h"
#include "checker/model/watch_changes.h"
#include "harness/workload/plan/aim.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/chain_draws.h"
#include "harness/workload/table/effect_draws.h"
#include "harness/workload/table/fault_draws.h"
#include "harness/workload/table/method_draws.h"
#include "harness/workload/table/tour_draws.h"
#include "harness/workload/table/transaction_draws.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {
namespace {

constexpr std::size_t kOpenHandlesMax = 3;
constexpr std::size_t kFinalReadsMax = 64;
constexpr std::uint32_t kRealWaitMs = 25;
// Without real time, or against a reference, the search grows too fast for longer runs.
constexpr std::size_t kSearchedCallsMax = 14;
constexpr std::size_t kCallsOfALongFault = 60;
// Under faults each call is a request of its own, and may wait for a disk.
constexpr std::size_t kKeysUnderFaultsMax = 600;
constexpr std::size_t kAimedCalls = 40;
constexpr std::uint32_t kAimedKeys = 8;
constexpr std::size_t kWatchedCallsMin = 12;
constexpr std::size_t kWatchedCallsMax = 60;

bool menu_has(const ApiMenu& menu, ApiVerb verb) {
  return std::ranges::count(menu.methods, verb, &Invocation::verb) > 0;
}

/// Writes the script of one run.
class ApiScriptMaker {
 public:
  ApiScriptMaker(const PlanOptions& options, const ApiMenu& menu, Plan& plan)
      : options_(options),
        variety_(options.variety.value_or(Variety{})),
        menu_(menu),
        plan_(plan),
        draws_(split_mix(plan.seed) + 11),
        arguments_(draws_, menu.offer, menu.pools),
        faults_(draws_, menu, plan) {}

  void make(KindOfRun wanted) {
    if (wanted == KindOfRun::kIoErrors) faults_.inject_io_errors_often();
    length_ = std::clamp<std::size_t>(options_.events * draws_.one_of<4>({1, 2, 4, 12}) / 4, 4,
                                      kScriptEntriesMax / 16);
    if (faults_.has_frequent_io_errors()) length_ = std::clamp(options_.events, 4U, 200U);
    if (faults_.has_long_faults()) length_ = kCallsOfALongFault * (1 + plan_.later_faults.size());
    overlaps_ = can_overlap() && draws_.one_in(is_synchronous(menu_.offer) ? 10 : 3);
    has_several_clients_ = !menu_.contract.is_one_session && draws_.one_in(2);
    const bool is_map = menu_has(menu_, ApiVerb::kPut) && menu_has(menu_, ApiVerb::kGet);
    const bool transacts = menu_has(menu_, ApiVerb::kTransact) && menu_.contract.is_serializable;
    const std::array<RunKind, 7> kinds{{
        {&ApiScriptMaker::make_map_run, is_map, 3},
        {&ApiScriptMaker::make_queue_run, menu_has(menu_, ApiVerb::kEnqueue), 2},
        {&ApiScriptMaker::make_own_run, menu_has(menu_, ApiVerb::kOperation), 2},
        {&ApiScriptMaker::make_transaction_run,
         transacts && can_overlap() && !faults_.has_long_faults(), faults_.is_calm() ? 45U : 3U},
        {&ApiScriptMaker::make_watch_run, is_map && WatchDraws::is_offered(menu_), 3},
        {&ApiScriptMaker::make_chain_run, is_map && has_replicas(),
         menu_.contract.sees_latest() ? 1U : 6U},
        {&ApiScriptMaker::make_effect_run,
         is_map && !menu_.contract.sees_latest() && menu_.offer.takes_stretches &&
             !faults_.has_long_faults(),
         menu_.contract.reads_own_writes || !faults_.is_calm() ? 1U : 3U},
    }};
    std::vector<const RunKind*> lots;
    for (const RunKind& kind : kinds)
      lots.insert(lots.end(), kind.applies ? kind.weight : 0, &kind);
    if (aim_) make_aimed_run(*aim_, is_map, transacts);
    if (!plan_.script.empty()) return faults_.finish();
    if (wanted == KindOfRun::kAging && is_map) {
      make_aging_run();
    } else if (!lots.empty()) {
      (this->*draws_.pick(lots)->make)();
    }
    faults_.finish();
  }

 private:
  struct RunKind {
    void (ApiScriptMaker::*make)() = nullptr;
    bool applies = false;
    std::uint32_t weight = 0;
  };
  struct Handle {
    std::uint32_t number = 0;
    ApiVerb verb = ApiVerb::kSnapshot;
    std::string client{};
  };

  [[nodiscard]] bool can_overlap() const { return menu_.offer.overlaps && plan_.clients > 1; }
  [[nodiscard]] bool has_replicas() const {
    return !menu_.contract.is_one_session || !menu_.contract.sees_latest();
  }
  [[nodiscard]] bool has_text_keys() const { return !menu_.contract.has_number_keys; }
  [[nodiscard]] ChainDraws chains() { return {draws_, arguments_, faults_, menu_, plan_, spaces_}; }

  void choose_methods(const std::function<bool(ApiVerb)>& fits) {
    // A reopening heals all faults first.
    const bool may_reopen = !faults_.has_long_faults();
    methods_.choose(
        [&](ApiVerb verb) { return (may_reopen || verb != ApiVerb::kReopen) && fits(verb); });
  }
  void weigh_methods() { methods_.weigh(arguments_.keys().size() > kFewKeysMax); }
  [[nodiscard]] const Invocation& first_way_of(ApiVerb verb) const {
    return *std::ranges::find(menu_.methods, verb, &Invocation::verb);
  }

  void choose_keys(bool are_few) {
    const std::vector<KeyFamily>& families = menu_.pools.families;
    if (!variety_.keys) return arguments_.choose_keys(families.front(), options_.topics);
    if (!are_few && !aim_ && !faults_.has_long_faults() && draws_.one_in(40)) {
      const std::size_t count = draws_.one_of<8>({40, 40, 40, 150, 150, 150, 600, kManyKeysMax});
      return choose_many_keys(faults_.is_calm() ? count : std::min(count, kKeysUnderFaultsMax));
    }
    const KeyFamily& family = draws_.one_in(3) ? families.front() : draws_.pick(families);
    arguments_.choose_keys(family,
                           are_few ? draws_.between(1, 3) : draws_.one_of<6>({1, 2, 3, 5, 8, 16}));
  }

  void choose_many_keys(std::size_t count) {
    arguments_.choose_keys(menu_.pools.families.front(), std::min(count, menu_.pools.keys_max));
  }

  void choose_spaces() {
    if (menu_.offer.has_namespaces && has_text_keys() && draws_.one_in(3)) {
      spaces_ = {Datum(), "a", "ab", "b"};
    }
  }

  [[nodiscard]] bool draws_races() {
    return aim_ ? aim_->goal == Aim::Goal::kRaces : draws_.one_in(2);
  }

  /// Leaves the script empty where a short run of any kind serves the aim.
  void make_aimed_run(const Aim& aim, bool is_map, bool transacts) {
    using enum Aim::Goal;
    overlaps_ = can_overlap() && aim.goal == kRaces;
    length_ = aim.is_at_faults() ? 4 + 2 * faults_.inject_each_kind(is_map ? 2 : 1) : kAimedCalls;
    if (aim.goal == kChains) {
      if (is_map && has_replicas()) make_chain_run();
      return;
    }
    if (aim.goal == kTransactions) {
      if (transacts && can_overlap()) make_transaction_run();
      return;
    }
    if (aim.goal == kRaces) return;
    methods_.take_turns();
    arguments_.choose_keys(menu_.pools.families.front(),
                           variety_.keys ? kAimedKeys : options_.topics);
    if (aim.is_at_methods()) return make_tour(aim, is_map);
    if (!is_map) {
      length_ *= 3;  // not every call is a write
      return;
    }
    choose_methods([](ApiVerb verb) { return verb == ApiVerb::kPut; });
    make_calls();
    read_all_keys();
    add_final_reads();
  }

  void make_tour(const Aim& aim, bool is_map) {
    using enum Aim::Goal;
    TourDraws tour(draws_, arguments_, menu_, plan_.script);
    if (is_map && aim.goal != kQueue && aim.goal != kOperations) {
      if (aim.goal == kWatches) return tour.add_watches();
      if (aim.goal == kNamespaces) return tour.add_namespaces();
      // Only waits and final reads may decide the writes of a replicated store, but they take long.
      const bool waits =
          aim.attempt > 0 && !menu_.contract.sees_latest() && menu_.offer.takes_stretches;
      if (waits && aim.attempt % 3 != 0) return make_effect_run();
      if (aim.goal == kCounters) {
        tour.add_counters();
      } else {
        tour.add_map();
      }
      if (waits) chains().add_final_reads(plan_.clients);
    } else if (menu_has(menu_, ApiVerb::kEnqueue) && aim.goal != kOperations) {
      tour.add_queue();
      add_drain();
    } else if (menu_has(menu_, ApiVerb::kOperation)) {
      // An operation may have a precondition that only some orders meet.
      length_ = 4 * (aim.attempt + 1) * menu_.methods.size();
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
    if (!menu_.contract.sees_latest() && !faults_.has_long_faults() && (aim_ || draws_.one_in(3))) {
      chains().add_awaited_chains();
    } else {
      chains().add_chains(faults_.is_calm() && draws_.one_in(3) ? 1 + length_ / 8 : length_);
    }
    faults_.add_last_cut();
    add_final_reads();
  }

  void make_effect_run() {
    arguments_.choose_keys(menu_.pools.families.front(), variety_.keys ? 6 : options_.topics);
    add_effect_probes(menu_, draws_, arguments_, plan_.script);
    chains().add_final_reads(plan_.clients);
  }

  // Each wait for replicas takes as long as many runs.
  void add_final_reads() {
    if (!menu_.offer.takes_stretches) return;
    const bool compares = !menu_.contract.sees_latest() && draws_.one_in(4);
    if (faults_.add_corruption() || faults_.has_long_faults() || compares) {
      chains().add_final_reads(has_replicas() ? plan_.clients : 1);
    }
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
    const std::uint32_t rarity = may_lose_writes ? 3 : overlaps_ ? 12 : is_tree ? 3 : 6;
    if (faults_.has_frequent_io_errors()) {
      arguments_.choose_keys(menu_.pools.families.front(), draws_.one_of<4>({1, 2, 4, 8}));
    } else if (variety_.keys && !aim_ && spaces_.size() == 1 && draws_.one_in(rarity)) {
      choose_many_keys(draws_.one_of<6>({20, 20, 40, 40, 80, 160}));
    } else {
      choose_keys(overlaps_);
    }
    if (variety_.keys && spaces_.size() == 1 && !may_lose_writes) arguments_.try_near_capacity();
    if (variety_.values) arguments_.vary_values();
    // Runs with disk faults are few, and a write that spills has to meet one.
    if (variety_.keys && menu_.contract.is_in_folder) arguments_.spill_writes();
    if (counts) arguments_.use_counters();
    if (appends) arguments_.use_texts();
    choose_methods([&](ApiVerb verb) {
      if (verb == ApiVerb::kIncrement || verb == ApiVerb::kOperation) return false;
      if (verb == ApiVerb::kBegin && (counts || spaces_.size() > 1)) return false;
      if (counts && puts_values(verb) && !menu_.pools.puts_counters) return false;
      // A store may keep a counter as a number or as its digits.
      if (counts && (verb == ApiVerb::kPutIf || verb == ApiVerb::kKeysWith)) return false;
      if (verb == ApiVerb::kPutIf && menu_.contract.stores_null) return false;
      if (row_of(verb).arguments == "p" && !has_text_keys()) return false;
      return row_of(verb).reach != ApiReach::kQueue && (expires || !needs_clock(verb)) &&
             (appends || verb != ApiVerb::kAppend);
    });
    for (const Invocation& method : menu_.methods) {
      if (counts && method.verb == ApiVerb::kIncrement) methods_.use(method);
      if (expires && method.verb == ApiVerb::kWait && !methods_.uses(method.verb))
        methods_.use(method);
    }
    weigh_methods();
    if (arguments_.keys().size() > kFewKeysMax && methods_.uses(ApiVerb::kPut) &&
        !faults_.has_long_faults()) {
      fill_and_thin_out();
    }
    make_calls();
    read_all_keys();
    read_whole_store();
    add_final_reads();
  }

  // Enough keys to fill several files, which go on changing through some faults.
  void make_aging_run() {
    overlaps_ = false;
    choose_many_keys(draws_.one_of<8>({200, 200, 200, 200, 200, 600, 600, 2500}));
    length_ = 4 + arguments_.keys().size() / 2;
    choose_methods([](ApiVerb verb) { return verb <= ApiVerb::kHas || verb == ApiVerb::kSync; });
    weigh_methods();
    fill_and_thin_out();
    for (int part = 0; part < 2; ++part) {
      if (menu_has(menu_, ApiVerb::kMaintain)) add_call(first_way_of(ApiVerb::kMaintain), "A");
      make_calls();
    }
    read_all_keys(kManyKeysMax);
    add_final_reads();
  }

  // Random calls keep a store at one size. Nodes split and merge, and tables resize, when it
  // changes.
  void fill_and_thin_out() {
    for (const std::size_t place : arguments_.sweep()) {
      add_call(first_way_of(ApiVerb::kPut), "A").arguments =
          Datum::of_list({arguments_.key_at(place), arguments_.value()});
    }
    if (!menu_has(menu_, ApiVerb::kDelete) || draws_.one_in(3)) return;
    length_ /= 2;
    if (draws_.one_in(2)) make_calls();
    const std::vector<std::size_t> places = arguments_.sweep();
    const std::size_t count = places.size() * draws_.between(3, 8) / 8;
    const std::size_t first = draws_.one_in(2) ? 0 : draws_.below(places.size() - count + 1);
    const auto deletes_per_call = static_cast<std::uint32_t>(2 + count / length_);
    for (std::size_t i = first; i < first + count; ++i) {
      add_call(first_way_of(ApiVerb::kDelete), "A").arguments =
          Datum::of_list({arguments_.key_at(places[i])});
      if (draws_.one_in(deletes_per_call)) add_next_call("A");
    }
  }

  // Unlike a get, these also show a wrong count or a key that is listed twice.
  void read_whole_store() {
    for (const Invocation* const method : methods_.used()) {
      if (method->verb >= ApiVerb::kSize && method->verb <= ApiVerb::kEntries)
        add_drawn_call(*method, "A");
    }
  }

  // Without real time, only the writes of one client have a known order.
  void make_watch_run() {
    length_ = std::clamp(length_, kWatchedCallsMin, kWatchedCallsMax);
    if (!menu_.contract.sees_latest()) overlaps_ = has_several_clients_ = false;
    choose_keys(true);
    if (variety_.values && draws_.one_in(3)) arguments_.vary_values();
    choose_methods([this](ApiVerb verb) {
      if (verb == ApiVerb::kPutIf && menu_.contract.stores_null) return false;
      if (row_of(verb).arguments == "p" && menu_.contract.has_number_keys) return false;
      return row_of(verb).writes ? model::has_known_changes(verb)
                                 : verb == ApiVerb::kMaintain || verb == ApiVerb::kReopen;
    });
    if (menu_has(menu_, ApiVerb::kDelete) && !methods_.uses(ApiVerb::kDelete)) {
      methods_.use(first_way_of(ApiVerb::kDelete));
    }
    weigh_methods();
    watches_.emplace(draws_, arguments_, menu_, plan_);
    if (!draws_.one_in(3)) watches_->add_some();
    make_calls();
    watches_->add_last();
    read_all_keys();
  }

  void read_all_keys(std::size_t most = kFinalReadsMax) {
    const std::vector<Datum>& keys = arguments_.keys();
    const std::size_t stride = 1 + keys.size() / most;
    for (const Datum& space : spaces_) {
      const bool is_beside_namespaces = space.is_null() && spaces_.size() > 1;
      const std::vector<Datum>& all = is_beside_namespaces ? keys_beside_namespaces() : keys;
      for (std::size_t i = 0; i < all.size(); i += stride) {
        Invocation& read = add_call(first_way_of(ApiVerb::kGet), "A");
        read.arguments = Datum::of_list({all[i]});
        read.on = space;
      }
    }
  }

  /// They begin like a namespace, and have no separator that could put them inside one.
  static const std::vector<Datum>& keys_beside_namespaces() {
    static const std::vector<Datum> kKeys{"a", "ab", "abc", "b"};
    return kKeys;
  }

  void make_queue_run() {
    overlaps_ = can_overlap() && draws_races();
    has_several_clients_ = true;
    length_ = std::min<std::size_t>(length_, 1000);
    choose_methods([&](ApiVerb verb) {
      return verb == ApiVerb::kWait ? awaits_redelivery()
                                    : row_of(verb).reach == ApiReach::kQueue ||
                                          row_of(verb).reach == ApiReach::kNothing;
    });
    weigh_methods();
    make_calls();
    add_drain();
  }

  [[nodiscard]] bool awaits_redelivery() const {
    return menu_.pools.moves_clock && faults_.is_calm() && menu_.contract.redelivery_ms > 0;
  }

  void add_drain() {
    if (awaits_redelivery()) add_call({ApiVerb::kWait}, "A").arguments = redelivery_wait();
    add_call({ApiVerb::kDrain}, "A");
  }

  [[nodiscard]] Datum redelivery_wait() const {
    const double ms = menu_.contract.redelivery_ms + 3000;
    return Datum::of_list({Datum::of_number(ms), Datum::of_boolean(false)});
  }

  void make_own_run() {
    const bool is_weak = menu_.contract.has_weak_operations();
    overlaps_ = can_overlap() && !is_weak && !menu_.contract.atomic.is_false() && draws_races();
    has_several_clients_ = !is_weak || !menu_.contract.reads_own_writes || !draws_.one_in(4);
    const bool has_views = is_weak && has_several_clients_;
    const bool is_searched = overlaps_ || !faults_.is_calm() || has_views;
    length_ = std::min<std::size_t>(length_, is_searched ? 40 : 200);
    if (is_searched && menu_.offer.has_reference) {
      length_ = std::min(length_, kSearchedCallsMax);
    }
    // Equal states of a reference cannot be recognised, so each order of the calls is a new one.
    if (has_views) length_ = model::kWeakOwnCallsMax - (menu_.offer.has_reference ? 3 : 1);
    choose_keys(is_searched);
    if (variety_.values) arguments_.vary_values();
    const bool has_map = menu_.offer.model_has_map;
    choose_methods([has_map](ApiVerb verb) {
      if (verb <= ApiVerb::kDelete) return has_map;
      return verb == ApiVerb::kOperation ||
             (row_of(verb).reach == ApiReach::kNothing && verb != ApiVerb::kWait);
    });
    if (!methods_.uses(ApiVerb::kOperation)) methods_.use(first_way_of(ApiVerb::kOperation));
    weigh_methods();
    make_calls();
    add_drawn_call(first_way_of(ApiVerb::kOperation), "A");
  }

  // Few keys that nobody has written, and twice as many clients.
  void make_transaction_run() {
    arguments_.choose_keys(menu_.pools.families.front(), draws_.between(2, 5));
    arguments_.use_texts();
    for (const Invocation& method : menu_.methods) {
      if (method.verb == ApiVerb::kTransact) methods_.use(method);
    }
    weigh_methods();
    plan_.clients = std::min(2 * plan_.clients, kPlanClientsMax);
    add_busy_clients();
    std::vector<Datum> steps;
    for (const Datum& key : arguments_.keys()) {
      steps.push_back(Datum::of_object({{"key", key}, {"op", "get"}}));
    }
    add_call(*methods_.used().front(), "A").arguments =
        Datum::of_list({Datum::of_list(std::move(steps))});
  }

  /// Each client starts its next transaction when the last one should have returned, by the number
  /// of its steps. So a long one spans several short ones that follow each other.
  void add_busy_clients() {
    constexpr std::uint32_t kClientsMax = 8;
    std::multimap<std::size_t, std::size_t> open;  // the entries, by the time of their return
    const auto start = [&](const std::string& client, std::size_t time) {
      const std::size_t steps = draws_.one_of<6>({1, 2, 2, 3, 6, 9});
      open.emplace(time + steps + 2, plan_.script.size());
      add_call(methods_.draw(), client).arguments = Datum::of_list({arguments_.transaction(steps)});
      plan_.script.back().start = ++position_;
    };
    const std::uint32_t clients = draws_.between(2, std::min(plan_.clients, kClientsMax));
    for (ClientId client = 0; client < clients; ++client) start(client_label(client), 0);
    while (!open.empty()) {
      const auto [time, place] = *open.begin();
      open.erase(open.begin());
      plan_.script[place].end = ++position_;
      const bool goes_on = !open.empty() && plan_.script.size() < kSearchedCallsMax;
      if (goes_on) start(std::string(plan_.script[place].client), time);
    }
  }

  void make_calls() {
    const std::size_t end = plan_.script.size() + length_;
    faults_.spread_over(length_);
    plan_.script.reserve(end + kFinalReadsMax / 4);
    for (std::size_t left = 2 * length_; plan_.script.size() < end && left > 0; --left) {
      if (overlaps_ && draws_.one_in(3)) {
        add_race();
        continue;
      }
      const std::size_t before = plan_.script.size();
      if (menu_.contract.is_one_session && !has_several_clients_) {
        add_next_call("A");
      } else {
        add_next_call(client_label(has_several_clients_ ? draws_.below(plan_.clients) : 0));
      }
      if (plan_.script.size() > before) faults_.after_call();
    }
    faults_.add_last_cut();
  }

  void add_next_call(const std::string& client) {
    if (watches_ && draws_.one_in(2)) return watches_->add_some();
    const auto is_of_store = [](const Handle& one) { return one.verb != ApiVerb::kDequeue; };
    if (std::ranges::any_of(handles_, is_of_store) && draws_.one_in(3)) return use_handle();
    const Invocation& method = methods_.draw();
    if (method.verb == ApiVerb::kAck || method.verb == ApiVerb::kNack) {
      if (!handles_.empty()) end_handle(draws_.below(handles_.size()), method);
    } else if (method.verb == ApiVerb::kBegin) {
      if (!faults_.allows_transaction()) return;
      const std::size_t first = plan_.script.size();
      add_call(method, client).handle = ++handles_made_;
      add_transaction_steps(menu_, draws_, arguments_, plan_.script);
      faults_.after_transaction(first);
    } else if (row_of(method.verb).returns != 'h' || handles_.size() < kOpenHandlesMax) {
      add_drawn_call(method, client);
    }
  }

  Invocation& add_call(const Invocation& method, const std::string& client) {
    ScriptEntry& entry = plan_.script.emplace_back();
    entry.verb = Verb::kInvoke;
    entry.client = client;
    entry.invocation = method;
    return entry.invocation;
  }

  void add_drawn_call(const Invocation& method, const std::string& client) {
    const ApiVerbRow& row = row_of(method.verb);
    if (method.verb == ApiVerb::kWait) return add_wait();
    Invocation& call = add_call(method, client);
    if (method.verb == ApiVerb::kOperation) {
      call.arguments = arguments_.arguments_of(menu_.offer.operations[method.way], client);
    } else if (method.verb == ApiVerb::kEnqueue) {
      call.arguments = Datum::of_list({plain_value(menu_.contract.values, ++messages_)});
    } else {
      call.arguments = arguments_.arguments_of(method.verb);
    }
    if (spaces_.size() > 1 && row.reach != ApiReach::kNothing) put_into_namespace(call);
    if (method.verb == ApiVerb::kReopen) handles_.clear();
    if (row.returns == 'h' || (method.verb == ApiVerb::kDequeue && menu_.offer.has_acks)) {
      call.handle = ++handles_made_;
      handles_.push_back({call.handle, method.verb, client});
    }
  }

  void put_into_namespace(Invocation& call) {
    call.on = spaces_[draws_.between(row_of(call.verb).reach == ApiReach::kKey ? 0 : 1, 3)];
    if (!call.on.is_null()) return;
    std::vector<Datum> arguments = call.arguments.items();
    arguments[0] = draws_.pick(keys_beside_namespaces());
    call.arguments = Datum::of_list(std::move(arguments));
  }

  // On the real clock, one short wait shows a time to live that was taken in a smaller unit.
  void add_wait() {
    constexpr std::array<std::uint32_t, 8> kWaits{4000,   7000,   13'000,    13'000,
                                                  30'000, 63'000, 3'603'000, kLongTtlMs + 3000};
    if (methods_.uses(ApiVerb::kEnqueue)) {
      add_call({ApiVerb::kWait}, "A").arguments = redelivery_wait();
      return;
    }
    const bool is_moved = menu_.pools.moves_clock;
    if (is_moved && faults_.restarts_process()) return;
    if (!is_moved && (std::exchange(has_waited_, true) || !draws_.one_in(4))) return;
    const Datum ms = Datum::of_number(is_moved ? draws_.one_of(kWaits) : kRealWaitMs);
    const Datum is_late = Datum::of_boolean(is_moved && draws_.one_in(3));
    add_call({ApiVerb::kWait}, "A").arguments = Datum::of_list({ms, is_late});
  }

  void end_handle(std::size_t place, const Invocation& method) {
    const Handle handle = handles_[place];
    handles_.erase(handles_.begin() + static_cast<std::ptrdiff_t>(place));
    add_call(method, handle.client).on = Datum::of_number(handle.number);
  }

  void use_handle() {
    const std::size_t place = draws_.below(handles_.size());
    const Handle handle = handles_[place];
    if (draws_.one_in(14)) return end_handle(place, {ApiVerb::kClose});
    static const std::vector kOfCursor{ApiVerb::kSeek, ApiVerb::kNext, ApiVerb::kNext,
                                       ApiVerb::kPrev, ApiVerb::kPrev};
    static const std::vector kOfSnapshot{ApiVerb::kGet,  ApiVerb::kGet,     ApiVerb::kGet,
                                         ApiVerb::kHas,  ApiVerb::kGetMany, ApiVerb::kScan,
                                         ApiVerb::kSize, ApiVerb::kEntries};
    const ApiVerb verb =
        handle.verb == ApiVerb::kIterate
            ? ApiVerb::kNext
            : draws_.pick(handle.verb == ApiVerb::kCursor ? kOfCursor : kOfSnapshot);
    Invocation& call = add_call({verb}, handle.client);
    call.arguments = arguments_.arguments_of(verb);
    call.on = Datum::of_number(handle.number);
  }

  /// Calls of several clients that overlap. A client whose call returns early may make another.
  void add_race() {
    constexpr std::uint32_t kRacersMax = 8;
    const std::uint32_t clients = draws_.between(2, std::min(plan_.clients, kRacersMax));
    const bool is_focused = !arguments_.keys().empty() && draws_.one_in(2);
    const Invocation* const same = draws_.one_in(2) ? methods_.draw_racing() : nullptr;
    if (is_focused) arguments_.focus_on(arguments_.key());
    const bool creates = same != nullptr &&
                         (same->verb == ApiVerb::kPutIfAbsent || same->verb == ApiVerb::kGetOrPut);
    if (is_focused && creates && menu_has(menu_, ApiVerb::kDelete)) {
      add_drawn_call(first_way_of(ApiVerb::kDelete), "A");
    }
    std::vector<std::size_t> open;
    const auto start = [&](const std::string& client) {
      const Invocation* const method = same != nullptr ? same : methods_.draw_racing();
      if (method == nullptr) return;
      open.push_back(plan_.script.size());
      add_drawn_call(*method, client);
      plan_.script.back().start = ++position_;
    };
    for (ClientId client = 0; client < clients; ++client) start(client_label(client));
    for (std::uint32_t more = draws_.between(0, 2); !open.empty();) {
      const auto place = open.begin() + draws_.below(open.size());
      plan_.script[*place].end = ++position_;
      const std::string client = plan_.script[*place].client;
      open.erase(place);
      if (more == 0 || open.empty()) continue;
      --more;
      start(client);
    }
    arguments_.focus_on({});
  }

  const PlanOptions& options_;
  const Variety variety_;
  const ApiMenu& menu_;
  Plan& plan_;
  const std::optional<Aim> aim_ = aim_of(plan_.seed);
  ShapeDraws draws_;
  ArgumentDraws arguments_;
  FaultDraws faults_;
  std::size_t length_ = 0;
  bool overlaps_ = false;
  bool has_several_clients_ = false;  // also where no calls overlap
  bool has_waited_ = false;
  MethodDraws methods_{draws_, menu_};
  std::vector<Datum> spaces_{Datum()};
  std::vector<Handle> handles_{};  // that are open
  std::optional<WatchDraws> watches_{};
  std::uint32_t handles_made_ = 0;
  std::size_t messages_ = 0;
  Position position_ = 0;
};

}  // namespace

void draw_options(const TableOffer& offer, Plan& plan) {
  ShapeDraws draws(split_mix(plan.seed) + 10);
  const std::uint32_t of_four = draws.one_of<8>({0, 2, 4, 4, 4, 4, 4, 4});
  const std::optional<Aim> aim = aim_of(plan.seed);
  const bool takes_turns = aim && aim->goal == Aim::Goal::kOptions;
  if (aim && aim->attempt == 0 && !takes_turns) return;
  for (const auto& [name, choices] : offer.options.members()) {
    const auto count = static_cast<std::uint32_t>(choices.items().size());
    const std::uint32_t choice = takes_turns ? (aim->attempt + 1) % count : draws.below(count);
    if ((takes_turns || draws.between(1, 4) <= of_four) && choice != 0) plan.options[name] = choice;
  }
}

void draw_api_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan, KindOfRun kind) {
  // A new process has the real clock again, so expiry needs some runs without restarts.
  const bool expires = menu_has(menu, ApiVerb::kPutExpiring) || menu_has(menu, ApiVerb::kExpire) ||
                       menu.contract.ttl_ms > 0 || menu.contract.redelivery_ms > 0;
  // The model of a queue checks its length and acks only until the first fault.
  const bool needs_calm = (expires && menu.pools.moves_clock) ||
                          menu_has(menu, ApiVerb::kEnqueue) ||
                          (plan.long_fault && menu_has(menu, ApiVerb::kBegin));
  if (needs_calm && kind == KindOfRun::kScript && !aim_of(plan.seed) &&
      ShapeDraws(plan.seed).one_in(4))
    plan.faults.clear();
  plan.workload = {};
  plan.strategy = {};
  plan.clock_offsets_ms.clear();
  plan.topics = plan.pipeline = 1;
  ApiScriptMaker(options, menu, plan).make(kind);
  if (plan.script.empty()) {
    plan.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  }
  plan.events = static_cast<std::uint32_t>(plan.script.size());
  plan.store = menu.contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
}

}  // namespace causalcheck
