#include "checker/claims.h"

#include <algorithm>
#include <array>

namespace causalcheck {
namespace {

constexpr std::array kSessionClaims{Guarantee::kReadYourWrites, Guarantee::kMonotonicReads,
                                    Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads};

/// Nearly every store owes these, so a list has them in order to leave out the rest.
constexpr GuaranteeSet kBasicClaims{
    Guarantee::kNoLostWrites, Guarantee::kFifo,      Guarantee::kDelivery,   Guarantee::kIdentity,
    Guarantee::kOutcome,      Guarantee::kIntegrity, Guarantee::kConvergence};

bool is_claimed_of_sessions(const Declaration& declared, Guarantee id) {
  return std::ranges::count(kSessionClaims, id) > 0 && declared.claims.contains(id);
}

}  // namespace

bool adds_claims(const Declaration& declared, GuaranteeSet listed) {
  return std::ranges::any_of(all_guarantees(), [&](Guarantee id) {
    return listed.contains(id) && !kBasicClaims.contains(id) &&
           !is_claimed_of_sessions(declared, id);
  });
}

Declaration with_listed(Declaration declared, GuaranteeSet listed) {
  const auto is_chosen = [&](Guarantee id) {
    return listed.contains(id) && declared.claims.contains(id);
  };
  if (!adds_claims(declared, listed)) {
    declared.claims = {};
  } else if (std::ranges::any_of(kSessionClaims, is_chosen)) {
    for (const Guarantee id : kSessionClaims) declared.claims.erase(id);
  }
  for (const Guarantee id : all_guarantees()) {
    if (!listed.contains(id)) continue;
    declared.waived.erase(id);
    declared.claims.insert(id);
  }
  if (listed.contains(Guarantee::kCausal))
    declared.level = std::max(declared.level, Level::kCausal);
  if (listed.contains(Guarantee::kTotal)) declared.level = Level::kTotal;
  return declared;
}

}  // namespace causalcheck
