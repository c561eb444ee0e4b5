#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "checker/datum.h"
#include "checker/declaration.h"

namespace causalcheck {

/// What a store with several clients promises, in one word (docs/reference/guarantees.md). Weakest
/// first.
enum class Consistency : std::uint8_t { kEventual, kSession, kCausal, kLinearizable };
inline constexpr std::array<std::string_view, 4> kConsistencyNames{"eventual", "session", "causal",
                                                                   "linearizable"};

[[nodiscard]] std::optional<Consistency> parse_consistency(std::string_view text);

/// `declared` with the guarantees of `level` claimed, and those above it waived.
[[nodiscard]] Declaration at_level(Declaration declared, Consistency level);

/// `declared` as the `consistency` and `scope` of a table's contract change it.
[[nodiscard]] Declaration with_contract(Declaration declared, const Datum& contract);

}  // namespace causalcheck
