#pragma once

#include <functional>
#include <string>

#include "checker/invocation.h"

namespace causalcheck {

using DatumEdit = std::function<Datum(const Datum&)>;

/// `call` with `edit` applied to each of its keys, bounds and prefixes, or to each of its values.
[[nodiscard]] Invocation with_keys(Invocation call, const DatumEdit& edit);
[[nodiscard]] Invocation with_values(Invocation call, const DatumEdit& edit);

/// In a store that other runs or programs may share, a run keeps to the keys that begin with
/// `prefix`. That ends with a letter below z.
[[nodiscard]] Invocation with_prefix(const Invocation& call, const std::string& prefix);
/// The result of such a call, as if it had had no prefix.
[[nodiscard]] Datum without_prefix(const Invocation& call, const Datum& result,
                                   const std::string& prefix);
/// Whether `call` can be kept to such keys.
[[nodiscard]] bool can_have_prefix(const Invocation& call);

}  // namespace causalcheck
