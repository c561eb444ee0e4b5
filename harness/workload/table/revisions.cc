#include "harness/workload/table/revisions.h"

#include <utility>
#include <vector>

namespace causalcheck {
namespace {

Datum without_revision(const Datum& found) {
  if (found["revision"].is_number()) return found["value"];
  return found.items().size() == 2 && found.at(1).is_number() ? found.at(0) : found;
}

}  // namespace

void take_revisions(ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  Datum& result = call.reply.result;
  if (!call.reply.is_ok()) return;
  if (verb == ApiVerb::kPut && result.is_number()) call.reply.revision = result.number();
  if (verb == ApiVerb::kPut) result = {};
  if (verb == ApiVerb::kGet || verb == ApiVerb::kGetAt) result = without_revision(result);
  if (verb != ApiVerb::kGetMany && verb != ApiVerb::kTransact && verb != ApiVerb::kList) return;
  std::vector<Datum> items = result.items();
  for (Datum& item : items) {
    if (verb != ApiVerb::kList) {
      item = without_revision(item);
    } else if (item.is_list()) {
      item = Datum::of_list({item.at(0), without_revision(item.at(1))});
    }
  }
  if (result.is_list()) result = Datum::of_list(std::move(items));
}

}  // namespace causalcheck
