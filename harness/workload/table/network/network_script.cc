#include "harness/workload/table/network/network_script.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "harness/workload/plan/aim.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/chain_draws.h"
#include "harness/workload/table/network/network_draws.h"

namespace causalcheck {
namespace {

// Each call that never finishes doubles the orders that the check of operations has to try.
constexpr std::size_t kOwnCallsOnNetwork = 14;

/// Draws the calls with the generators of any table, and without their faults.
class NetworkCalls {
 public:
  NetworkCalls(const PlanOptions& options, const ApiMenu& menu, ShapeDraws& draws, Plan& plan)
      : options_(options), menu_(menu), draws_(draws), plan_(plan) {}

  void make() {
    const std::uint32_t nodes = menu_.offer.network->nodes;
    layout_.length = std::clamp<std::size_t>(options_.events * draws_.one_of<4>({1, 2, 4, 6}) / 8,
                                             4, kScriptEntriesMax / 16);
    layout_.has_several_clients = true;
    // A client whose call hangs at a node that is cut off has to give it up before its next one.
    const bool has_spare_clients = menu_.contract.sees_latest() || draws_.one_in(4);
    plan_.clients = std::max(options_.clients, has_spare_clients ? 2 * nodes : nodes);
    if (menu_.offer.network->is_grow_only) return make_set_run();
    const bool is_map = menu_has(menu_, ApiVerb::kPut) && menu_has(menu_, ApiVerb::kGet);
    const std::array<std::pair<void (NetworkCalls::*)(), std::uint32_t>, 5> weights{{
        {&NetworkCalls::make_map_run, is_map ? 4 : 0},
        {&NetworkCalls::make_chain_run, !is_map                        ? 0
                                        : menu_.contract.sees_latest() ? 1
                                                                       : 4},
        {&NetworkCalls::make_transaction_run,
         menu_has(menu_, ApiVerb::kTransact) && menu_.contract.claims_isolation ? 4 : 0},
        {&NetworkCalls::make_queue_run, menu_has(menu_, ApiVerb::kEnqueue) ? 3 : 0},
        {&NetworkCalls::make_own_run, menu_has(menu_, ApiVerb::kOperation) ? 3 : 0},
    }};
    std::vector<void (NetworkCalls::*)()> lots;
    for (const auto& [kind, weight] : weights) lots.insert(lots.end(), weight, kind);
    if (lots.empty()) return settle();
    (this->*draws_.pick(lots))();
  }

 private:
  void choose_keys(std::uint32_t count) {
    const bool is_fixed = options_.variety && !options_.variety->keys;
    arguments_.choose_keys(menu_.pools.families.front(), is_fixed ? options_.topics : count);
  }

  void choose_spaces() {
    if (menu_.offer.has_namespaces && !menu_.contract.has_number_keys && draws_.one_in(3)) {
      layout_.spaces = {Datum(), "a", "ab", "b"};
    }
  }

  void add_calls(const std::function<bool(ApiVerb)>& fits) {
    methods_.choose(fits);
    methods_.weigh(false);
    calls_.add_calls();
  }

  [[nodiscard]] ChainDraws chains() {
    return {draws_, arguments_, no_faults_, menu_, plan_, layout_.spaces};
  }
  void add_final_reads() { chains().add_final_reads(menu_.offer.network->nodes); }
  void settle() { calls_.add_call({ApiVerb::kSettle}, "A"); }

  void make_map_run() {
    const bool counts = menu_has(menu_, ApiVerb::kIncrement) && draws_.one_in(2);
    const bool appends = menu_.contract.takes_texts() && !counts && draws_.one_in(2);
    choose_spaces();
    // A later write of a key hides the loss of an earlier one, so some runs have many keys.
    choose_keys(draws_.one_of<6>({1, 1, 2, 3, 4, 8}));
    if (counts) arguments_.use_counters();
    if (appends) arguments_.use_texts();
    if (counts) methods_.use(first_way_of(menu_, ApiVerb::kIncrement));
    add_calls([&](ApiVerb verb) {
      const ApiVerbRow& row = row_of(verb);
      if (verb == ApiVerb::kIncrement || verb == ApiVerb::kOperation ||
          row.reach == ApiReach::kQueue)
        return false;
      if (counts && (row.takes_values() || verb == ApiVerb::kKeysWith)) return false;
      if (verb == ApiVerb::kPutIf && menu_.contract.stores_null) return false;
      if (row.takes(ApiArgument::kPrefix) && menu_.contract.has_number_keys) return false;
      return appends || verb != ApiVerb::kAppend;
    });
    add_final_reads();
  }

  void make_chain_run() {
    choose_spaces();
    choose_keys(draws_.one_of<4>({2, 3, 5, 8}));
    chains().add_chains(layout_.length);
    add_final_reads();
  }

  void make_transaction_run() {
    choose_keys(draws_.between(2, 4));
    arguments_.use_texts();
    if (menu_.contract.has_step("get") && menu_.contract.has_step("put"))
      arguments_.use_plain_steps();
    for (std::size_t i = 0; i < std::min(layout_.length, kOwnCallsOnNetwork); ++i) {
      calls_
          .add_call(first_way_of(menu_, ApiVerb::kTransact),
                    client_label(draws_.below(plan_.clients)))
          .arguments = Datum::of_list({arguments_.transaction(draws_.between(1, 4))});
    }
    settle();
  }

  void make_queue_run() {
    add_calls([](ApiVerb verb) {
      return row_of(verb).reach == ApiReach::kQueue || row_of(verb).reach == ApiReach::kNothing;
    });
    calls_.add_call({ApiVerb::kDrain}, "A");
    settle();
  }

  void make_own_run() {
    const bool has_reference = menu_.offer.has_reference;
    layout_.length =
        std::min(layout_.length, !menu_.contract.has_weak_operations()
                                     ? kOwnCallsOnNetwork - (has_reference ? 4 : 0)
                                     : model::kWeakOwnCallsMax - (has_reference ? 2 : 0));
    choose_keys(draws_.between(1, 2));
    methods_.use(first_way_of(menu_, ApiVerb::kOperation));
    add_calls([this](ApiVerb verb) {
      return is_put_get_or_delete(verb) ? menu_.offer.model_has_map : verb == ApiVerb::kOperation;
    });
    settle();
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
    settle();
    for (ClientId client = 0; client < menu_.offer.network->nodes; ++client)
      calls_.add_call(read, client_label(client));
  }

  const PlanOptions& options_;
  const ApiMenu& menu_;
  ShapeDraws& draws_;
  Plan& plan_;
  ArgumentDraws arguments_{draws_, menu_.offer, menu_.pools};
  FaultDraws no_faults_{draws_, menu_, plan_};
  MethodDraws methods_{draws_, menu_};
  RunLayout layout_{};
  CallDraws calls_{draws_, arguments_, no_faults_, methods_, menu_, layout_, plan_};
};

}  // namespace

void draw_network_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan) {
  constexpr std::uint32_t kRunsPerCalmRun = 16;
  ShapeDraws draws(split_mix(plan.seed) + 12);
  FaultSet armed = faults_of(std::exchange(plan.faults, {}));
  // A campaign in real time has too few runs to leave faults out of any.
  if (!aim_of(plan.seed) && menu.offer.network->is_real_time) armed = faults_of(options.faults);
  // Errors and wrong results that need no fault are the easiest to understand.
  if (!aim_of(plan.seed) && draws.one_in(kRunsPerCalmRun)) armed = {};
  NetworkCalls(options, menu, draws, plan).make();
  draw_network(draws, menu, armed, plan);
}

}  // namespace causalcheck
