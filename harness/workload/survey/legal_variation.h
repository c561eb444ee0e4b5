#pragma once

#include <span>

#include "checker/invocation.h"

// Tells a limit that a store has by design from a bug that looks like one.

namespace causalcheck {

/// Whether the store declined `call` on purpose: with Rejected, or with an error of its own whose
/// type is not that of a programming mistake, such as TypeError.
[[nodiscard]] bool is_clean_refusal(const ApiCall& call);

/// `arguments` with their quotation marks escaped as in SQL.
[[nodiscard]] Datum with_doubled_quotes(const Datum& arguments);

/// Whether a get returned no value.
[[nodiscard]] bool finds_nothing(const ApiCall& get);

/// Whether `gets[i]` shows that the store takes its key and that of a later put for the same,
/// because they differ only in case, accents or punctuation. `gets` read the keys of `puts`.
[[nodiscard]] bool shows_folded_key(std::span<const ApiCall> puts, std::span<const ApiCall> gets,
                                    std::size_t i);

}  // namespace causalcheck
