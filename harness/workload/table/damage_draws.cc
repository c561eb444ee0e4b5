#include "harness/workload/table/damage_draws.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

constexpr std::size_t kDamagedKeysMax = 400;

/// Some of the keys that `script` has written, each with its namespace.
std::vector<std::pair<Datum, Datum>> places_written_in(const CallScript& script) {
  std::set<std::pair<Datum, Datum>> all;
  for (const ScriptEntry& entry : script) {
    const Invocation& call = entry.invocation;
    if (!entry.is(Verb::kInvoke) || !entry.writes() || !row_of(call.verb).names_keys()) continue;
    // A step of a transaction may have a key that the store rejects.
    if (call.on.is_number()) continue;
    visit_keys(call, [&](const Datum& key) { all.emplace(call.on, key); });
  }
  std::vector<std::pair<Datum, Datum>> some;
  std::size_t number = 0;
  for (const auto& place : all) {
    if (number++ % (1 + all.size() / kDamagedKeysMax) == 0) some.push_back(place);
  }
  return some;
}

/// The methods that read their key in order to write it.
std::vector<Invocation> carrying_methods(const ScriptDraws& with) {
  // Chains and watches have texts too, but do not say so.
  if (with.menu.contract.takes_texts() && !with.arguments.suit(ApiVerb::kIncrement))
    with.arguments.use_texts();
  std::vector<Invocation> lots;
  for (const Invocation& method : with.menu.methods) {
    const ApiGroup group = row_of(method.verb).group;
    if (!with.arguments.suit(method.verb)) continue;
    lots.insert(lots.end(),
                group == ApiGroup::kUpdate        ? 4
                : group == ApiGroup::kConditional ? 1
                                                  : 0,
                method);
  }
  return lots;
}

}  // namespace

void add_writes_after_damage(const ScriptDraws& with) {
  // The final reads of replicas are repeated until they agree.
  const model::Contract& contract = with.menu.contract;
  if (!contract.is_one_session || !contract.sees_latest() || !with.menu.offer.library.nodes.empty())
    return;
  CallScript& script = with.plan.script;
  const auto places = places_written_in(script);
  if (places.empty()) return;
  const CallScript reads(script.begin() + static_cast<std::ptrdiff_t>(settle_in(script)) + 1,
                         script.end());
  const auto add_on = [&](const Invocation& method, const std::pair<Datum, Datum>& place) {
    with.arguments.focus_on(place.second);
    Invocation& call = with.calls.add_call(method, "A");
    call.arguments = with.arguments.arguments_of(method.verb);
    call.on = place.first;
    with.arguments.focus_on({});
  };
  if (const std::vector<Invocation> lots = carrying_methods(with); !lots.empty()) {
    const Invocation& method = with.draws.pick(lots);
    for (const auto& place : places) add_on(method, place);
  }
  // These rewrite the page or file of their neighbours. More of them would replace the damage.
  std::vector<const Invocation*> writes = with.methods.used();
  std::erase_if(writes, [](const Invocation* one) {
    return !row_of(one->verb).writes || !row_of(one->verb).names_keys() || needs_clock(one->verb);
  });
  for (std::size_t left = with.draws.below(2 + places.size() / 4); left > 0 && !writes.empty();
       --left) {
    const Invocation& method = *with.draws.pick(writes);
    add_on(method, with.draws.pick(places));
  }
  for (const Invocation& method : with.menu.methods) {
    if (method.verb == ApiVerb::kMaintain && !with.draws.one_in(4))
      with.calls.add_call(method, "A");
  }
  for (const auto& place : places) add_on(first_way_of(with.menu, ApiVerb::kGet), place);
  for (const ScriptEntry& read : reads) {
    const Invocation& call = read.invocation;
    if (row_of(call.verb).lists() && !call.on.is_number()) script.push_back(read);
  }
}

}  // namespace causalcheck
