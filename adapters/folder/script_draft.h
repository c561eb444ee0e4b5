#pragma once

#include "adapters/folder/store_scripts.h"
#include "checker/model/table_offer.h"

namespace causalcheck {

/// What the calls of a script have to keep to.
struct ScriptRules {
  ScriptGenerators generators{};
  TableOffer offer{};
  bool has_repeats = true;  // as in Pools, like the next
  bool has_inverted_ranges = true;
};

/// Whether `argument` is one of `call`.
[[nodiscard]] bool belongs_to(const ScriptGenerators::Argument& argument, const Invocation& call);

/// `drawn` with the user's keys, values and arguments in place of its own, and how that shrinks.
[[nodiscard]] rc::Shrinkable<StoreScript> shrinkable_script(Plan drawn, const ScriptRules& rules,
                                                            rc::Random random, int size);

}  // namespace causalcheck
