#pragma once

#include "checker/declaration.h"

// What a list of guarantees means. The option `claims` of every language and the flag `--claim`
// follow this one rule:
//
// * A list that names a stronger guarantee, such as `causal` or `serializable`, adds to the claims.
// * A list that has only some of the claimed session guarantees drops the others.
// * A list that names nothing stronger replaces the claims. That is how a store claims less.

namespace causalcheck {

/// Whether `listed` names a stronger guarantee, and so adds to the claims of `declared`.
[[nodiscard]] bool adds_claims(const Declaration& declared, GuaranteeSet listed);

/// `declared` as `listed` changes it. Every listed guarantee is claimed afterwards.
[[nodiscard]] Declaration with_listed(Declaration declared, GuaranteeSet listed);

}  // namespace causalcheck
