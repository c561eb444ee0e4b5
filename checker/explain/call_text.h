#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "checker/explain/counterexample.h"

// How a call is printed, whichever kind of adapter has made it.

namespace causalcheck {

/// `scan({gte: "a"})`, `#1.next()`, `namespace("a").clear()`
[[nodiscard]] std::string invocation_text(const Invocation& call);
/// `"v1"`, `nothing`, `the end`
[[nodiscard]] std::string result_text(const ApiCall& call);
/// ` is refused: full`, ` never returns`. Empty if it succeeded.
[[nodiscard]] std::string outcome_text(const ApiCall& call);
/// The invocation with its result or its outcome.
[[nodiscard]] std::string call_text(const ApiCall& call, bool stores_null = false);

/// The calls at the places `kept`, with a line for each gap before one.
[[nodiscard]] std::vector<ShownCall> excerpt_of(const std::vector<ShownCall>& calls,
                                                const std::set<std::size_t>& kept);

}  // namespace causalcheck
