#pragma once

// The contract's `dictionary`: keys, values, sizes and durations at which a store may go wrong.

#include <cstddef>
#include <cstdint>

#include "harness/support/refusal.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {

/// A record has a header and a key of together up to so many bytes.
inline constexpr std::size_t kRecordOverheadMax = 64;
/// Sizes go so far beyond one that matters.
inline constexpr std::size_t kBytesPastASize = 3;

/// Errors: what does not fit, and what would.
[[nodiscard]] Attempt<void> validate_dictionary(const ContractTerms& contract);

/// Adds its keys and values with their neighbours, and values that show which sizes the store
/// takes.
void add_dictionary(const ContractTerms& contract, Pools& pools);

/// The bytes of a value that puts the end of its record at or near `size`.
[[nodiscard]] std::size_t size_near(std::size_t size, ShapeDraws& draws);
/// One of the dictionary's durations, or a neighbour. It has some.
[[nodiscard]] std::uint32_t own_duration_ms(const ContractTerms& contract, ShapeDraws& draws);

}  // namespace causalcheck
