#pragma once

#include "harness/backend.h"
#include "harness/store/call.h"
#include "harness/store/conditional_writes.h"
#include "harness/store/optional_methods.h"
#include "harness/store/reads_many.h"
#include "harness/transactions.h"

namespace causalcheck {

/// The optional powers of one session, null where it lacks them. As long as it lives.
struct SessionPowers {
  ConditionalWrites* conditional_writes = nullptr;
  ReadsMany* reads_many = nullptr;
  Transactions* transactions = nullptr;
  OptionalMethods* methods = nullptr;
  /// If not null, it takes the calls of all of the above, and those of the session itself.
  Performs* calls = nullptr;

  [[nodiscard]] bool has(Method method) const {
    return methods != nullptr && methods->methods().contains(method);
  }
  [[nodiscard]] bool offers(Verb verb) const;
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
          dynamic_cast<Transactions*>(&session), dynamic_cast<OptionalMethods*>(&session),
          dynamic_cast<Performs*>(&session)};
}

/// The reply to a receive that brings `messages`.
[[nodiscard]] Reply reply_with(std::vector<Delivered> messages);

/// Makes `call` through the method of `session`, or of `powers`, that its verb stands for.
/// Errors: kUnavailable if there is none; those of the method.
[[nodiscard]] Result<Reply> perform_by_method(Session& session, const SessionPowers& powers,
                                              const Call& call, Time deadline);

/// For a call that needs only the powers of a session. It refuses all others.
[[nodiscard]] Session& no_session();

/// Makes `call` on any session. `powers` are those of `session`.
[[nodiscard]] inline Result<Reply> perform(Session& session, const SessionPowers& powers,
                                           const Call& call, Time deadline) {
  if (powers.calls != nullptr) return powers.calls->perform(call, deadline);
  return perform_by_method(session, powers, call, deadline);
}

}  // namespace causalcheck
