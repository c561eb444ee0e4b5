#pragma once

#include "harness/backend.h"
#include "harness/conditional_writes.h"
#include "harness/optional_methods.h"
#include "harness/reads_many.h"
#include "harness/transactions.h"

namespace causalcheck {

/// The optional powers of one session, null where it lacks them. As long as it lives.
struct SessionPowers {
  ConditionalWrites* conditional_writes = nullptr;
  ReadsMany* reads_many = nullptr;
  Transactions* transactions = nullptr;
  /// Wrappers pass it on as it is, so its calls meet no faults of single requests.
  OptionalMethods* methods = nullptr;

  [[nodiscard]] bool has(Method method) const {
    return methods != nullptr && methods->methods().contains(method);
  }
};

/// A session whose powers are those of what stands behind it, another session or a store.
class LendsPowers {
 public:
  virtual ~LendsPowers() = default;
  [[nodiscard]] virtual SessionPowers powers() = 0;
};

/// What `session` can do beside what every session can.
[[nodiscard]] inline SessionPowers powers_of(Session& session) {
  if (auto* lends = dynamic_cast<LendsPowers*>(&session)) return lends->powers();
  return {dynamic_cast<ConditionalWrites*>(&session), dynamic_cast<ReadsMany*>(&session),
          dynamic_cast<Transactions*>(&session), dynamic_cast<OptionalMethods*>(&session)};
}

}  // namespace causalcheck
