#include "harness/run/failed_calls.h"

#include <set>
#include <string>
#include <utility>

#include "checker/model/call_errors.h"

namespace causalcheck {

std::vector<ApiCall> failed_calls(const History& history) {
  std::vector<ApiCall> failed;
  std::set<std::pair<std::string, Datum>> seen;
  const bool has_nodes = is_on_network(history);
  for (std::size_t i = history.api_calls.size(); i-- > 0;) {
    if (!history.api_calls[i].reply.is_unknown()) continue;
    ApiCall call = history.api_calls[i];
    Invocation& made = call.invocation;
    if (made.verb == ApiVerb::kDrain) made = {ApiVerb::kDequeue};
    const ApiVerbRow& row = row_of(made.verb);
    if ((!row.is_listed && made.verb != ApiVerb::kOperation) || row.opens_handle() ||
        made.on.is_number())
      continue;
    // Elsewhere, a call without a response is one that the harness has kept from the store.
    // Maintenance need not finish at every node.
    const bool needs_error = !has_nodes || row.group == ApiGroup::kUpkeep;
    const bool has_error =
        call.reply.status == ApiReply::Status::kThrew || (!has_nodes && call.reply.facts);
    if ((needs_error && !has_error) || model::may_refuse(i, history)) continue;
    made.handle = 0;
    const Datum key = made.verb == ApiVerb::kGet && has_error ? made.arguments : Datum();
    if (seen.emplace(made.method(), key).second) failed.push_back(std::move(call));
  }
  return failed;
}

}  // namespace causalcheck
