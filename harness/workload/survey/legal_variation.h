#pragma once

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

}  // namespace causalcheck
