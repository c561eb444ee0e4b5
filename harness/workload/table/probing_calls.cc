#include "harness/workload/table/probing_calls.h"

#include <algorithm>

#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/maelstrom_draws.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/result_links.h"

namespace causalcheck {

std::vector<ApiCall> probing_calls(const TableOffer& offer) {
  if (const auto workload = maelstrom_workload(offer); workload && workload->has_requests())
    return {ApiCall{probing_request(*workload, 1)}};
  ShapeDraws draws(0);
  const Pools pools = pools_for(offer);
  ArgumentDraws arguments(draws, offer, pools);
  arguments.choose_keys(pools.families.front(), 1);
  const std::vector<Invocation> methods = methods_in(offer);
  // A record that cannot go to a topic of its own would stay for the runs.
  const ApiVerb of_log = offer.contract.has_single_topic ? ApiVerb::kRead : ApiVerb::kCommitRecord;
  for (const ApiVerb verb : {ApiVerb::kPut, ApiVerb::kEnqueue, of_log, ApiVerb::kOperation}) {
    const auto is_first_call = [&](const Invocation& method) {
      return method.verb == verb && !offer.read_only.lists(method.way) &&
             std::ranges::none_of(offer.operations[method.way].items(), is_result_kind);
    };
    auto found = std::ranges::find_if(methods, is_first_call);
    if (found == methods.end()) found = std::ranges::find(methods, verb, &Invocation::verb);
    if (found == methods.end()) continue;
    const Datum given = verb == ApiVerb::kOperation
                            ? arguments.arguments_of(offer.operations[found->way], "A")
                            : arguments.arguments_of(verb);
    const ApiCall write{{verb, found->way, given}};
    if (verb != ApiVerb::kEnqueue) return {write};
    return {write, ApiCall{{ApiVerb::kDrain}}};
  }
  return {};
}

}  // namespace causalcheck
