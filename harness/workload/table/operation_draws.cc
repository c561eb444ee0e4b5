#include "harness/workload/table/operation_draws.h"

#include <algorithm>
#include <vector>

#include "checker/model/models.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {

bool mixes_with_operations(ApiVerb verb, const ApiMenu& menu, bool overlaps) {
  const ApiVerbRow& row = row_of(verb);
  const model::Contract& contract = menu.contract;
  if (!menu.offer.model_verbs.lists(row.name)) return false;
  if (is_put_get_or_delete(verb)) return true;
  if (contract.has_weak_operations() || contract.evicts || contract.capacity) return false;
  if (row.reach == ApiReach::kQueue)
    return !menu.offer.has_acks && contract.is_fifo && contract.delivers_once &&
           contract.lag_ms == 0 && (!overlaps || verb != ApiVerb::kLength);
  return row.is_on_map() && row.group != ApiGroup::kUpdate && !needs_clock(verb) &&
         contract.allows(verb) && (!overlaps || !row.writes || contract.is_atomic(verb));
}

namespace {

/// Chooses operations, those whose results they take, and verbs that mix with them.
void choose_operations(const ScriptDraws& with, bool overlaps) {
  const TableOffer& offer = with.menu.offer;
  with.methods.choose([&](ApiVerb verb) {
    if (verb == ApiVerb::kReopen) return !with.faults.has_long_faults();
    return verb == ApiVerb::kOperation || row_of(verb).group == ApiGroup::kUpkeep ||
           mixes_with_operations(verb, with.menu, overlaps);
  });
  const auto use = [&](const auto& is_wanted) {
    const auto method = std::ranges::find_if(with.menu.methods, [&](const Invocation& one) {
      return one.verb == ApiVerb::kOperation && is_wanted(one);
    });
    if (method != with.menu.methods.end() && !std::ranges::contains(with.methods.used(), &*method))
      with.methods.use(*method);
  };
  const auto changes_data = [&](const Invocation& one) { return offer.changes_data(one); };
  if (std::ranges::none_of(with.methods.used(), [&](const Invocation* one) {
        return one->verb == ApiVerb::kOperation && changes_data(*one);
      }))
    use(changes_data);
  if (!with.methods.uses(ApiVerb::kOperation)) use([](const Invocation&) { return true; });
  // The list grows meanwhile.
  for (std::size_t i = 0; i < with.methods.used().size(); ++i) {
    for (const Datum& kind : offer.operations[with.methods.used()[i]->way].items())
      use([&](const Invocation& one) { return kind["result_of"].text() == one.way; });
  }
  with.methods.weigh(with.arguments.keys().size() > kFewKeysMax);
}

}  // namespace

void add_reads_of_state(const ScriptDraws& with) {
  constexpr std::size_t kKeysMax = 8;
  constexpr std::size_t kOtherOperationsMax = 4;
  const TableOffer& offer = with.menu.offer;
  const std::vector<Datum>& keys = with.arguments.keys();
  std::vector<const Invocation*> others;
  for (const Invocation& method : with.menu.methods) {
    const ApiVerbRow& row = row_of(method.verb);
    const bool is_own = method.verb == ApiVerb::kOperation;
    if (is_own && offer.read_only.is_null()) others.push_back(&method);
    const bool reads = is_own
                           ? !offer.changes_data(method)
                           : (method.verb == ApiVerb::kGet || row.group == ApiGroup::kStoreRead) &&
                                 mixes_with_operations(method.verb, with.menu, false);
    if (!reads) continue;
    const Datum& kinds = offer.operations[method.way];
    const bool takes_key = is_own ? kinds.lists("key") : row.takes_only_key();
    const std::size_t calls = takes_key                          ? std::min(keys.size(), kKeysMax)
                              : is_own && !kinds.items().empty() ? 2
                                                                 : 1;
    for (std::size_t i = 0; i < calls; ++i) {
      with.arguments.focus_on(keys[i % keys.size()]);
      with.calls.add_drawn_call(method, "A");
    }
    with.arguments.focus_on({});
  }
  const std::size_t first = others.empty() ? 0 : with.draws.below(others.size());
  for (std::size_t i = 0; i < std::min(others.size(), kOtherOperationsMax); ++i)
    with.calls.add_drawn_call(*others[(first + i) % others.size()], "A");
}

OperationRun fit_operation_run(const ScriptDraws& with, bool is_sequential, RunLayout& layout) {
  const ApiMenu& menu = with.menu;
  const bool is_weak = menu.contract.has_weak_operations();
  const bool has_reference = menu.offer.has_reference;
  const bool leaves_calls_open = menu.host.may_leave_calls_open;
  layout.has_several_clients = !is_weak || !menu.contract.reads_own_writes || !with.draws.one_in(4);
  const bool has_views = is_weak && layout.has_several_clients;
  const bool is_searched =
      layout.overlaps || !with.faults.is_calm() || has_views || leaves_calls_open;
  layout.length = std::min<std::size_t>(layout.length, is_searched ? 40 : 200);
  // Reads soon tell what a fault has left, so that the states of a reference stay few.
  if (is_searched && has_reference && (layout.overlaps || menu.offer.read_only.is_null()))
    layout.length = std::min(layout.length, kSearchedCallsMax);
  // Each call that never finishes doubles the orders that the checker has to try.
  if (leaves_calls_open && !is_sequential) {
    layout.length = std::min(layout.length, kSearchedCallsMax - (has_reference ? 6 : 2));
    layout.overlaps = false;
  }
  // Equal states of a reference cannot be recognised, so each order of the calls is a new one.
  if (has_views) layout.length = model::kWeakOwnCallsMax - (has_reference ? 3 : 1);
  return {is_searched, !has_views && (!leaves_calls_open || is_sequential)};
}

void add_operation_calls(const ScriptDraws& with, const OperationRun& run, bool overlaps) {
  choose_operations(with, overlaps);
  if (run.has_room) with.faults.read_back_by([with] { add_reads_of_state(with); });
  with.calls.add_calls();
  if (run.has_room) return add_reads_of_state(with);
  with.calls.add_drawn_call(first_way_of(with.menu, ApiVerb::kOperation), "A");
}

}  // namespace causalcheck
