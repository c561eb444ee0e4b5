// Which calls go through the optional methods of a session. A method that the session lacks draws
// nothing, so the choices of other runs keep their meaning.
#include "harness/run/cascade/cascade.h"

namespace causalcheck {

CallVariant Cascade::draw_variant(Client& client, const WriteCall& call) {
  CallVariant variant;
  // Pipelined commits have to reach the store in the order of their calls.
  if (client.powers.methods == nullptr || client.committers_used > 1) return variant;
  const auto draws = [&client](Method method, std::uint32_t permille) {
    return client.powers.has(method) && client.choices->chance(permille);
  };
  // Under faults a request may still be in the store after its call has ended.
  if (faults_ == nullptr && draws(Method::kReopen, power_use_.reopen_permille)) {
    variant.before = Upkeep::kReopen;
  } else if (draws(Method::kMaintain, power_use_.maintain_permille)) {
    variant.before = Upkeep::kMaintain;
  }
  // An expiry has no revision and leaves no tombstone.
  const bool can_expire = !call.is_delete || (declared_.promises.slots == Slots::kNone &&
                                              deletes_of(declared_) == Deletes::kLeaveNothing);
  if (call.condition == kNoCondition && can_expire &&
      draws(Method::kExpiry, power_use_.expiry_permille)) {
    variant.via = !call.is_delete                ? Via::kLongExpiry
                  : client.choices->next(2) == 0 ? Via::kShortExpiry
                                                 : Via::kAwaitedExpiry;
  }
  return variant;
}

bool Cascade::draws_listing(Client& client) const {
  return client.powers.has(Method::kList) && client.choices->chance(power_use_.list_permille);
}

}  // namespace causalcheck
