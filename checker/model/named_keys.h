#pragma once

#include "checker/invocation.h"
#include "checker/model/map_ranges.h"

namespace causalcheck::model {

/// Whether the first argument is a list of keys, pairs or steps.
[[nodiscard]] inline bool takes_items(const Invocation& call) {
  return row_of(call.verb).reach == ApiReach::kKeys && call.arguments.at(0).is_list();
}

template <class Visit>
void for_each_named_key(const Invocation& call, const Visit& visit) {
  if (row_of(call.verb).reach == ApiReach::kKey) visit(call.arguments.at(0));
  if (!takes_items(call)) return;
  for (const Datum& item : call.arguments.at(0).items()) {
    if (item["op"] != "scan") visit(item["op"].is_text() ? item["key"] : key_of_row(item));
  }
}

}  // namespace causalcheck::model
